#pragma once
// How many connections a port may have. Those with a watch are never evicted, and come on top of the port's
// limit for the others. The data ports together stay within the process's open files, and each keeps a few
// connections for other calls.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

namespace pawl::real {

struct WatchRoom {
  /// Of the port, with and without a watch, if a flag has given it.
  std::size_t connections_max = SIZE_MAX;
  /// Otherwise: of the connections without a watch, given enough open files.
  std::size_t default_max = 0;
  /// Of all data ports together. 0: the port has files of its own, and its watches are within its limit.
  std::size_t files = 0;
  /// Connections with a watch that the memory allows, on all ports together.
  std::size_t by_memory = SIZE_MAX;
};

/// Belongs to the port's thread.
class ConnectionLimit {
 public:
  /// `flag` is the port's, such as "--grpc".
  ConnectionLimit(std::string flag, std::size_t others_max, WatchRoom room);
  ConnectionLimit(const ConnectionLimit&) = delete;
  ConnectionLimit& operator=(const ConnectionLimit&) = delete;
  ~ConnectionLimit() { count(0, 0); }

  void set(std::size_t others_max, WatchRoom room);
  /// Call it whenever one of the two changes.
  void count(std::size_t connections, std::size_t watching);

  /// How many connections without a watch the port may have now, and what to raise for more.
  std::size_t others_max() const;
  std::string remedy() const;
  /// Why one of them cannot begin a watch; empty if it can.
  std::string watch_refusal() const;
  /// Of all connections. Thread-safe.
  std::size_t reported_max() const { return reported_max_; }

 private:
  std::size_t kept_for_calls() const;
  std::size_t shared_files() const;
  std::size_t own_max() const;
  std::size_t others_by_files() const;

  std::string flag_;
  std::size_t others_max_ = 0;
  WatchRoom room_;
  std::size_t watching_ = 0;
  std::size_t others_ = 0;
  bool is_shared_ = false;
  std::atomic<std::size_t> reported_max_ = 0;
};

}  // namespace pawl::real
