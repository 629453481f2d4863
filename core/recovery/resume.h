#pragma once
// The transactions with which `pawl resume` lets sequences continue after a restore.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "core/machine/operation.h"

namespace pawl::recovery {

/// Fails if the sequence has changed since it was read. The caller has checked that `next` is a new value.
machine::Transaction restart_of(const machine::Sequence& sequence, std::int64_t next);
/// None if no value is left after the skipped ones.
std::optional<std::int64_t> value_after_skip(const machine::Sequence& suspended, std::uint64_t count);
/// For a sequence that the backup does not know. The suspension of new sequences lets it pass.
machine::Transaction create_at(const std::string& name, std::int64_t next);
/// Error Conflict: the sequence is known to have issued `next`. `mark` is as in suspension.h.
std::expected<machine::Transaction, Error> resume_at(const machine::Sequence& sequence, std::uint64_t mark,
                                                     std::int64_t next);

}  // namespace pawl::recovery
