#pragma once
// Rebuilds one group's state from its checkpoint and log in a backup. All input is validated.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/recovery/barrier.h"
#include "core/recovery/value_store.h"

namespace pawl::recovery {

class BackupReplay {
 public:
  /// The group at the cut. The barrier's hold and the requests that wait for it are still there.
  struct Cut {
    GroupState state;
    std::uint64_t sequences = 0;
    std::uint64_t keys = 0;
  };

  BackupReplay(std::uint64_t backup_id, LogIndex checkpoint, ClusterTime time, ValueStore& values)
      : barrier_(backup_id, Barrier::Kind::Cut), last_{Term{}, checkpoint}, time_(time), values_(values) {}

  // In this order.
  Result<> add_row(std::string_view key, std::string_view value);
  Result<> add_entry(std::string_view bytes);
  Result<Cut> finish(std::string_view hash, std::uint64_t group_count);

  // An archive's replay uses these to go on beyond the backup.
  Result<> apply(const raft::Entry& entry);
  Result<> check_hash(std::string_view hash) const;
  Cut current() const;
  LogIndex last_index() const { return last_.index; }
  const machine::StateMachine& machine() const { return machine_; }

 private:
  Barrier barrier_;
  raft::LogPosition last_;
  ClusterTime time_;
  ValueStore& values_;
  machine::StateMachine machine_;
  std::optional<Cut> cut_;
};

}  // namespace pawl::recovery
