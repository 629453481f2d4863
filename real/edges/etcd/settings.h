#pragma once
// The addresses, limits and timeouts of the etcd port.

#include <optional>

#include "real/edges/rest/settings.h"

namespace pawl::real::etcd {

struct Settings {
  rest::Settings http;
  std::optional<Address> advertised;
  /// Calls of all connections, and of one.
  std::size_t calls_max = 0;
  std::uint32_t streams_max = 0;
};

}  // namespace pawl::real::etcd
