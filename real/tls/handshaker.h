#pragma once
// Turns the accepted sockets of one port into streams. Handshakes run on a thread of their own, bounded in
// time and number, so they neither delay established connections nor displace them.

#include <functional>
#include <memory>
#include <string_view>

#include "real/tls/stream.h"

namespace pawl::real::tls {

/// Sent to a plain-text client, in its own protocol.
inline constexpr std::string_view kTlsRequired = "this port requires TLS";

/// Must be destroyed after the loop of its sockets has stopped, and before that loop is destroyed.
class Handshaker {
 public:
  /// `ready` runs on the socket's executor; without `credentials`, within take(). `flag` names the port.
  Handshaker(std::shared_ptr<Credentials> credentials, Protocol protocol, const char* flag,
             std::function<void(Stream)> ready);
  ~Handshaker();

  void take(Stream::Socket socket);
  /// Every socket that was taken is ready or closed.
  bool is_idle() const;

 private:
  class Worker;
  std::function<void(Stream)> ready_;
  std::unique_ptr<Worker> worker_;
};

}  // namespace pawl::real::tls
