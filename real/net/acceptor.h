#pragma once
// Takes connections from a listening socket, one after another, and pauses where they come in a flood or the
// process has no room for more: who is there goes on, who comes waits in the kernel's queue. Belongs to the
// loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>

#include "core/base/time.h"
#include "real/base/log.h"

namespace pawl::real {

class Acceptor {
 public:
  using Socket = boost::asio::ip::tcp::socket;

  /// `accepted` gets every connection, non-blocking and without delay (TCP_NODELAY). `clients` names them in
  /// the log.
  Acceptor(boost::asio::ip::tcp::acceptor acceptor, std::string clients, const Log& log,
           std::function<void(Socket)> accepted);

  void start();

 private:
  void on_accepted(Socket socket);
  void pause(Duration duration);

  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::steady_timer pause_;
  std::string clients_;
  Log log_;
  std::function<void(Socket)> accepted_;
  /// Since the last pause.
  Duration worked_;
  bool has_complained_ = false;
};

/// Lets the kernel end the connection within seconds when the other side has gone without a word.
void end_when_silent(boost::asio::ip::tcp::socket& socket);

/// The same for clients, whose networks may rest for a while: the first probe leaves after `keepalive`, and
/// after twice that the connection is over.
void end_when_gone(boost::asio::ip::tcp::socket& socket, Duration keepalive);

}  // namespace pawl::real
