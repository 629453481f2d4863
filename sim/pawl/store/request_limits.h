#pragma once
// Whether a request can exceed one of the fixed limits of docs/limits.md on the data that it meets. The
// simulator shrinks these limits, and a refusal is right only if the request reaches one.

#include <functional>
#include <map>
#include <vector>

#include "core/machine/operation.h"
#include "sim/pawl/store/key_history.h"

namespace pawl::sim {

/// The data of a model at one moment.
struct DataView {
  /// The sizes of the values.
  std::function<std::map<model::KeyName, std::uint64_t>(const model::KeySet&)> live;
  /// How often these keys have been written or deleted.
  std::function<std::uint64_t(const model::KeySet&)> changes;
  // Of all streams together.
  std::uint64_t partitions = 0;
  std::uint64_t batches = 0;
  std::uint64_t stream_bytes = 0;
};

/// Upper bounds for the conditions and both branches of one request, over all groups.
struct Demand {
  std::uint64_t visits = 0;
  /// By the largest single step.
  std::uint64_t deleted_keys = 0;
  std::uint64_t deleted_batches = 0;
  std::uint64_t response_bytes = 0;
  std::uint64_t written_bytes = 0;
  /// Of the large values that it compares or rewrites.
  std::uint64_t needed_bytes = 0;

  bool needs_too_many_values() const;
  bool exceeds_a_limit(std::uint64_t visits_max) const;
};

Demand demand_of(const machine::Operation& operation, const DataView& data);

}  // namespace pawl::sim
