#include "sim/pawl/folder.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/wire/entry.h"

namespace pawl::sim {

const node::Persist* part_of(GroupId group, const node::NodeWrite& write) {
  for (const node::Persist& part : write.parts)
    if (part.group == group) return &part;
  return nullptr;
}

void RowsUnderWay::note(const node::NodeWrite& write) {
  for (const node::Persist& part : write.parts) {
    if (part.log.reset_to)
      rows_.emplace_back(part.seq, node::RowsPersisted{part.log.reset_to->index, part.group});
    if (part.rows) rows_.emplace_back(part.seq, node::RowsPersisted{part.rows->applied, part.group});
  }
}

void RowsUnderWay::tell(PersistSeq durable, std::vector<node::Input>& inputs) {
  for (; !rows_.empty() && rows_.front().first.plus(kRowsLag) <= durable; rows_.pop_front())
    inputs.emplace_back(rows_.front().second);
}

bool holds_its_seat(NodeId member, const DiskImage& folder, const raft::Raft& leader) {
  const raft::Configuration& members = leader.members();
  if (members.is_joint() || members.voters.size() < 3) return false;
  if (leader.members_since() > leader.status().commit) return false;
  if (!members.is_voter(member) && !members.is_bystander(member)) return false;
  // A leader of yesterday may be the only one who thinks so.
  return folder.members().value_or(leader.options().members) == members;
}

Folder& Folder::operator=(Folder other) {
  groups_.resize(other.groups_.size());
  std::ranges::move(other.groups_, groups_.begin());
  files_ = std::move(other.files_);
  return *this;
}

void Folder::create_journal(std::uint64_t idle_groups) {
  PAWL_CHECK(idle_groups == 0 || groups_.size() == 1);
  files_.emplace(groups_.front().hard(), groups_.front().base());
  if (idle_groups > 0) files_->take_in_idle_groups(idle_groups);
  for (GroupId group{1}; group.value < groups_.size(); group = group.next()) {
    // As in pawld, a new group has no record until its first write.
    if (of(group).hard().term == Term{}) continue;
    raft::LogWrite first;
    first.hard = of(group).hard();
    first.compact_to = of(group).base();
    files_->add(group, first);
  }
  files_->finish_batch();
}

/// Rewrites the groups that pin the oldest segment, as real/disk/log_store.cc does between two writes.
/// Returns whether there were any; the caller then finishes or tears the batch.
bool Folder::carry_forward() {
  if (groups_.size() == 1) return false;
  const std::vector<GroupId> due = files_->take_groups_to_carry();
  for (const GroupId group : due) {
    std::vector<journal::StoredEntry> entries;
    for (const raft::Entry& entry : of(group).log())
      entries.push_back({{entry.term, entry.index}, wire::encode_entry(entry)});
    PAWL_SOMETIMES("disk.shared-journal-carries-a-group-forward", !entries.empty());
    files_->carry(group, entries);
  }
  return !due.empty();
}

bool Folder::become_old(const Folder& newest) {
  for (std::size_t group = 0; group < groups_.size(); ++group)
    if (!groups_[group].become_old(newest.groups_[group])) return false;
  return true;
}

void Folder::apply(node::NodeWrite&& write) {
  if (files_) {
    if (carry_forward()) files_->finish_batch();
    for (const node::Persist& part : write.parts) files_->add(part.group, part.log);
    files_->finish_batch();
    if (groups_.size() > 1) files_->remove_surplus_segments();
  }
  auto part = write.parts.begin();
  for (GroupId group; group.value < groups_.size(); group = group.next()) {
    DiskImage& image = groups_[group.value];
    if (part == write.parts.end() || part->group != group) {
      // Its rows become durable with the writes of others, too.
      image.apply({.seq = write.seq, .log = {}, .rows = {}, .is_current = write.is_current});
      continue;
    }
    PAWL_CHECK(part->seq == write.seq);
    // A folder is old or not as a whole.
    part->is_current = write.is_current;
    image.apply(std::move(*part++));
  }
  PAWL_CHECK(part == write.parts.end());
}

void Folder::apply(HostWrite&& write) {
  groups_.front().note_committed(write.committed);
  apply(static_cast<node::NodeWrite&&>(write));
}

void Folder::crash(const node::NodeWrite* under_way, Stream& choices) {
  std::uint64_t torn = 0;
  if (under_way != nullptr && !files_ && groups_.size() > 1) {
    keep_some_parts(*under_way, choices);
  } else if (under_way != nullptr) {
    // Asked in either form, so that a run is the same in both where nothing is torn.
    torn = choices.choose("disk.torn", std::uint64_t{1} << 62U, 0);
    if (files_) tear(*under_way, torn);
  }
  if (files_) {
    if (torn % 4 == 1) files_->tear_the_mending(torn);
    std::map<GroupId, journal::StoredLog> found = files_->recover();
    for (GroupId group; group.value < groups_.size(); group = group.next()) {
      const node::Persist* part = under_way == nullptr ? nullptr : part_of(group, *under_way);
      groups_[group.value].recover(found[group],
                                   part == nullptr || part->log.reset_to ? nullptr : &part->log);
    }
    PAWL_CHECK(found.size() == groups_.size());
  }
  for (DiskImage& image : groups_) image.crash();
}

void Folder::tear(const node::NodeWrite& under_way, std::uint64_t torn) {
  if (carry_forward()) return files_->tear_batch(torn);
  for (node::Persist part : under_way.parts) {
    if (!part.log.reset_to) continue;
    // The state is made durable before the log begins behind it, and a start finishes what it finds begun.
    PAWL_SOMETIMES("disk.crash-finds-a-state-being-installed");
    if (torn % 2 == 0) return;
    files_->add(part.group, part.log);
    files_->finish_batch();
    if (groups_.size() > 1) part.is_current = false;
    DiskImage& image = groups_[part.group.value];
    image.apply(std::move(part));
  }
  PAWL_SOMETIMES("disk.crash-tears-a-batch-of-several-groups", under_way.parts.size() > 1);
  for (const node::Persist& part : under_way.parts)
    if (!part.log.reset_to) files_->add(part.group, part.log);
  files_->tear_batch(torn);
}

void Folder::keep_some_parts(const node::NodeWrite& under_way, Stream& choices) {
  PAWL_SOMETIMES("disk.crash-tears-a-write-of-several-groups", under_way.parts.size() > 1);
  for (node::Persist part : under_way.parts) {
    if (!choices.chance("disk.part_kept", 500'000)) continue;
    part.is_current = false;
    DiskImage& image = groups_[part.group.value];
    image.apply(std::move(part));
  }
}

std::vector<node::Boot> Folder::boot() const {
  std::vector<node::Boot> boots;
  boots.reserve(groups_.size());
  for (const DiskImage& image : groups_) boots.push_back(image.boot());
  return boots;
}

node::RowsRead Folder::find(const node::ReadRows& wanted) {
  node::RowsRead read = groups_[wanted.group.value].find(wanted);
  read.group = wanted.group;
  return read;
}

node::Input Folder::find(const DiskLookup& wanted) {
  if (const auto* values = std::get_if<node::ReadValues>(&wanted)) return of(values->group).load(*values);
  return find(std::get<node::ReadRows>(wanted));
}

}  // namespace pawl::sim
