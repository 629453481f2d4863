#include "core/journal/needs.h"

#include <algorithm>
#include <utility>

namespace pawl::journal {

void Needs::take(const Record& record, BatchNumber segment) {
  Group& group = groups_[record.group];
  std::deque<Entries>& entries = group.entries;
  const LogIndex index{record.number};
  if (record.kind == RecordKind::HardState) {
    group.marks.hard = {record.term, {record.number}};
    group.hard_in = segment;
  }
  if (record.kind == RecordKind::Reset) entries.clear();
  if (record.kind == RecordKind::Reset || record.kind == RecordKind::Entry) group.last = index;
  if (record.kind == RecordKind::Truncate) group.last = LogIndex{index.value - 1};
  if (record.kind == RecordKind::Base) group.last = std::max(group.last, index);
  if (record.kind == RecordKind::Base || record.kind == RecordKind::Reset) {
    group.marks.base = {record.term, index};
    group.marks.members = record.content;
    group.base_in = segment;
    while (!entries.empty() && entries.front().last <= index) entries.pop_front();
  }
  if (record.kind == RecordKind::Entry) {
    if (entries.empty() || entries.back().segment != segment) entries.push_back({segment, index});
    entries.back().last = std::max(entries.back().last, index);
  }
}

void Needs::repeat_marks(GroupId group, BatchNumber segment) {
  Group& it = groups_.at(group);
  it.hard_in = it.base_in = segment;
}

BatchNumber Needs::Group::marks_in() const { return std::min(hard_in, base_in); }

std::vector<GroupId> Needs::by_age_of_marks() const {
  std::vector<GroupId> all;
  all.reserve(groups_.size());
  for (const auto& [id, group] : groups_) all.push_back(id);
  std::ranges::sort(all, {}, [&](GroupId id) { return std::pair(groups_.at(id).marks_in(), id); });
  return all;
}

std::vector<GroupId> Needs::needing(BatchNumber segment) const {
  std::vector<GroupId> found;
  for (const auto& [id, group] : groups_) {
    const bool has_entries = !group.entries.empty() && group.entries.front().segment <= segment;
    if (has_entries || group.marks_in() <= segment) found.push_back(id);
  }
  return found;
}

}  // namespace pawl::journal
