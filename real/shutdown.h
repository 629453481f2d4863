#pragma once
// Stops a node in an order that loses no request. Belongs to the node's thread.
//
// 1. The node reports that it is not ready, and serves for the drain delay.
// 2. The client ports close, and their clients are asked to leave. Requests on their way are still served.
// 3. Streams end, and the host transfers leadership and returns from run().

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "real/edges/client_ports.h"
#include "real/host/host.h"

namespace pawl::real {

class Shutdown {
 public:
  Shutdown(boost::asio::io_context& loop, Host& host, ClientPorts& ports, const Log& log)
      : timer_(loop), host_(host), ports_(ports), log_(log) {}

  /// A second call ends the delay.
  void begin(std::string_view reason, Duration delay);

 private:
  enum class State : std::uint8_t { Running, Delaying, Closing };

  void close_ports();
  void retire_when_settled();
  void call_after(Duration delay, void (Shutdown::*step)());

  boost::asio::steady_timer timer_;
  Host& host_;
  ClientPorts& ports_;
  Log log_;
  State state_ = State::Running;
  std::string reason_;
};

}  // namespace pawl::real
