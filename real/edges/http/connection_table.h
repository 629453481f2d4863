#pragma once
// The open connections of a port: their limit, eviction and timeouts. Belongs to the port's thread.

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <map>
#include <memory>
#include <vector>

#include "core/base/time.h"

namespace pawl::real::http {

class ClientConnection {
 public:
  virtual ~ClientConnection() = default;

  /// Called about twice a second.
  virtual void enforce_timeouts(Instant now) = 0;
  /// Must remove the connection from its table.
  virtual void close() = 0;
  /// kNever while closing would lose a response.
  virtual Instant idle_since() const = 0;
  /// Asks the client to go elsewhere, if the protocol can.
  virtual void retire() {}
};

class ConnectionTable {
 public:
  explicit ConnectionTable(const boost::asio::any_io_executor& executor) : timer_(executor) {}

  void add(std::shared_ptr<ClientConnection> connection);
  void remove(const ClientConnection& connection);
  /// Closes the longest idle connections until at most `count` are left, or only busy ones.
  void evict_down_to(std::size_t count);
  /// A copy, which stays valid while connections close.
  std::vector<std::shared_ptr<ClientConnection>> all() const;
  /// Thread-safe.
  std::size_t size() const { return size_; }

 private:
  void schedule_tick();

  std::map<const ClientConnection*, std::shared_ptr<ClientConnection>> connections_;
  std::atomic<std::size_t> size_ = 0;
  boost::asio::steady_timer timer_;
  bool is_tick_scheduled_ = false;
};

}  // namespace pawl::real::http
