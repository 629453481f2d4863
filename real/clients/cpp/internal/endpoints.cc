#include "real/clients/cpp/internal/endpoints.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <charconv>
#include <random>

#include "real/clients/cpp/internal/errors.h"
#include "real/clients/cpp/internal/waiting.h"

namespace pawl::client {
namespace {

bool is_host_and_port(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == 0 || colon == std::string::npos || address.find_first_of("/, ") != std::string::npos)
    return false;
  std::uint16_t port = 0;
  const char* end = address.data() + address.size();
  return std::from_chars(address.data() + colon + 1, end, port).ptr == end && port != 0;
}

}  // namespace

ClientResult<std::unique_ptr<Endpoints>> Endpoints::create(const ClientOptions& options) {
  if (options.endpoints.empty()) return invalid("at least one endpoint is required");
  for (const std::string& address : options.endpoints)
    if (!is_host_and_port(address)) return invalid("the endpoint '" + address + "' is not host:port");
  if (!options.proxy.empty() && !options.proxy.starts_with("http://"))
    return invalid("the proxy is not a URL of the form http://host:port");
  auto credentials = read_credentials(options);
  if (!credentials) return Failure(credentials.error());
  return std::make_unique<Endpoints>(options, *std::move(credentials));
}

Endpoints::Endpoints(const ClientOptions& options, Credentials credentials)
    : options_(options),
      reporter_(options),
      credentials_(std::make_shared<const Credentials>(std::move(credentials))),
      channels_(options.endpoints.size()) {
  if (!options.ordered_endpoints) std::ranges::shuffle(options_.endpoints, std::random_device());
}

std::optional<Connection> Endpoints::current(Instant deadline, const std::stop_token& stop) {
  while (!stop.stop_requested() && now() < deadline) {
    std::unique_lock lock(mutex_);
    std::shared_ptr<grpc::Channel>& channel = channels_[current_];
    if (!channel && now() >= connect_at_) channel = open_channel(options_.endpoints[current_]);
    if (channel) return Connection{current_, options_.endpoints[current_], credentials_, channel};
    const Instant until = std::min(connect_at_, deadline);
    lock.unlock();
    sleep_until(until, stop);
  }
  return std::nullopt;
}

std::string Endpoints::last_failure() {
  const std::lock_guard lock(mutex_);
  return last_failure_;
}

void Endpoints::responded(const Connection& connection) {
  {
    const std::lock_guard lock(mutex_);
    failures_ = 0;
    last_failure_.clear();
    backoff_ = {};
    connect_at_ = {};
  }
  reporter_.note({.connected = true, .endpoint = connection.address});
}

bool Endpoints::leave(const Connection& connection) {
  const std::lock_guard lock(mutex_);
  if (channels_[connection.index] != connection.channel) return false;
  if (current_ == connection.index) current_ = (current_ + 1) % size();
  return true;
}

void Endpoints::discard(const Connection& connection) {
  const std::lock_guard lock(mutex_);
  if (channels_[connection.index] == connection.channel) remove_channel(connection.index);
}

void Endpoints::failed(const Connection& connection, const std::string& cause) {
  {
    const std::lock_guard lock(mutex_);
    if (channels_[connection.index] != connection.channel) return;
    last_failure_ = connection.address + ": " + cause;
    if (++failures_ % size() == 0) connect_at_ = now() + backoff_.next(now());
    remove_channel(connection.index);
  }
  reload(connection);
  reporter_.note({.connected = false, .endpoint = connection.address, .error = cause});
}

bool Endpoints::reload(const Connection& connection) {
  const auto read = read_credentials(options_);
  const std::lock_guard lock(mutex_);
  if (read && *read != *credentials_) {
    if (read->pem != credentials_->pem) std::ranges::fill(channels_, nullptr);
    credentials_ = std::make_shared<const Credentials>(*read);
  }
  return credentials_ != connection.credentials;
}

void Endpoints::remove_channel(std::size_t index) {
  channels_[index].reset();
  if (current_ == index) current_ = (index + 1) % size();
}

std::shared_ptr<grpc::Channel> Endpoints::open_channel(const std::string& address) const {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(64 << 20);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, options_.proxy.empty() ? 0 : 1);
  if (!options_.proxy.empty()) arguments.SetString(GRPC_ARG_HTTP_PROXY, options_.proxy);
  const Credentials::Pem& pem = credentials_->pem;
  return grpc::CreateCustomChannel(
      "dns:///" + address,
      options_.tls ? grpc::SslCredentials(
                         {.pem_root_certs = pem.ca, .pem_private_key = pem.key, .pem_cert_chain = pem.cert})
                   : grpc::InsecureChannelCredentials(),
      arguments);
}

}  // namespace pawl::client
