#pragma once
// A sequence's time to live is a row of a hidden space, which names the sequence's incarnation. The row is
// stale once that incarnation has been deleted or altered. From feature level 4 on it is then erased, and so
// are the rows that earlier levels left. This class is an index: a replica rebuilds it from the rows.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/machine/apply_context.h"

namespace pawl::store {
class KeyTable;
}

namespace pawl::machine {

class SequenceTable;

class StaleExpiries {
 public:
  /// The sequence or the row of this name has changed, although a transaction may still roll that back.
  void note(const std::string& name, const store::KeyTable& keys);
  /// Call outside a transaction. Erases the stale rows among the noted names or, below feature level 4, adds
  /// them to the backlog.
  void settle(const SequenceTable& sequences, store::KeyTable& keys, const ApplyContext& context);
  /// The sequence or the row of this name has been restored. They may come in either order.
  void restored(const std::string& name, const SequenceTable& sequences, const store::KeyTable& keys);

  bool has_backlog() const { return !backlog_.empty(); }
  /// From feature level 4 on, erases the first `count_max` stale rows in the order of their names.
  void erase_backlog(std::uint64_t count_max, const SequenceTable& sequences, store::KeyTable& keys,
                     const ApplyContext& context);

 private:
  /// Empty between requests.
  std::vector<std::string> noted_;
  /// Includes the name of every stale row. Further names change no result.
  std::set<std::string> backlog_;
};

}  // namespace pawl::machine
