#include "real/edges/resp/combiner.h"

#include <utility>

#include "real/edges/resp/responder.h"

namespace pawl::real::resp {

void Combiner::add(std::string_view name, std::int64_t by, node::WhenNotLeader when_not_leader,
                   const std::shared_ptr<Responder>& responder) {
  Group& group = group_for(name, by, when_not_leader);
  // A pipeline of the same command is one share: one answer of several lines.
  if (!group.shares.empty() && by <= 1) {
    Share& last = group.shares.back();
    if (last.responder == responder && last.by == by && last.answer == responder->answers().last()) {
      ++last.count;
      group.total += by;
      return;
    }
  }
  group.shares.push_back({responder, responder->answers().expect(), group.total, by, 1});
  group.total += by;
}

bool Combiner::add_look_behind(std::string_view name, node::WhenNotLeader when_not_leader,
                               const std::shared_ptr<Responder>& responder) {
  if (groups_.empty()) return false;
  const std::uint32_t found = find_open(name, machine::NameIndex::hash_of(name));
  if (found == machine::NameIndex::kNone || groups_[found].total == 0 ||
      groups_[found].when_not_leader != when_not_leader)
    return false;
  groups_[found].shares.push_back({responder, responder->answers().expect(), groups_[found].total, 0, 1});
  groups_[found].has_looks = true;
  return true;
}

std::uint32_t Combiner::find_open(std::string_view name, std::uint32_t hash) const {
  return open_.find(hash, [&](std::uint32_t number) { return groups_[number].name == name; })
      .value_or(machine::NameIndex::kNone);
}

Group& Combiner::group_for(std::string_view name, std::int64_t by, node::WhenNotLeader when_not_leader) {
  // What stood before a range cannot be told from it: the sequence may be new, or have begun again.
  const auto fits = [&](const Group& group) {
    return group.name == name && group.when_not_leader == when_not_leader &&
           (group.total == 0) == (by == 0) && group.total + by <= kCombinedCountMax;
  };
  if (!groups_.empty() && fits(groups_[last_])) return groups_[last_];
  const std::uint32_t hash = machine::NameIndex::hash_of(name);
  const std::uint32_t found = find_open(name, hash);
  const bool is_open = found != machine::NameIndex::kNone;
  if (is_open && fits(groups_[found])) return groups_[last_ = found];
  if (is_open) open_.erase(hash, found);
  groups_.push_back(
      {.name = std::string(name), .when_not_leader = when_not_leader, .total = 0, .shares = {}});
  open(hash);
  last_ = groups_.size() - 1;
  return groups_.back();
}

/// The group that was begun last, whose name has this hash.
void Combiner::open(std::uint32_t hash) {
  if (open_.has_room()) {
    open_.insert(hash, static_cast<std::uint32_t>(groups_.size() - 1));
    return;
  }
  open_.clear(groups_.size());
  // Of several groups of one name the newest alone: an older one would be found again once that is full, and
  // who asks later would get smaller numbers.
  for (std::size_t number = groups_.size(); number-- > 0;) {
    const std::string& name = groups_[number].name;
    const std::uint32_t each = machine::NameIndex::hash_of(name);
    const auto found = open_.find(each, [&](std::uint32_t other) { return groups_[other].name == name; });
    if (found == machine::NameIndex::kNone) open_.insert(each, static_cast<std::uint32_t>(number));
  }
}

std::vector<Group> Combiner::take() {
  // Most turns bring nothing, and say nothing of the next one.
  if (groups_.empty()) return {};
  std::vector<Group> taken = std::exchange(groups_, {});
  // The next turn is mostly like this one.
  groups_.reserve(taken.size());
  open_.clear(taken.size());
  last_ = 0;
  return taken;
}

}  // namespace pawl::real::resp
