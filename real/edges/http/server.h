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
  struct Settings {
    /// With more connections the longest idle gives way.
    std::size_t connections_max = 0;
    /// For a request to come whole, and for its answer to be taken.
    Duration patience;
    /// As for end_when_gone().
    Duration keepalive;
  };
  /// Serves connections of `acceptor` from start() on.
  Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Settings& settings, const Log& log);

  /// They hold from the next connection or request on.
  void change(const Settings& settings) { settings_ = settings; }
  void start() { acceptor_.start(); }

 private:
  class Connection;

  void on_accepted(boost::asio::ip::tcp::socket socket);

  const Host& host_;
  Settings settings_;
  Log log_;
  Seldom seldom_;
  std::vector<std::weak_ptr<Connection>> connections_;
  Acceptor acceptor_;
};

}  // namespace pawl::real::http
