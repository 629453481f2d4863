#pragma once
// The two read-only transactions that a backup leaves in every group's log.

#include <cstdint>

#include "core/machine/state_machine.h"
#include "core/node/command.h"

namespace pawl::recovery {

class Barrier {
 public:
  /// The backup is the state in which Cut holds every group. End is submitted once Cut has committed, and
  /// tells replicas that their log is long enough.
  enum class Kind : std::uint8_t { Cut, End };

  Barrier(std::uint64_t backup_id, Kind kind);

  machine::Request request(std::uint64_t groups) const;
  bool appears_in(const Command& command) const;
  /// The number of its hold on this group; 0 if it has none.
  std::uint64_t hold_in(const machine::StateMachine& machine) const;

 private:
  bool matches(const machine::Transaction& transaction) const;

  std::string prefix_;
  machine::Transaction transaction_;
};

/// Whether the entry commits the hold with this number.
bool commits_hold(const Command& command, std::uint64_t hold);

/// Whether the entry has a request that is neither a barrier nor the completion of an earlier request.
bool has_writes(const Command& command);

/// For BackupPart.state_hash, once the End barrier is applied.
std::string state_hash(const machine::StateMachine& machine);

}  // namespace pawl::recovery
