#include "real/edges/reserved_ports.h"

#include <string>
#include <utility>

namespace pawl::real {

ReservedPorts::ReservedPorts(const Config& config) {
  if (!config.is_dev || config.storage == StorageKind::Memory) return;
  for (const Setting setting : {&Config::grpc, &Config::resp, &Config::rest, &Config::etcd, &Config::http})
    if (const std::optional<Address>& address = config.*setting) reserve(setting, *address);
}

void ReservedPorts::reserve(Setting setting, const Address& address) {
  using boost::asio::ip::tcp;
  boost::system::error_code error;
  const auto found =
      tcp::resolver(loop_).resolve(address.host, std::to_string(address.port),
                                   tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error) return;
  tcp::endpoint endpoint = found.begin()->endpoint();
  tcp::socket socket(loop_);
  socket.open(endpoint.protocol(), error);
  if (!error) socket.set_option(tcp::socket::reuse_address(true), error);
  if (!error) socket.bind(endpoint, error);
  if (!error) endpoint = socket.local_endpoint(error);
  if (!error) socket.connect(endpoint, error);
  if (!error) reservations_.push_back({setting, endpoint.port(), std::move(socket)});
}

Config ReservedPorts::applied_to(Config config) const {
  for (const Reservation& reservation : reservations_) {
    std::optional<Address>& address = config.*reservation.setting;
    if (address && address->port == 0) address->port = reservation.port;
  }
  return config;
}

}  // namespace pawl::real
