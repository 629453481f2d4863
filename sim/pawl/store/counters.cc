#include "sim/pawl/store/counters.h"

#include <algorithm>

#include "sim/pawl/store/roots.h"

namespace pawl::sim::model {

Counters::Counters(const Beginning& beginning)
    : first_floor_(std::max(beginning.floor, beginning.next_incarnation - 1)) {
  for (const machine::Sequence& it : beginning.sequences)
    counters_[std::string(root_of(it.name))] = {std::max(it.revision, beginning.next_incarnation - 1),
                                                std::max(it.revision, it.incarnation), true};
}

Counters::Counter Counters::of(std::string_view name) const {
  const auto found = counters_.find(root_of(name));
  return found == counters_.end() ? Counter{} : found->second;
}

Counters::Floor& Counters::floor_of(GroupId group) {
  return floors_.try_emplace(group, first_floor_, first_floor_).first->second;
}

void Counters::start(std::string_view name, GroupId group, std::uint64_t chosen, bool was_prepared) {
  Counter& counter = counters_[std::string(root_of(name))];
  if (counter.is_in_use) return;
  const Floor floor = floor_of(group);
  counter.value =
      std::max({counter.value, was_prepared ? first_floor_ : floor.least, std::min(chosen, floor.most)});
}

bool Counters::can_count(std::string_view name) const {
  return counted_.contains(root_of(name)) || of(name).value < INT64_MAX;
}

void Counters::count(std::string_view name) {
  Counter& counter = counters_[std::string(root_of(name))];
  if (counted_.emplace(root_of(name)).second && counter.value < INT64_MAX) ++counter.value;
  counter.is_in_use = true;
}

std::uint64_t Counters::issue(std::string_view name) {
  count(name);
  Counter& counter = counters_.find(root_of(name))->second;
  return counter.issued = counter.value;
}

void Counters::ends(std::string_view name, std::uint64_t incarnation) {
  if (incarnation == of(name).value) counted_.erase(std::string(root_of(name)));
}

void Counters::retire(const std::string& root, GroupId group, bool is_dropped) {
  Counter& counter = counters_.at(root);
  counter.is_in_use = false;
  Floor& floor = floor_of(group);
  floor.most = std::max(floor.most, counter.value);
  if (is_dropped) floor.least = std::max(floor.least, counter.value);
}

}  // namespace pawl::sim::model
