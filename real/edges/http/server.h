#pragma once
// The HTTP edge, for those who watch a node and never ask it for numbers: few connections, small requests, no
// state. Belongs to the loop's thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string_view>
#include <thread>
#include <vector>

#include "real/base/log.h"
#include "real/edges/http/listener.h"
#include "real/edges/http/usage.h"
#include "real/host/host.h"

namespace pawl::real::http {

class Server final : public UsageReporter {
 public:
  struct Settings {
    /// With more connections the longest idle gives way.
    std::size_t connections_max = 0;
    /// For a request to come whole, and for its answer to be taken.
    Duration patience;
    /// As for end_when_gone().
    Duration keepalive;
    /// Null: plain text only.
    std::shared_ptr<tls::Credentials> tls{};
  };
  /// Serves connections of `acceptor` from start() on.
  Server(const Host& host, boost::asio::ip::tcp::acceptor acceptor, const Settings& settings, const Log& log);

  /// They hold from the next connection or request on.
  void change(const Settings& settings);
  void start() { listener_.start(); }
  void add_fills(std::vector<Fill>& fills) const override {
    fills.push_back({"http_connections", listener_.connection_count(), listener_.limit()});
  }

 private:
  void serve(tls::Stream stream, ConnectionTable& table);

  const Host& host_;
  Settings settings_;
  Listener listener_;
};

/// Answers from its own thread while the node loads its data: /livez succeeds, and all else is unavailable.
class StartupServer {
 public:
  /// Shares the listening socket of `acceptor`. `phase` is called from the server's thread.
  StartupServer(boost::asio::ip::tcp::acceptor& acceptor, const Server::Settings& settings,
                std::function<std::string_view()> phase);
  ~StartupServer() { loop_.stop(); }

  /// Leaves new connections to the Server. Those already accepted still get their response.
  void stop_accepting();

 private:
  void accept();
  void serve(tls::Stream stream);

  Server::Settings settings_;
  std::function<std::string_view()> phase_;
  boost::asio::io_context loop_;
  boost::asio::ip::tcp::acceptor acceptor_{loop_};
  ConnectionTable connections_{loop_.get_executor()};
  tls::Handshaker handshaker_;
  std::jthread thread_;
};

}  // namespace pawl::real::http
