#pragma once
// What the tasks of the Coordinator have in common.

#include <optional>
#include <utility>
#include <vector>

#include "core/base/tunable.h"
#include "core/machine/commit/operations.h"
#include "core/node/ask.h"
#include "core/node/ranges/range_cache.h"

namespace pawl::node {

/// How often a request follows a range that keeps moving, before its client must retry.
extern const tunable::Limit kRangeLookupsMax;
/// Each further attempt adds this to the transaction's owner ID, so that a late Abandon cannot reach it.
inline constexpr std::uint64_t kOwnerStride = std::uint64_t{1} << 48U;

/// A commit message that is retried in the background. It is safe to repeat.
struct Delivery {
  GroupId group;
  commit::CommitRequest message;
  /// For a Finish: where its decision is recorded.
  GroupId home{};
  std::uint32_t attempts = 0;
};

/// What a task wants done after an event.
struct TaskOutput {
  /// Each gets exactly one outcome, which goes to the task.
  std::vector<std::pair<GroupId, Ask>> requests;
  std::vector<Delivery> deliveries;
  /// For the node's cache, by space.
  std::vector<std::pair<std::string, Directory>> directories;
  /// For the client. It ends the task, which then has no request outstanding.
  std::optional<machine::Outcome> response;
};

/// A task of one request.
struct SingleRequest {
  GroupId group;
  machine::Request request;

  void start(TaskOutput& out) const { out.requests.emplace_back(group, request); }
  static void on_outcome(GroupId /*group*/, machine::Outcome outcome, TaskOutput& out) {
    out.response = std::move(outcome);
  }
};

}  // namespace pawl::node
