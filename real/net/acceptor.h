#pragma once
// Takes the connections of one port, one after another, and pauses where they come in a flood or the process
// has no room for more: who is there goes on, who comes waits in the kernel's queues. Addresses that make the
// flood wait apart, and mostly behind everybody else. Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "real/base/log.h"
#include "real/net/crowds.h"
#include "real/net/queues.h"

namespace pawl::real {

class Acceptor {
 public:
  using Socket = boost::asio::ip::tcp::socket;

  /// `accepted` gets every connection, non-blocking and without delay (TCP_NODELAY). `clients` names them in
  /// the log.
  Acceptor(boost::asio::ip::tcp::acceptor acceptor, std::string clients, const Log& log,
           std::function<void(Socket)> accepted);

  void start();
  /// Refuses all later connections. If it has started, it first accepts the queued ones: the kernel would
  /// reset them, and their clients could not tell whether their requests ran.
  void close();

 private:
  /// Whose turn it is, and how many wait with the first there (as Arrival::behind).
  struct Turn {
    std::size_t queue;
    std::size_t behind;
  };

  void watch(std::size_t queue);
  void work();
  Turn next_turn();
  boost::system::error_code accept(Turn turn);
  void count(const boost::asio::ip::address& from, Turn turn);
  void pause(Duration duration);

  Queues queues_;
  Crowds crowds_;
  /// The queues in which somebody may stand, the one that was served last at the end. All others are watched.
  std::vector<std::size_t> ready_;
  /// Of the common queue, since a crowd had one.
  std::size_t common_turns_ = 0;
  boost::asio::steady_timer pause_;
  std::string clients_;
  Log log_;
  std::function<void(Socket)> accepted_;
  /// Since the last pause.
  Duration worked_;
  bool has_started_ = false;
  bool is_closed_ = false;
  bool is_pausing_ = false;
  bool has_complained_ = false;
  Instant tell_at_;
};

/// Lets the kernel end the connection within seconds when the other side has gone without a word.
void end_when_silent(boost::asio::ip::tcp::socket& socket);

/// The same for clients, whose networks may rest for a while: the first probe leaves after `keepalive`, and
/// after twice that the connection is over.
void end_when_gone(boost::asio::ip::tcp::socket& socket, Duration keepalive);

/// "IP:PORT"
std::string remote_address(const boost::asio::ip::tcp::socket& socket);

}  // namespace pawl::real
