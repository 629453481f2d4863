#pragma once
// The model of the roots' counters: one number for each root, and the floor for those that are gone. It
// shares no code with core/machine, which keeps most of them inside a sequence.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "sim/pawl/beginning.h"
#include "sim/pawl/model/roots.h"

namespace pawl::sim::model {

class Counters {
 public:
  explicit Counters(const Beginning& beginning)
      : floor_(std::max(beginning.floor, beginning.next_incarnation - 1)) {
    for (const machine::Sequence& it : beginning.sequences)
      roots_[std::string(root_of(it.name))] = std::max(it.revision, beginning.next_incarnation - 1);
  }

  /// The newest number under the root of the name.
  std::uint64_t newest(std::string_view name) const {
    const auto found = roots_.find(root_of(name));
    return found == roots_.end() ? floor_ : found->second;
  }
  /// Whether this request has a number there, or can get one.
  bool can_count(std::string_view name) const {
    return counted_.contains(root_of(name)) || newest(name) < INT64_MAX;
  }
  /// The number of this request there. At their end numbers stand still.
  std::uint64_t count(std::string_view name) {
    const bool is_first = counted_.emplace(root_of(name)).second;
    const std::uint64_t number = newest(name) + (is_first && newest(name) < INT64_MAX ? 1 : 0);
    return roots_[std::string(root_of(name))] = number;
  }
  /// A sequence of that incarnation ends. If it began in this very request, the next one needs another
  /// number.
  void ends(std::string_view name, std::uint64_t incarnation) {
    if (incarnation == newest(name)) counted_.erase(std::string(root_of(name)));
  }
  void end_request() { counted_.clear(); }

  /// Nothing is left under the root.
  void forget(std::string_view root) {
    const auto found = roots_.find(root);
    if (found == roots_.end()) return;
    floor_ = std::max(floor_, found->second);
    roots_.erase(found);
  }

 private:
  std::uint64_t floor_;
  std::map<std::string, std::uint64_t, std::less<>> roots_;
  /// Where the request that is applied has its number.
  std::set<std::string, std::less<>> counted_;
};

}  // namespace pawl::sim::model
