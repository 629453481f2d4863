#pragma once
// The sequences that a start finds, in any order, each name once. There may be millions, so each is put at
// once where its table keeps it, and all that can be known of it alone is found by the thread that reads it.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/both.h"
#include "core/machine/row.h"
#include "core/machine/sequences/sequence_table.h"

namespace pawl::machine {

class StoredSequences {
 public:
  /// So many stand under a root without being its own. A root may be named several times.
  struct Members {
    std::string root;
    std::uint64_t count = 0;
  };

  void add(const SequenceView& sequence);
  void add(StoredSequences&& others);

  /// Makes them ready to be found and listed. Who does not ask for it has it done by table().
  void arrange(Both both);
  SequenceTable table() &&;

  std::uint64_t count() const { return table_.count(); }
  const std::vector<Members>& members() const { return members_; }
  /// The largest incarnation that no root has counted (MachineHead::next_incarnation); 0: there is none.
  std::uint64_t last_former_incarnation() const { return last_former_incarnation_; }

  /// Copies, in the order of their names.
  std::vector<Sequence> all() const;
  bool operator==(const StoredSequences& other) const { return all() == other.all(); }

 private:
  SequenceTable table_;
  bool is_arranged_ = true;
  std::vector<Members> members_;
  std::uint64_t last_former_incarnation_ = 0;
};

}  // namespace pawl::machine
