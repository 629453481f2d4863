#pragma once
// What `pawld restore` and `pawld recover` tell the operator about the new cluster.

#include <string>

#include "real/offline/recovery.h"

namespace pawl::real {

/// What has changed because writes may be missing, what is suspended, and how to start. `source` is what the
/// data came from, such as "the backup".
std::string recovery_report(const Recovered& recovered, const Recovery& recovery, const Identity& identity,
                            std::string_view source);

/// When the data directories of a recovery were last written, if that is known.
std::string age_report(const recovery::RebuildOptions& options);

/// What a change of the group count means for programs and for the nodes' flags.
std::string regrouping_report(std::uint64_t before, std::uint64_t after, std::uint64_t free_form_keys);

}  // namespace pawl::real
