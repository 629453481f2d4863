#pragma once
// What the tasks of the Coordinator have in common.

#include <optional>
#include <utility>
#include <vector>

#include "core/machine/commit/operations.h"
#include "core/node/ask.h"

namespace pawl::node {

/// A commit message that is retried in the background. It is safe to repeat.
struct Delivery {
  GroupId group;
  commit::CommitRequest message;
  /// For a Finish: where its decision is recorded.
  GroupId home{};
  int attempts = 0;
};

/// What a task wants done after an event.
struct TaskOutput {
  /// Each gets exactly one outcome, which goes to the task.
  std::vector<std::pair<GroupId, Ask>> requests;
  std::vector<Delivery> deliveries;
  /// For the client. It ends the task, which then has no request outstanding.
  std::optional<machine::Outcome> response;
};

}  // namespace pawl::node
