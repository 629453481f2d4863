#pragma once
// How many connections a node can have: the process's open files, shared out before the first client comes,
// so that the store and the other members never find them used up.

#include <cstddef>

namespace pawl::real {

struct ConnectionLimits {
  std::size_t resp = 0;
  std::size_t grpc = 0;
  std::size_t http = 0;
  std::size_t rest = 0;
  std::size_t etcd = 0;
  /// Of all ports but `http` together.
  std::size_t data_ports = 0;
};

/// Raises the soft limit of open files to the hard one, and shares out what the node itself does not need, no
/// more than is `wanted`.
ConnectionLimits share_descriptors(ConnectionLimits wanted, bool uses_tls = false);

struct Descriptors {
  std::size_t open = 0;
  std::size_t max = 0;
};
/// Of this process, as they were at most a second ago: to count them takes a microsecond each.
Descriptors count_descriptors();

}  // namespace pawl::real
