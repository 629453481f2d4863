#include "real/clients/cpp/internal/endpoints.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <algorithm>
#include <charconv>
#include <climits>
#include <random>

#include "real/base/clock.h"
#include "real/base/openssl_exit.h"
#include "real/clients/cpp/internal/entropy.h"
#include "real/clients/cpp/internal/errors.h"

namespace pawl::client {
namespace {

/// While other nodes respond there is no hold, and many calls would otherwise flood the one that has failed.
constexpr Duration kReconnectDelayMin = milliseconds(20);

/// The first use of OpenSSL decides whether it frees its state at exit, and may be the application's. So this
/// runs before main() and before the constructors of the application's globals.
[[gnu::constructor(1000)]] void keep_openssl_from_the_start() { real::keep_openssl_at_exit(); }

bool is_host_and_port(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == 0 || colon == std::string::npos || address.find_first_of("/, ") != std::string::npos)
    return false;
  std::uint16_t port = 0;
  const char* end = address.data() + address.size();
  return std::from_chars(address.data() + colon + 1, end, port).ptr == end && port != 0;
}

}  // namespace

ClientResult<std::shared_ptr<Endpoints>> Endpoints::create(const ClientOptions& options) {
  if (options.endpoints.empty()) return invalid("at least one endpoint is required");
  for (const std::string& address : options.endpoints)
    if (!is_host_and_port(address)) return invalid("the endpoint '" + address + "' is not host:port");
  if (!options.proxy.empty() && !options.proxy.starts_with("http://"))
    return invalid("the proxy is not a URL of the form http://host:port");
  auto credentials = read_credentials(options);
  if (!credentials) return Failure(credentials.error());
  for (const std::string& address : options.endpoints)
    if (const auto safe = check_destination(options, address); !safe && !credentials->authorization.empty())
      return Failure(safe.error());
  const auto read_again = [options] {
    auto read = read_credentials(options);
    return read ? std::optional(*std::move(read)) : std::nullopt;
  };
  return std::make_shared<Endpoints>(
      options, Settings{.credentials = *std::move(credentials), .read_again = read_again});
}

Endpoints::Endpoints(const ClientOptions& options, Settings settings)
    : options_(options),
      read_again_(std::move(settings.read_again)),
      connect_timeout_(settings.connect_timeout),
      reporter_(options),
      credentials_(std::make_shared<const Credentials>(std::move(settings.credentials))) {
  for (const std::string& address : options.endpoints) {
    nodes_.push_back({address});
    // A proxy resolves names itself.
    if (options.proxy.empty()) names_.emplace_back(address);
  }
  apply_lookups(real::read_monotonic() + kFirstLookupWait);
  if (options.ordered_endpoints) return;
  const auto ipv6 =
      std::ranges::partition(nodes_, [](const Node& it) { return !it.target.starts_with('['); });
  std::ranges::shuffle(nodes_.begin(), ipv6.begin(), std::random_device());
  std::ranges::shuffle(ipv6, std::random_device());
}

std::size_t Endpoints::size() const {
  const std::lock_guard lock(mutex_);
  return nodes_.size();
}

std::string Endpoints::address(std::size_t index) const {
  const std::lock_guard lock(mutex_);
  return nodes_.at(index).address;
}

std::optional<std::size_t> Endpoints::find(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(nodes_, address, &Node::address);
  if (found == nodes_.end()) return std::nullopt;
  return static_cast<std::size_t>(found - nodes_.begin());
}

bool Endpoints::may_add(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return credentials_->authorization.empty() || check_destination(options_, address);
}

std::size_t Endpoints::add(const std::string& address) {
  if (const auto known = find(address)) return *known;
  const std::lock_guard lock(mutex_);
  nodes_.push_back({address});
  return nodes_.size() - 1;
}

std::size_t Endpoints::current() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

Hold Endpoints::hold() const {
  const std::lock_guard lock(mutex_);
  return hold_.value_or(Hold{});
}

std::expected<Connection, Error> Endpoints::connect(std::size_t index) {
  const std::lock_guard lock(mutex_);
  apply_lookups(Instant{});
  Node& node = nodes_.at(index);
  if (!node.channel) {
    const Instant time = real::read_monotonic();
    if (hold_ && time < hold_->until) return std::unexpected(Error{ErrorCode::NotLeader, hold_->reason});
    if (!hold_ && time < node.failed_at + kReconnectDelayMin)
      return std::unexpected(Error{ErrorCode::NotLeader, node.failure});
    node.channel = open_channel(node);
  }
  return Connection{index, node.address, credentials_, node.channel, node.target, mark_};
}

Connection Endpoints::connect_once(const std::string& address) const {
  const std::lock_guard lock(mutex_);
  return {.address = address, .channel = open_channel({address})};
}

void Endpoints::responded(const Connection& connection) {
  {
    const std::lock_guard lock(mutex_);
    failures_ = 0;
    backoff_ = {};
    hold_.reset();
    if (!nodes_[current_].channel) current_ = connection.index;
  }
  reporter_.note({.connected = true, .endpoint = connection.address});
}

void Endpoints::leave(const Connection& connection) {
  const std::lock_guard lock(mutex_);
  if (nodes_[connection.index].channel == connection.channel) move_on_from(connection.index);
}

void Endpoints::discard(const Connection& connection) {
  const std::lock_guard lock(mutex_);
  if (nodes_[connection.index].channel != connection.channel) return;
  nodes_[connection.index].channel.reset();
  move_on_from(connection.index);
}

void Endpoints::failed(const Connection& connection, const std::string& cause) {
  {
    const std::lock_guard lock(mutex_);
    Node& node = nodes_[connection.index];
    if (node.channel != connection.channel) return;
    node.channel.reset();
    node.failed_at = real::read_monotonic();
    node.failure = "cannot connect to " + (node.target.empty() ? node.address : node.target) + ": " + cause;
    if (++failures_ % nodes_.size() == 0)
      hold_ =
          Hold{node.failed_at + backoff_.next(node.failed_at, SystemEntropy::of_this_thread()), node.failure};
    move_on_from(connection.index);
  }
  reload(connection);
  reporter_.note({.connected = false, .endpoint = connection.address, .error = cause});
}

bool Endpoints::reload(const Connection& connection) {
  if (!read_again_) return false;
  const auto read = read_again_();
  const std::lock_guard lock(mutex_);
  if (read && *read != *credentials_) {
    if (read->pem != credentials_->pem)
      for (Node& node : nodes_) node.channel.reset();
    credentials_ = std::make_shared<const Credentials>(*read);
  }
  return credentials_ != connection.credentials;
}

void Endpoints::look_up() {
  const std::lock_guard lock(mutex_);
  for (HostName& name : names_) name.look_up();
}

bool Endpoints::is_outdated(const Connection& connection) {
  const std::lock_guard lock(mutex_);
  apply_lookups(Instant{});
  return credentials_ != connection.credentials || nodes_[connection.index].target != connection.target;
}

void Endpoints::move_on_from(std::size_t index) {
  if (current_ == index) current_ = (index + 1) % nodes_.size();
  for (HostName& name : names_) name.look_up();
}

void Endpoints::apply_lookups(Instant until) {
  for (HostName& name : names_)
    if (const auto targets = name.take_targets(until); !targets.empty()) set_targets(name.address(), targets);
}

void Endpoints::set_targets(const std::string& address, const std::vector<std::string>& targets) {
  std::vector<std::string> unused = targets;
  std::vector<std::size_t> spare;
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    if (nodes_[i].address == address && std::erase(unused, nodes_[i].target) == 0) spare.push_back(i);
  while (spare.size() < unused.size()) {
    spare.push_back(nodes_.size());
    nodes_.emplace_back();
  }
  for (std::size_t i = 0; i < spare.size(); ++i) {
    Node& node = nodes_[spare[i]];
    if (i < unused.size())
      node = {address, unused[i]};
    else if (std::ranges::count(targets, node.target) == 0)
      node = {address, targets[i % targets.size()]};
  }
}

std::shared_ptr<grpc::Channel> Endpoints::open_channel(const Node& node) const {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(256 << 20);
  // Despite its name, this limits one attempt to connect.
  if (connect_timeout_) {
    const auto limit_ms = std::clamp<std::int64_t>(connect_timeout_->ns / milliseconds(1).ns, 100, INT_MAX);
    arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, static_cast<int>(limit_ms));
  }
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, options_.proxy.empty() ? 0 : 1);
  if (!options_.proxy.empty()) arguments.SetString(GRPC_ARG_HTTP_PROXY, options_.proxy);
  // gRPC also checks the certificate against this name.
  if (!node.target.empty()) arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, node.address);
  const Credentials::Pem& pem = credentials_->pem;
  return grpc::CreateCustomChannel(
      node.target.empty() ? "dns:///" + node.address : grpc_uri_of(node.target),
      options_.tls ? grpc::SslCredentials(
                         {.pem_root_certs = pem.ca, .pem_private_key = pem.key, .pem_cert_chain = pem.cert})
                   : grpc::InsecureChannelCredentials(),
      arguments);
}

}  // namespace pawl::client
