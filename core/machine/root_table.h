#pragma once
// The counters of roots. Each request that changes something under a root takes the next number of its
// counter, as revision, incarnation and fencing token alike. The counter of a root under which nothing is
// left goes into the floor, and new roots begin above that: so the numbers of a name only grow, and what is
// gone costs no memory. The StateMachine owns it and decides (counting.cc); the table keeps the books.
//
// Most roots are one sequence of that very name, whose revision is the counter. They are not in here.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/digest.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"

namespace pawl::machine {

class RootTable {
 public:
  struct Standing {
    /// 0: it has no row, for what stands under it was made before roots counted.
    std::uint64_t counter = 0;
    /// But for the one of the root's own name.
    std::uint64_t sequences = 0;
    std::uint64_t claims = 0;
  };

  explicit RootTable(std::uint64_t floor = 0) : floor_(floor) {}

  /// None: it is not in here.
  std::optional<Standing> find(std::string_view root) const {
    if (roots_.empty()) return std::nullopt;
    const auto found = roots_.find(root);
    return found == roots_.end() ? std::nullopt : std::optional(found->second.now);
  }
  /// The root stands so from now on.
  void put(std::string_view root, const Standing& standing);
  /// The root stands as it did before this request: so, or not at all.
  void put_back(std::string_view root, const std::optional<Standing>& before);
  /// As put(), of what came back from the disk: its row need not leave again.
  void restore(std::string_view root, const Standing& standing);

  /// After each request: roots that are empty go, unless `has_own_sequence` says so of them.
  void drop_empty(const std::function<bool(std::string_view)>& has_own_sequence);
  bool may_have_empty() const { return !emptied_.empty(); }
  /// Brings digest() up to date. Many changes of one root between two calls cost one hash.
  void settle();
  /// No root that has gone has counted further.
  std::uint64_t floor() const { return floor_; }

  /// The sum over all rows as they were at the last settle().
  Digest digest() const { return digest_; }
  /// Of memory, roughly, of the roots that have sequences under them.
  std::uint64_t bytes() const { return bytes_; }
  /// Appends the rows that changed since the last call and were settled, by name.
  void take_changes(RowChanges& changes);
  void append_rows(std::vector<Row>& rows) const;

 private:
  static constexpr std::uint64_t kRootBytes = 112;

  struct Kept {
    Standing now;
    /// The counter as the sum holds it.
    std::uint64_t settled = 0;
    bool is_touched = false;
    bool is_changed = false;
  };
  using Roots = std::map<std::string, Kept, std::less<>>;

  Roots::iterator change(std::string_view root, const Standing& standing);
  /// False: the sum holds that counter already.
  bool count_in(const std::string& root, Kept& kept, std::uint64_t counter);

  Roots roots_;
  std::uint64_t floor_;
  Digest digest_;
  std::uint64_t bytes_ = 0;
  /// Since the last drop_empty().
  std::vector<std::string> emptied_;
  /// Since the last settle().
  std::vector<std::string> touched_;
  /// Since the last take_changes(); those that went and came again several times.
  std::vector<std::string> changed_;
};

}  // namespace pawl::machine
