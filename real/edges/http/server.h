#pragma once
// The HTTP edge, for those who watch a node and never ask it for numbers: few connections, small requests, no
// state. Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <vector>

#include "real/base/log.h"
#include "real/host/host.h"
#include "real/net/acceptor.h"

namespace pawl::real::http {

class Server {
 public:
  /// Serves connections of `acceptor` from start() on, at most kConnectionsMax at a time: the longest idle
  /// gives way.
  Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Log& log);

  void start() { acceptor_.start(); }

 private:
  static constexpr std::size_t kConnectionsMax = 64;
  class Connection;

  void on_accepted(boost::asio::ip::tcp::socket socket);

  const Host& host_;
  Log log_;
  Seldom seldom_;
  std::vector<std::weak_ptr<Connection>> connections_;
  Acceptor acceptor_;
};

}  // namespace pawl::real::http
