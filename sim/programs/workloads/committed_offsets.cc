#include "sim/programs/workloads/committed_offsets.h"

#include <fmt/format.h>

#include <algorithm>

namespace pawl::sim::external {

void CommittedOffsets::saw_message(const std::string& key, std::int64_t offset) {
  std::optional<std::int64_t>& first = logs_[key].first_message;
  first = std::min(first.value_or(offset), offset);
}

std::uint64_t CommittedOffsets::begin_commit(const LogPositions& offsets) {
  ++last_commit_;
  for (const auto& [key, offset] : offsets) {
    Log& log = logs_[key];
    log.highest_commit = std::max(log.highest_commit.value_or(offset), offset);
    log.commits[last_commit_].offset = offset;
  }
  return last_commit_;
}

void CommittedOffsets::acknowledge(std::uint64_t commit) {
  for (auto& [key, log] : logs_) {
    const auto found = log.commits.find(commit);
    if (found == log.commits.end()) continue;
    found->second.last_concurrent = last_commit_;
    log.newest_acknowledged = std::max(log.newest_acknowledged, commit);
  }
}

std::string CommittedOffsets::skip_of(const std::string& key, std::int64_t listed) const {
  const auto found = logs_.find(key);
  if (found == logs_.end() || listed <= 0) return {};
  const Log& log = found->second;
  // The protocol lets a node list the offset after the committed one.
  if (log.highest_commit)
    return listed - 1 > *log.highest_commit
               ? fmt::format("no client has committed more than {}", *log.highest_commit)
               : "";
  if (!log.first_message || listed <= *log.first_message) return {};
  return fmt::format("no client has committed its message at offset {}", *log.first_message);
}

LogPositions CommittedOffsets::lowest_current() const {
  LogPositions lowest;
  for (const auto& [key, log] : logs_) {
    if (log.newest_acknowledged == 0) continue;
    std::int64_t& offset = lowest[key] = INT64_MAX;
    for (const auto& [number, commit] : log.commits)
      if (commit.last_concurrent >= log.newest_acknowledged) offset = std::min(offset, commit.offset);
  }
  return lowest;
}

}  // namespace pawl::sim::external
