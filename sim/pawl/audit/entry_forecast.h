#pragma once
// A leader decides before a request runs whether it fits a full quota. This compares that decision with what
// the entry then does to a replica, so it needs no quota to be full. It also checks what the entry leaves for
// operators: the deleted sequences, and the time that a restore takes for that of the last write.

#include <cstdint>
#include <optional>
#include <string>

#include "core/machine/state_machine.h"
#include "core/machine/store/version.h"
#include "core/node/command.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class EntryForecast {
 public:
  /// Before `state` applies the entry, whose command is null if it is Raft's own. Both outlive the forecast.
  EntryForecast(const machine::StateMachine& state, const Command* command);
  /// After it has.
  void check(LogIndex index, Findings& findings) const;

 private:
  const store::Version* target() const;
  std::string check_quota() const;
  std::string check_deleted_sequence() const;
  std::string check_last_write(LogIndex index) const;

  const machine::StateMachine& state_;
  const Command* command_;
  WallTime calendar_;
  /// Only if it is alone in its entry, and meets no hold.
  std::optional<machine::Request> request_;
  bool fits_full_quota_ = false;
  std::uint64_t key_bytes_ = 0;
  /// The key that the request writes, and the sequence that it deletes, as they were.
  store::VersionPtr key_;
  std::optional<machine::Sequence> sequence_;
};

}  // namespace pawl::sim
