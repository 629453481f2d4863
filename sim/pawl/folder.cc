#include "sim/pawl/folder.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"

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
  return *this;
}

bool Folder::become_old(const Folder& newest) {
  for (std::size_t group = 0; group < groups_.size(); ++group)
    if (!groups_[group].become_old(newest.groups_[group])) return false;
  return true;
}

void Folder::apply(node::NodeWrite&& write) {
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

void Folder::crash(const node::NodeWrite* under_way, Stream& choices) {
  if (groups_.size() > 1) {
    if (under_way != nullptr) keep_some_parts(*under_way, choices);
    for (DiskImage& image : groups_) image.crash(nullptr, choices);
    return;
  }
  groups_.front().crash(under_way == nullptr ? nullptr : &under_way->parts.front(), choices);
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

}  // namespace pawl::sim
