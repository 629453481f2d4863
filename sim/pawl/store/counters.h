#pragma once
// The model of the counter from which a partition key takes its revisions, incarnations and tokens. It is
// exact while the partition key has a sequence or a lock. One that has neither starts from its group's floor,
// the highest counter that the group has dropped. The model knows only bounds for that, because a group may
// drop a counter later than the serial order does.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "sim/pawl/beginning.h"

namespace pawl::sim::model {

class Counters {
 public:
  struct Counter {
    std::uint64_t value = 0;
    /// The highest revision or token that it has given to a sequence or a claim.
    std::uint64_t issued = 0;
    bool is_in_use = false;
  };
  using ByRoot = std::map<std::string, Counter, std::less<>>;

  explicit Counters(const Beginning& beginning = {});

  const ByRoot& all() const { return counters_; }
  /// For the partition key of the name.
  Counter of(std::string_view name) const;

  /// Starts a counter that is not in use at the allowed value that is closest to the group's own choice. A
  /// transaction across groups has chosen when it was prepared, and the floor may have risen since.
  void start(std::string_view name, GroupId group, std::uint64_t chosen, bool was_prepared);
  /// Whether this request has a number there, or can get one.
  bool can_count(std::string_view name) const;
  /// A request advances a counter once, however many steps it has. At the end of its range it stands still.
  void count(std::string_view name);
  /// Counts, and returns the number for a sequence or a claim.
  std::uint64_t issue(std::string_view name);
  /// A sequence of that incarnation ends. If it began in this very request, the next one needs another
  /// number.
  void ends(std::string_view name, std::uint64_t incarnation);
  void end_request() { counted_.clear(); }

  /// The partition key has no sequence and no lock left. `is_dropped`: its group has seen that already.
  void retire(const std::string& root, GroupId group, bool is_dropped);

 private:
  struct Floor {
    std::uint64_t least = 0;
    std::uint64_t most = 0;
  };
  Floor& floor_of(GroupId group);

  std::uint64_t first_floor_;
  std::map<GroupId, Floor> floors_;
  ByRoot counters_;
  /// Where the current request has its number.
  std::set<std::string, std::less<>> counted_;
};

}  // namespace pawl::sim::model
