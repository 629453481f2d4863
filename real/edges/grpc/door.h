#pragma once
// The connections of the gRPC edge: accepts them on a thread of its own and hands them to gRPC, which itself
// knows no limit. Where there are too many, the longest idle gives way, but not who waits for an answer.

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <thread>
#include <vector>

#include "core/base/address.h"
#include "real/base/failure.h"
#include "real/base/log.h"
#include "real/edges/grpc/callers.h"
#include "real/net/acceptor.h"
#include "real/net/listener.h"
#include "real/tls/handshaker.h"
#include "real/tls/tunnels.h"

namespace pawl::real::api {

class Door {
 public:
  /// `keepalive`: as for end_when_gone().
  Door(Callers& callers, Duration keepalive, const Log& log, std::shared_ptr<tls::Credentials> tls = nullptr);
  ~Door() { close(); }
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;

  /// Errors: the port is taken, or no such address.
  std::expected<Address, Failure> listen(const Address& address);
  /// From now on `take` gets the descriptor of each connection, and owns it.
  void open(std::function<void(int)> take);
  /// No more connections; those that are there stay.
  void close();

  /// Before open(), and at any time later; it holds when the next one comes. Any thread.
  void allow(std::size_t connections_max) { connections_max_ = connections_max; }
  /// As the last sweep found them. Any thread.
  std::size_t count() const { return count_; }
  std::size_t connections_max() const { return connections_max_; }

 private:
  /// A connection that gRPC has; the descriptor here is a second one of the same socket.
  struct Entry {
    int descriptor = -1;
    /// The one that gRPC has.
    int handed = -1;
    /// As it was seen last.
    std::uint32_t idle_ms = 0;
  };

  void on_accepted(tls::Stream stream);
  void sweep();
  /// Forgets those that are closed, and notes for how long the others have said nothing.
  void look_at_all();
  void make_way();

  Callers& callers_;
  Duration keepalive_;
  std::atomic<std::size_t> connections_max_ = 0;
  Log log_;
  boost::asio::io_context loop_{1};
  tls::Handshaker handshaker_;
  /// Started by the first TLS connection.
  std::optional<tls::Tunnels> tunnels_;
  std::optional<tcp::acceptor> listening_;
  std::optional<Acceptor> acceptor_;
  boost::asio::steady_timer timer_{loop_};
  std::function<void(int)> take_;
  std::vector<Entry> entries_;
  std::atomic<std::size_t> count_ = 0;
  std::uint64_t gave_way_ = 0;
  std::chrono::steady_clock::time_point tell_at_;
  std::thread thread_;
};

}  // namespace pawl::real::api
