#pragma once
// The configurations that a log holds: the one in force where it begins, and those that its entries brought.
// A node goes by the newest one, committed or not (Raft thesis 4.1); with its entry it goes, too.
//
//     base            entry 7          entry 12
//   {1, 2, 3}    {1, 2, 3, 4}/{1, 2, 3}    {1, 2, 3, 4}   <- newest

#include <vector>

#include "core/base/ids.h"
#include "core/raft/configuration.h"

namespace pawl::raft {

/// Who belongs to the group from an entry on.
struct MembersSince {
  LogIndex since;
  Configuration members;
  bool operator==(const MembersSince&) const = default;
};

class Memberships {
 public:
  Memberships(LogIndex base, Configuration configuration) : stack_{{base, std::move(configuration)}} {}

  const Configuration& newest() const { return stack_.back().members; }
  /// Where it stands in the log; the base, if no entry behind that brought one.
  LogIndex newest_index() const { return stack_.back().since; }
  /// The one in force at `index`, which does not lie before the base.
  const Configuration& at(LogIndex index) const { return since(index).members; }
  /// The same with the entry that brought it, or the base if that lies behind the entry.
  const MembersSince& since(LogIndex index) const;

  /// The one in force where the log begins.
  const Configuration& oldest() const { return stack_.front().members; }
  /// No leader begins a change before the one in front of it is committed.
  LogIndex surely_committed() const { return stack_[stack_.size() > 1 ? stack_.size() - 2 : 0].since; }

  /// An entry behind all others brings `configuration`.
  void add(LogIndex index, Configuration configuration);
  /// These three follow the log's own.
  void truncate_from(LogIndex index);
  void compact_to(LogIndex index);
  void reset_to(LogIndex base, Configuration configuration) { stack_ = {{base, std::move(configuration)}}; }

 private:
  /// Never empty; by index.
  std::vector<MembersSince> stack_;
};

}  // namespace pawl::raft
