#pragma once
// Loads a group's cold values (core/machine/store/cold_value.h), with one ReadValues in flight at a time.
//
// A response with cold values waits here, and other responses overtake it. An entry that needs cold values
// waits here with all later entries, and with the reads that must see them. No row may be deleted before it
// is read, so a checkpoint waits for the responses before it, and a snapshot until is_idle().

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/node/group/step_context.h"

namespace pawl::node {

class ValueLoader {
 public:
  void park(const Waiter& waiter, machine::Outcome outcome);
  std::uint64_t count() const { return parked_.size(); }
  bool is_idle() const { return parked_.empty() && entries_.empty() && !checkpoint_; }

  /// Adds the deferred entries to Raft's output if their values are loaded, or else defers the new ones too.
  void resume(std::vector<raft::Entry>& committed, StepContext& ctx);
  /// Defers the entries if the first one needs a cold value.
  [[nodiscard]] bool defer(std::span<const raft::Entry> entries, const StepContext& ctx);
  /// Keeps the entries for the next step, because this one has done enough.
  void postpone(std::span<const raft::Entry> entries) { entries_.assign(entries.begin(), entries.end()); }
  bool has_entries() const { return !entries_.empty(); }
  bool has_ready_entries() const { return !entries_.empty() && missing_.empty(); }
  /// Leaves those confirmed reads, from this step or earlier ones, whose entries are applied.
  void filter_reads(std::vector<raft::ReadReady>& reads, const StepContext& ctx);

  /// The checkpoint to write in this step, if any.
  std::optional<RowsWrite> next_checkpoint(bool is_due, AppliedState& state, const StepContext& ctx);
  /// Starts the next read. Call after the step's write is built.
  void finish(StepContext& ctx);

  void on_values_read(const ValuesRead& input, StepContext& ctx);
  void on_persisted(PersistSeq seq);
  void on_rows_persisted(LogIndex applied, StepContext& ctx);

 private:
  struct Parked {
    Waiter waiter;
    machine::Outcome outcome;
  };
  struct Load {
    Bytes cold;
    /// Empty until it is read.
    Bytes value{};
  };
  using Loads = std::map<machine::StoreRowKey, Load>;

  static void put_in_cache(const Load& load, StepContext& ctx);
  void start_read(StepContext& ctx);

  std::list<Parked> parked_;
  Loads reading_;
  /// How many of the first parked responses the read in flight serves, and the checkpoint waits for.
  std::uint64_t served_by_read_ = 0;
  std::uint64_t before_checkpoint_ = 0;
  std::optional<RowsWrite> checkpoint_;

  std::vector<raft::Entry> entries_;
  std::vector<raft::ReadReady> reads_;
  /// What the deferred entries lack, and what has been loaded for them. The cache may evict the latter again.
  Loads missing_;
  std::vector<Load> pinned_;

  /// The values in checkpoints that are not durable yet.
  std::map<LogIndex, std::vector<CachedValue>> unpersisted_;
  /// The write that makes a snapshot's rows readable, until it is durable.
  std::optional<PersistSeq> installing_;
};

}  // namespace pawl::node
