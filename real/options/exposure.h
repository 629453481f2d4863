#pragma once
// What follows from a node's ports being reachable beyond loopback. The monitoring port shows no data, and
// does not count.

#include <expected>

#include "real/base/failure.h"
#include "real/options/config.h"

namespace pawl::real {

/// `peer` is where the node listens for members. Error kExitUsage: a port would serve plain text beyond
/// loopback, and the node was not told to be open.
std::expected<void, Failure> refuse_open_ports(const Config& config, const Address& peer);

/// Whether clients need a certificate of the node's CA while access control is off.
bool serves_only_certificates(const Config& config);

/// Whether all that the command line names is on loopback, so that a new cluster needs no `pawl init`.
bool is_on_loopback(const Config& config);

}  // namespace pawl::real
