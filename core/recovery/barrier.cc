#include "core/recovery/barrier.h"

#include <algorithm>

#include "core/base/digest_text.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"

namespace pawl::recovery {

// The prefix is part of the file format. It has no partition key, so the scan reaches every group.
Barrier::Barrier(std::uint64_t backup_id, Kind kind)
    : prefix_(std::string(commit::kBarrierPrefix) + std::to_string(backup_id) +
              (kind == Kind::Cut ? "/cut" : "/end")) {
  transaction_.steps.emplace_back(store::operation({store::ScanKeysRequest{.prefix = prefix_, .limit = 1}}));
}

/// The coordinator lets a transaction that comes as a Prepare hold the groups whole.
machine::Request Barrier::request(std::uint64_t groups) const {
  if (groups == 1) return {std::nullopt, transaction_};
  return commit::request({}, {commit::Prepare{.part = transaction_}});
}

bool Barrier::matches(const machine::Transaction& transaction) const {
  if (transaction.steps.size() != 1) return false;
  const auto* scan = store::request_as<store::ScanKeysRequest>(transaction.steps.front());
  return scan != nullptr && scan->prefix == prefix_;
}

bool Barrier::appears_in(const Command& command) const {
  return std::ranges::any_of(command.requests.others(), [&](const machine::Request& it) {
    if (const auto* prepare = commit::request_as<commit::Prepare>(it)) return matches(*prepare->part);
    const auto* transaction = std::get_if<machine::Transaction>(&it.operation);
    return transaction != nullptr && matches(*transaction);
  });
}

std::uint64_t Barrier::hold_in(const machine::StateMachine& machine) const {
  for (const auto& [number, hold] : machine.ledger().holds())
    if (matches(*hold->prepare->part)) return number;
  return 0;
}

bool commits_hold(const Command& command, std::uint64_t hold) {
  const auto commits = [&](const auto* it) {
    return it != nullptr && it->number == hold && it->timestamp != 0;
  };
  return hold != 0 && std::ranges::any_of(command.requests.others(), [&](const machine::Request& it) {
           return commits(commit::request_as<commit::Decide>(it)) ||
                  commits(commit::request_as<commit::Finish>(it));
         });
}

bool has_writes(const Command& command) {
  const auto is_write = [](const machine::Request& it) {
    if (const auto* prepare = commit::request_as<commit::Prepare>(it))
      return !commit::is_barrier(*prepare->part);
    if (const auto* transaction = std::get_if<machine::Transaction>(&it.operation))
      return !commit::is_barrier(*transaction);
    return !std::holds_alternative<machine::CommitOperation>(it.operation);
  };
  const auto& others = command.requests.others();
  return command.requests.size() > others.size() || std::ranges::any_of(others, is_write);
}

std::string state_hash(const machine::StateMachine& machine) { return hex_of(machine.digest()); }

}  // namespace pawl::recovery
