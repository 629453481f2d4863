#pragma once
// Plans the import of a sequence. It only creates and allocates, as any client can, so it cannot move a
// sequence backwards or end a suspension.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "real/cli/export_format.h"

namespace pawl::real::cli {

/// The steps after which the sequence is at least `skip` values beyond the exported one; none if it is
/// already. `existing` is null if the sequence is missing. A sequence that cycles skips nothing. The error
/// says why that cannot be done.
std::expected<std::vector<machine::Step>, std::string> plan_sequence_import(const ExportedSequence& exported,
                                                                            const machine::Sequence* existing,
                                                                            std::int64_t skip, WallTime now);

/// A timestamp sequence allocates from the cluster's clock on, so it falls short if `now` was ahead of that.
/// This is the step that makes up for it, after the planned ones had this result.
std::optional<machine::Step> plan_shortfall(const ExportedSequence& exported, std::int64_t skip,
                                            const machine::Transacted& result);

}  // namespace pawl::real::cli
