#pragma once
// The open connections of a port: their eviction and timeouts. Belongs to the port's thread.

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "real/edges/port/connection_limit.h"

namespace pawl::real {

class ClientConnection {
 public:
  virtual ~ClientConnection() = default;

  /// Called about twice a second.
  virtual void enforce_timeouts(Instant now) = 0;
  /// Must remove the connection from its table.
  virtual void close() = 0;
  /// Closing it would lose a response or a place in a queue.
  virtual bool has_something_to_lose() = 0;
  /// Evicts it although it has something to lose. It may first send its responses.
  virtual void leave() { close(); }
  /// While it is leaving: whether it can be closed at once after all.
  virtual bool may_be_cut_short() { return true; }

  // For protocols that can tell a client to leave.
  /// Asks the client to use another connection. The requests that are on their way are still served.
  virtual void ask_to_leave() {}
  /// Takes no further requests, and closes after the pending responses.
  virtual void stop_requests() {}
  /// No request can be on its way, and none waits for the start of its response.
  virtual bool is_settled() const { return true; }

 private:
  friend class ConnectionTable;
  using List = std::list<ClientConnection*>;

  std::uint64_t table_id_ = 0;
  std::size_t watches_ = 0;
  List* list_ = nullptr;
  List::iterator place_;
};

class ConnectionTable {
 public:
  using Connections = std::map<std::uint64_t, std::shared_ptr<ClientConnection>>;

  /// `warn` logs that a limit is reached.
  ConnectionTable(const boost::asio::any_io_executor& executor, ConnectionLimit& limit,
                  std::function<void(const std::string&)> warn)
      : limit_(limit), warn_(std::move(warn)), timer_(executor) {}

  /// The ID that the next connection gets.
  std::uint64_t next_id() const { return last_id_ + 1; }
  void add(std::shared_ptr<ClientConnection> connection);
  void remove(ClientConnection& connection);
  /// The client has sent something, so the connection is evicted last.
  void touch(ClientConnection& connection);
  /// Evicts connections until another one fits under the limit. False if that is impossible for now.
  bool make_room();
  /// Until each such watch has ended, the connection is not evicted. Returns why there is no room, or
  /// nothing.
  std::string begin_watch(ClientConnection& connection);
  void end_watch(ClientConnection& connection);

  const Connections& by_id() const { return connections_; }
  /// A copy, which stays valid while connections close.
  std::vector<std::shared_ptr<ClientConnection>> all() const;
  std::uint64_t evicted_count() const { return evicted_count_; }
  /// Thread-safe.
  std::size_t size() const { return size_; }

 private:
  using List = ClientConnection::List;

  static void move(ClientConnection& connection, List& list);
  /// Keeps the connection alive while it closes.
  std::shared_ptr<ClientConnection> hold(const ClientConnection& connection) const;
  bool evict_one(std::size_t limit);
  void schedule_tick(Duration delay);
  void tick();
  void recount();

  ConnectionLimit& limit_;
  std::function<void(const std::string&)> warn_;
  Connections connections_;
  std::atomic<std::size_t> size_ = 0;
  std::uint64_t last_id_ = 0;
  std::uint64_t evicted_count_ = 0;
  // Each connection is in one of these lists.
  /// The longest idle first.
  List by_idleness_;
  /// Those that would have been evicted, but have something to lose.
  List spared_;
  List leaving_;
  List watching_;
  boost::asio::steady_timer timer_;
  bool is_tick_scheduled_ = false;
  /// The timeouts of connections up to this one have been checked in the current round.
  std::uint64_t checked_id_ = 0;
};

}  // namespace pawl::real
