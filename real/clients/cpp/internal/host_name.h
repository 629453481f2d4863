#pragma once
// Finds the nodes that the host name of an endpoint stands for. Lookups run in the background, so that a slow
// resolver delays no failover. Not thread-safe. Its instants are readings of the monotonic clock.

#include <future>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace pawl::client {

/// How long a new client waits for addresses. After that it connects by name.
inline constexpr Duration kFirstLookupWait = milliseconds(200);

class HostName {
 public:
  /// Starts the first lookup of "host:port", unless the host is an IP address.
  explicit HostName(std::string address);

  const std::string& address() const { return address_; }

  /// Does nothing while a lookup runs, or within a second of the last.
  void look_up();
  /// The result of a lookup that has ended by `until`, once: "ip:port" for each node, IPv4 first. A name with
  /// at most one address of each family is a single node, whose entry is empty because it is reached by name.
  /// No entries if there is no result, or the lookup has failed.
  std::vector<std::string> take_targets(Instant until);

 private:
  std::string address_;
  Instant next_lookup_;
  std::future<std::vector<std::string>> lookup_;
};

/// The URI with which gRPC connects to an entry of take_targets().
std::string grpc_uri_of(const std::string& target);

}  // namespace pawl::client
