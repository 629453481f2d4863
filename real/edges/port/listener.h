#pragma once
// What all client ports have in common below their protocols: accepting, TLS, the connection limit and
// shutdown. Belongs to the thread of its socket's executor.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "real/base/log.h"
#include "real/base/seldom.h"
#include "real/edges/port/connection_table.h"
#include "real/host/edge.h"
#include "real/net/acceptor.h"
#include "real/tls/handshaker.h"

namespace pawl::real {

struct PortKind {
  /// For the log.
  const char* name;
  const char* flag;
  tls::Protocol protocol;
  /// The name of the connection limit in the metrics.
  std::string_view connections_metric;
  /// Sent to a client for which there is no room.
  std::string_view refusal{};
};

struct ListenerSettings {
  /// Without a watch.
  std::size_t connections_max = 0;
  /// As for end_when_gone().
  Duration keepalive;
  /// Null: plain text only.
  std::shared_ptr<tls::Credentials> tls{};
  WatchRoom watch_room{};
};

class Listener {
 public:
  /// Makes a connection, adds it to the table and starts it.
  using Serve = std::function<void(tls::Stream, ConnectionTable&)>;

  Listener(boost::asio::ip::tcp::acceptor socket, const PortKind& kind, const ListenerSettings& settings,
           const Log& log, Serve serve);

  /// Takes effect at the next connection.
  void set_limit(std::size_t connections_max, WatchRoom room) { limit_.set(connections_max, room); }
  /// Until then, clients wait in the listen backlog.
  void start() { acceptor_.start(); }
  /// Closes the socket, and then asks the clients to leave. Requests that are on their way are still served.
  void close();
  /// After close(): those requests have been answered, or their time is over. Thread-safe.
  bool is_settled() const { return is_settled_; }
  /// Closes the socket at once, and takes no further requests.
  void stop();
  /// Stops, and closes each connection when it has nothing to lose, or at the deadline. Then calls `done`.
  void drain(Instant deadline, std::function<void()> done);

  const ConnectionTable& connections() const { return connections_; }
  /// Thread-safe.
  Fill fill() const { return {kind_.connections_metric, connections_.size(), limit_.reported_max()}; }

 private:
  enum class State : std::uint8_t { Open, AskedToLeave, Stopped };

  void accept(tls::Stream stream);
  void warn_of_limit(const std::string& what);
  void wait_until_settled(Instant deadline);
  /// Replaces the step that is pending.
  void poll(std::function<void()> step);

  PortKind kind_;
  ConnectionLimit limit_;
  Duration keepalive_;
  Log log_;
  Seldom seldom_;
  Serve serve_;
  State state_ = State::Open;
  std::atomic<bool> is_settled_ = false;
  boost::asio::steady_timer poll_timer_;
  ConnectionTable connections_;
  tls::Handshaker handshaker_;
  Acceptor acceptor_;
};

}  // namespace pawl::real
