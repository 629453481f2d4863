#pragma once
// The HTTP edge, for those who watch a node and never ask it for numbers: few connections, small requests, no
// state. Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <memory>

#include "real/base/log.h"
#include "real/host/host.h"
#include "real/net/acceptor.h"

namespace pawl::real::http {

class Server {
 public:
  /// Serves connections of `acceptor` from start() on, at most kConnectionsMax at a time; others are closed.
  Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Log& log);

  void start() { acceptor_.start(); }

 private:
  static constexpr long kConnectionsMax = 64;
  struct Presence {};
  class Connection;

  const Host& host_;
  /// Every connection holds it, too; some outlive the server by the loop's last moments.
  std::shared_ptr<Presence> presence_ = std::make_shared<Presence>();
  Acceptor acceptor_;
};

}  // namespace pawl::real::http
