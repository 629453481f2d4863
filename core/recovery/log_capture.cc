#include "core/recovery/log_capture.h"

#include "core/base/tunable.h"

namespace pawl::recovery {
namespace {

/// Entries and requests that one turn looks at.
const tunable::Limit kWorkPerTurn({"limit.backup-work-per-turn", 16384, 1, 4});
/// How much the logs may grow while the barriers run.
const tunable::Limit kLogGrowthMax({"limit.backup-log-growth", 256U << 20U, 1, 2000});

std::unexpected<Error> lost_log(GroupId group) {
  return std::unexpected(
      Error{ErrorCode::Overloaded, "group " + std::to_string(group.value) +
                                       " is not on this node, or its log was just compacted; try again"});
}

}  // namespace

std::expected<LogCapture::Progress, Error> LogCapture::advance(const FindGroup& group_of) {
  if (bytes_max_ == 0) {
    bytes_max_ = kLogGrowthMax.value();
    for (const CapturedGroup& it : groups_) bytes_max_ += group_of(it.id).raft().view().log->bytes();
  }
  Progress progress = Progress::Complete;
  std::uint64_t work = 0;
  for (CapturedGroup& captured : groups_) {
    if (!captured.state_hash.empty()) continue;
    const node::Group& group = group_of(captured.id);
    if (group.raft().is_hollow()) return lost_log(captured.id);
    const LogIndex applied = group.status().applied;
    for (LogIndex index = captured.checkpoint.index.plus(captured.entries.size() + 1); index <= applied;
         index = index.next()) {
      if (kWorkPerTurn.is_exceeded_by(++work)) return Progress::HasBacklog;
      const raft::Entry* entry = group.raft().view().log->at(index);
      if (entry == nullptr) return lost_log(captured.id);
      bytes_ += entry->bytes;
      if (bytes_ > bytes_max_) {
        kLogGrowthMax.note_use(bytes_);
        return std::unexpected(Error{
            ErrorCode::Overloaded, "too much was written before the backup's barrier committed; try again"});
      }
      captured.entries.push_back(*entry);
      if (entry->command == nullptr) continue;
      work += entry->command->requests.size();
      captured.has_end = captured.has_end || end_.appears_in(*entry->command);
    }
    if (captured.has_end && !group.is_applying())
      captured.state_hash = state_hash(group.machine());
    else
      progress = Progress::Waiting;
  }
  return progress;
}

}  // namespace pawl::recovery
