#include "real/edges/client_ports.h"

#include <algorithm>

#include "real/backup/source.h"
#include "real/net/listener.h"

namespace pawl::real {
namespace {

/// What was configured, or else where the port listens. A wildcard address is of no use to others, who know
/// this node by its entry among the members.
std::string advertised(const std::optional<Address>& configured, const std::optional<Address>& listening,
                       std::uint16_t port, const Address& member) {
  if (!listening) return "";
  Address address = configured.value_or(*listening);
  if (address.port == 0 || !configured) address.port = port;
  if (is_wildcard(address)) address.host = member.host;
  return text_of(address);
}

std::vector<std::string> own_hosts(const Config& config, const AddressBook& members) {
  std::vector<std::string> hosts = config.allowed_hosts;
  for (const auto& [node, address] : members) hosts.push_back(address.host);
  for (const auto& address :
       {config.rest, config.etcd, config.advertised_grpc, config.advertised_resp, config.advertised_etcd})
    if (address) hosts.push_back(address->host);
  return hosts;
}

}  // namespace

std::expected<void, Failure> ClientPorts::listen(boost::asio::io_context& node_loop,
                                                 std::function<std::string_view()> phase) {
  const EdgeSettings settings = edge_settings(config_, tls_, memory_);
  if (config_.resp) {
    auto socket = real::listen(node_loop, *config_.resp, {.clients = "Redis clients", .flag = "--resp"});
    if (!socket) return std::unexpected(socket.error());
    resp_socket_.emplace(*std::move(socket));
  }
  std::expected<void, Failure> bound;
  if (config_.http) bound = monitoring_.emplace(settings.monitoring, std::move(phase)).server().listen(log_);
  if (bound && config_.grpc) {
    auto server = api::Server::listen(settings.grpc, log_, gateway_);
    if (!server) return std::unexpected(server.error());
    grpc_ = *std::move(server);
  }
  if (bound && config_.rest) bound = rest_.emplace(settings.rest, *gateway_).server().listen(log_);
  if (bound && config_.etcd) bound = etcd_.emplace(settings.etcd, *gateway_).server().listen(log_);
  if (bound && monitoring_) monitoring_->server().start();
  return bound;
}

ClientAddresses ClientPorts::advertised_addresses(const Address& member) const {
  const std::uint16_t none = 0;
  return {
      .grpc = advertised(config_.advertised_grpc, config_.grpc, grpc_ ? grpc_->address().port : none, member),
      .resp = advertised(config_.advertised_resp, config_.resp,
                         resp_socket_ ? local_address(*resp_socket_).port : none, member)};
}

void ClientPorts::attach(Host& host) {
  const auto announce = [&](const char* flag, const char* clients, const Address& address) {
    endpoints_[flag] = text_of(address);
    log_.info("server listens for {} clients address={}", clients, text_of(address));
  };
  if (resp_socket_) {
    announce("resp", "Redis", local_address(*resp_socket_));
    host.add(resp_.emplace(host, *gateway_, *std::exchange(resp_socket_, std::nullopt),
                           edge_settings(config_, tls_, memory_).resp, log_));
  }
  if (monitoring_) {
    announce("http", "HTTP", monitoring_->server().address());
    monitoring_->open(host, host.meter());
  }
  if (rest_) announce("rest", "REST", rest_->server().address());
  if (etcd_) announce("etcd", "etcd", etcd_->server().address());
  if (grpc_) announce("grpc", "gRPC", grpc_->address());
  host.add(*this);
}

void ClientPorts::apply_settings(const AddressBook& members) {
  EdgeSettings settings = edge_settings(config_, tls_, memory_);
  settings.rest.own_hosts = settings.etcd.http.own_hosts = own_hosts(config_, members);
  memory_->requests.limit = memory_->responses.limit = settings.total_bytes_max;
  gateway_->change(settings.gateway);
  if (resp_) resp_->change(settings.resp);
  if (monitoring_) monitoring_->server().change(settings.monitoring);
  if (grpc_) grpc_->change(settings.grpc);
  if (rest_) rest_->server().change(settings.rest);
  if (etcd_) etcd_->change(settings.etcd);
}

void ClientPorts::serve(Host& host, const ReclaimSpace& reclaim_space) {
  if (is_stopping_) return;
  if (resp_) resp_->start();
  gateway_->open(host);
  if (grpc_) grpc_->serve(host, &host.meter());
  if (rest_) rest_->start(host.meter());
  if (etcd_) etcd_->start(host, reclaim_space);
}

std::vector<http::Server*> ClientPorts::data_servers() {
  std::vector<http::Server*> servers;
  if (grpc_) servers.push_back(&grpc_->server());
  if (rest_) servers.push_back(&rest_->server());
  if (etcd_) servers.push_back(&etcd_->server());
  return servers;
}

void ClientPorts::announce_shutdown() {
  is_stopping_ = true;
  if (grpc_) grpc_->retire();
}

void ClientPorts::close() {
  if (resp_) resp_->listener().close();
  for (http::Server* server : data_servers()) server->close();
}

bool ClientPorts::is_settled() {
  return (!resp_ || resp_->listener().is_settled()) &&
         std::ranges::all_of(data_servers(), &http::Server::is_settled);
}

void ClientPorts::retire() {
  if (backup::Source* backups = gateway_->backups()) backups->retire();
  gateway_->retire();
  if (etcd_) etcd_->server().retire();
}

void ClientPorts::stop() {
  if (backup::Source* backups = gateway_->backups()) backups->stop();
  gateway_->retire();
  gateway_->script_runner().stop();
  if (resp_) resp_->stop();
  for (http::Server* server : data_servers()) server->drain();
  if (grpc_) grpc_->stop();
  if (rest_) rest_->server().stop();
  if (etcd_) etcd_->server().stop();
  if (monitoring_) monitoring_->server().stop();
  gateway_->stop();
  resp_.reset();
}

void ClientPorts::after_step(Instant now) {
  if (grpc_) grpc_->after_step(now);
}

void ClientPorts::add_fills(std::vector<Fill>& fills) const {
  if (monitoring_) monitoring_->server().add_fills(fills);
  if (rest_) rest_->server().add_fills(fills);
  if (etcd_) etcd_->server().add_fills(fills);
  if (grpc_) grpc_->add_fills(fills);
  fills.push_back({"client_request_bytes", memory_->requests.used, memory_->requests.limit});
  fills.push_back({"client_response_bytes", memory_->responses.used, memory_->responses.limit});
}

}  // namespace pawl::real
