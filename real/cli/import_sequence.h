#pragma once
// Plans the import of a sequence. It only creates and allocates, as any client can, so it cannot move a
// sequence backwards or end a suspension.

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "real/cli/export_format.h"

namespace pawl::real::cli {

/// The steps after which the sequence is at least `skip` values beyond the exported one; none if it is
/// already. `existing` is null if the sequence is missing. Sequences that cycle or follow the clock skip
/// nothing. The error says why that cannot be done.
std::expected<std::vector<machine::Step>, std::string> plan_sequence_import(const ExportedSequence& exported,
                                                                            const machine::Sequence* existing,
                                                                            std::int64_t skip);

}  // namespace pawl::real::cli
