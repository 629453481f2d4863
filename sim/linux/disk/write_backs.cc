#include "sim/linux/disk/write_backs.h"

#include <utility>

namespace pawl::sim::external {
namespace {

/// How long a write-back may take on a busy disk.
constexpr std::int64_t kWriteBackNs = 100'000'000;

}  // namespace

void WriteBacks::begin(FileId file, WrittenRanges ranges, SimTime now) {
  files_.erase(file);
  if (!ranges.ends.empty()) files_.emplace(file, WriteBack{std::move(ranges), now});
}

void WriteBacks::note_commit(std::uint64_t write, SimTime now) {
  std::erase_if(files_, [&](const auto& each) {
    return each.second.early_commit == 0 && now.ns - each.second.began.ns > kWriteBackNs;
  });
  for (auto& [id, file] : files_) {
    if (file.early_commit == 0)
      file.early_commit = write;
    else if (file.mark == 0)
      file.mark = write;
  }
}

void WriteBacks::note_sync(FileId file, std::uint64_t write) {
  const auto found = files_.find(file);
  if (found == files_.end()) return;
  if (found->second.early_commit == 0)
    files_.erase(found);
  else if (found->second.mark == 0)
    found->second.mark = write;
}

void WriteBacks::made_durable(std::uint64_t write) {
  last_durable_ = write;
  std::erase_if(files_, [&](const auto& each) { return each.second.mark != 0 && each.second.mark <= write; });
}

void WriteBacks::abandon_writes() {
  for (auto& [id, file] : files_) {
    file.mark = 0;
    if (file.early_commit > last_durable_) file.early_commit = 0;
  }
}

std::map<FileId, WrittenRanges> WriteBacks::unmarked() const {
  std::map<FileId, WrittenRanges> all;
  for (const auto& [id, file] : files_)
    if (file.early_commit != 0 && file.early_commit <= last_durable_) all[id] = file.ranges;
  return all;
}

}  // namespace pawl::sim::external
