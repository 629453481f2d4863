#pragma once
// The addresses, limits and timeouts of the etcd port.

#include <optional>

#include "real/edges/rest/settings.h"

namespace pawl::real::etcd {

/// History that either member covers is kept. If both are zero, only clients compact.
struct HistoryRetention {
  Duration time;
  std::uint64_t revisions = 0;
};

struct Settings {
  rest::Settings http;
  std::optional<Address> advertised;
  /// Of all connections.
  std::size_t calls_max = 0;
  int txn_operations_max = 0;
  HistoryRetention history;
};

}  // namespace pawl::real::etcd
