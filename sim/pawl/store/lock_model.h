#pragma once
// The model of the locks: the line before each. As many of its first ones hold the
// lock as each of them allows. It shares no code with core/machine.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/operation.h"
#include "sim/pawl/store/counters.h"
#include "sim/pawl/store/moment.h"

namespace pawl::sim::model {

/// A claim starts or stops holding its lock.
struct HolderChange {
  machine::Guard claim;
  bool is_grant = false;
  Duration lease{};
  std::optional<machine::Guard> session{};
};

/// Whether the lock is a lease of an import that is not finished.
inline bool is_imported(const auto& claim) {
  return claim.ends == ClusterTime{INT64_MAX / 2} && !claim.session;
}

/// When a holder's lease ends once the entry has made up for an outage.
ClusterTime end_after_grace(ClusterTime ends, Duration lease, const Moment& moment);

class Locks {
 public:
  explicit Locks(std::uint64_t under_one_max) : under_one_max_(under_one_max) {}

  static bool is_one(const machine::Operation& operation);
  static bool is_one(const machine::Query& query);

  /// The guard holds. While a transaction holds the partition key, overdue holders stay.
  machine::Outcome apply(const Moment& moment, const machine::Operation& operation,
                         const std::optional<machine::Guard>& guard, Counters& counters,
                         bool is_held_by_transaction = false);
  void give_grace(const Moment& moment, const std::function<bool(const std::string&)>& is_in_group);
  /// Adds or replaces the only holder, whose lease does not run until finish_import().
  void import(const Moment& moment, const machine::Lock& lock);
  void finish_import(const Moment& moment, const std::string& space);
  /// The claim leaves its line, and before it all whose session it was; returns how many these are together.
  std::size_t end(const Moment& moment, const machine::Guard& claim);
  /// Whether the claim holds its lock, or stands in line.
  bool may_hold(const machine::Guard& guard) const;
  machine::Outcome query(const machine::Query& query) const;
  /// Since the last call, in order.
  std::vector<HolderChange> take_holder_changes() { return std::exchange(holder_changes_, {}); }

 private:
  struct Claim {
    std::string owner;
    std::uint64_t token = 0;
    Duration lease;
    ClusterTime ends;
    /// How many may hold the lock together with it.
    std::uint64_t together = 1;
    /// What it ends with.
    std::optional<machine::Guard> session{};
  };
  using Line = std::vector<Claim>;

  /// Null if nobody has a claim on the lock.
  const Line* find(const std::string& name) const;
  machine::Outcome list(const machine::LockList& list) const;
  /// How many of the line hold the lock.
  static std::size_t holders(const Line& line);
  /// The line before the lock, after those have left who held it for longer than they may.
  Line line_at(const Moment& moment, const std::string& name);
  void write(const std::string& name, Line line);
  void end_alone(const Moment& moment, const machine::Guard& claim);
  /// The claims that end with this one.
  std::vector<machine::Guard> under(const machine::Guard& session) const;
  static void leave(const Moment& moment, Line& line, std::size_t place);
  /// The size of the line if there is none.
  static std::size_t place_of(const Moment& moment, const Line& line, std::uint64_t token);
  static machine::Outcome told(const std::string& name, const Claim& claim);

  std::map<std::string, Line> lines_;
  std::uint64_t under_one_max_;
  std::vector<HolderChange> holder_changes_;
};

}  // namespace pawl::sim::model
