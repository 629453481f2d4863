#include "real/clients/cpp/internal/endpoints.h"

#include <absl/strings/escaping.h>
#include <grpcpp/create_channel.h>

#include <charconv>
#include <fstream>

#include "real/clients/cpp/internal/errors.h"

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

ClientResult<std::string> read_pem(const std::string& path) {
  constexpr std::size_t kPemBytesMax = 1U << 20U;
  if (path.empty()) return "";
  std::ifstream file(path, std::ios::binary);
  if (!file) return invalid("cannot open " + path);
  std::string text(kPemBytesMax, '\0');
  text.resize(static_cast<std::size_t>(file.read(text.data(), std::ssize(text)).gcount()));
  if (!file.eof() || !text.contains("-----END ")) return invalid(path + " is not a PEM file under 1 MiB");
  return text;
}

ClientResult<std::shared_ptr<grpc::ChannelCredentials>> credentials_for(const std::optional<ClientTls>& tls) {
  if (!tls) return grpc::InsecureChannelCredentials();
  if (tls->cert.empty() != tls->key.empty()) return invalid("tls.cert and tls.key must be given together");
  const auto ca = read_pem(tls->ca);
  const auto key = read_pem(tls->key);
  const auto cert = read_pem(tls->cert);
  for (const auto* pem : {&ca, &key, &cert})
    if (!*pem) return Failure(pem->error());
  return grpc::SslCredentials({.pem_root_certs = *ca, .pem_private_key = *key, .pem_cert_chain = *cert});
}

}  // namespace

ClientResult<std::unique_ptr<Endpoints>> Endpoints::create(const ClientOptions& options) {
  if (options.endpoints.empty()) return invalid("at least one endpoint is required");
  for (const std::string& address : options.endpoints)
    if (!is_host_and_port(address)) return invalid("the endpoint '" + address + "' is not host:port");
  if (options.user.empty() != options.password.empty())
    return invalid("user and password must be given together");
  if (!options.user.empty() && !options.token.empty()) return invalid("give either a user or a token");
  if (options.user.contains(':')) return invalid("a user name cannot contain ':'");
  const auto credentials = credentials_for(options.tls);
  if (!credentials) return Failure(credentials.error());

  auto endpoints = std::make_unique<Endpoints>();
  endpoints->addresses_ = options.endpoints;
  endpoints->channels_.resize(options.endpoints.size());
  endpoints->credentials_ = *credentials;
  // Tokens are encoded too, because gRPC aborts on a header that is not printable.
  if (const std::string& secret = options.user.empty() ? options.token : options.password; !secret.empty())
    endpoints->authorization_ = "Basic " + absl::Base64Escape(options.user + ":" + secret);
  return endpoints;
}

Connection Endpoints::current() {
  const std::lock_guard lock(mutex_);
  return connection_to(current_);
}

Connection Endpoints::after(const Connection& failed) {
  const std::lock_guard lock(mutex_);
  const std::size_t next = (failed.index + 1) % size();
  if (current_ == failed.index) current_ = next;
  return connection_to(next);
}

void Endpoints::discard(const Connection& broken) {
  const std::lock_guard lock(mutex_);
  if (channels_[broken.index] == broken.channel) channels_[broken.index].reset();
}

Connection Endpoints::connection_to(std::size_t index) {
  if (!channels_[index]) {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(64 << 20);
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    channels_[index] = grpc::CreateCustomChannel("dns:///" + addresses_[index], credentials_, arguments);
  }
  return {index, addresses_[index], authorization_, channels_[index]};
}

}  // namespace pawl::client
