#pragma once
// Keeps the client ports of a restartable test server (--dev-data) for its next start.
//
// Linux chooses such a server's ports, and would give them to other sockets as soon as the server is killed.
// So each port also has a socket that is connected to itself. However the process ends, that connection stays
// in TIME_WAIT for a minute. Linux does not choose the port meanwhile, but a server can still ask for it.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <optional>
#include <vector>

#include "real/options/config.h"

namespace pawl::real {

class ReservedPorts {
 public:
  /// Must precede listening. It skips a port that it cannot reserve, and all ports of any other server.
  explicit ReservedPorts(const Config& config);

  /// Returns `config` with the reserved ports in place of port 0.
  Config applied_to(Config config) const;

 private:
  using Setting = std::optional<Address> Config::*;
  struct Reservation {
    Setting setting;
    std::uint16_t port;
    boost::asio::ip::tcp::socket socket;
  };

  void reserve(Setting setting, const Address& address);

  boost::asio::io_context loop_{1};
  std::vector<Reservation> reservations_;
};

}  // namespace pawl::real
