#pragma once
// Where a node listens for peers. On Debian a machine's own name resolves to 127.0.1.1, where no other
// machine can reach it.

#include <optional>

#include "core/identity/known_cluster.h"
#include "real/options/config.h"

namespace pawl::real {

/// Returns `peer`, or the wildcard address with its port if `peer` is a name that resolves to loopback while
/// another node is on another machine. `stored` is what the data directory knows. It may block on the
/// resolver.
Address peer_listen_address(const Address& peer, const Config& config,
                            const std::optional<identity::KnownCluster>& stored);

}  // namespace pawl::real
