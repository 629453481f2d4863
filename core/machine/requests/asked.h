#pragma once
// By what a request under a key is recognised, and what is kept of its answer.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/machine/apply_context.h"
#include "core/machine/operation.h"
#include "core/machine/requests/request_key.h"

namespace pawl::machine {

/// What is read out of a request's texts once for all who ask.
struct Asked {
  RequestKey key;
  /// With the number of its root.
  std::uint64_t fingerprint = 0;
  /// A write to a ranged space is on record under the space in a cluster of one group, and under
  /// record_root() otherwise. This is the other one, for a record from before the group count changed.
  std::optional<RequestKey> regrouped_key{};

  std::uint64_t root() const { return counted_root(key, fingerprint); }
};

/// With several groups, the partition key of the idempotency record: that of the first name. A retry must
/// find the record after a range has moved, so records for a ranged space are hashed over the groups by the
/// first step's key.
std::string record_root(const Request& request);

/// The request has a key.
Asked asked_by(const Request& request, const legacy::FormerRules& former = {});
/// For a request that a coordinator runs. `root` is its record_root().
Asked asked_under(std::string_view root, std::string_view key, std::uint64_t fingerprint);

/// What a repetition is told instead of an answer that is too long. `revision`: of its root, behind it.
Outcome shortened(const Outcome& answer, std::uint64_t revision);

}  // namespace pawl::machine
