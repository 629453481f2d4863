#pragma once
// A whole node, from its configuration to its end: folder, store, host, peers, edges, in the order in which
// each needs the one before.

#include <expected>
#include <functional>

#include "real/base/failure.h"
#include "real/options/config.h"

namespace pawl::real {

/// Runs the node until SIGTERM or SIGINT, and returns when it has left in peace. At a SIGHUP it takes from
/// `read_again` what may change while it runs. A node that gives up a damaged folder begins anew in the same
/// process (real/healing). Errors: it could not start. A disk that fails later ends the process with
/// kExitDisk at once.
std::expected<void, Failure> run_daemon(const Config& config,
                                        const std::function<std::expected<Config, Failure>()>& read_again,
                                        const Log& log);

}  // namespace pawl::real
