#pragma once
// One group's replicated state for atomic commit: its holds, the requests that wait for them, and the
// decisions of the transactions whose home it is. Holds never overlap. Participant has the rules.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/commit/footprint.h"
#include "core/machine/store/row_tracker.h"

namespace pawl::commit {

/// Counts requests by partition key; the empty one overlaps all others.
class RootCounts {
 public:
  void add(const Claims& claims);
  void remove(const Claims& claims);
  bool overlaps(const Claims& claims) const;

 private:
  std::map<std::string, std::uint64_t> counts_;
};

/// A stored record and its claims.
template <class T>
struct Claimant {
  machine::StoreRow row;
  Claims claims;
  const T* operator->() const { return &std::get<T>(row.record->value); }
};

class Ledger {
 public:
  /// A group, and the number of a hold there.
  using HoldKey = std::pair<std::uint64_t, std::uint64_t>;

  /// Without holds nothing is queued either.
  bool has_holds() const { return !holds_.empty(); }
  const std::map<std::uint64_t, Claimant<Hold>>& holds() const { return holds_; }
  /// By ticket, which is the order of arrival.
  const std::map<std::uint64_t, Claimant<QueuedRequest>>& queue() const { return queue_; }
  const std::map<HoldKey, Finish>& decisions() const { return decisions_; }

  enum class Against : std::uint8_t { AllHolds, Writes };
  bool conflicts(const Claims& claims, Against against = Against::AllHolds) const;
  bool holds_whole_root(std::string_view root) const;
  /// Whether a queued request shares a partition key with the claims.
  bool is_queued(const Claims& claims) const { return queued_roots_.overlaps(claims); }
  bool is_queue_full() const;
  /// The lowest timestamp at which a prepared transaction may still write.
  std::uint64_t frontier() const;
  std::optional<ClusterTime> next_pin_expiry() const;

  std::uint64_t take_number();
  /// The end of the latest block of revisions for ephemeral keys; 0 if there was none.
  std::uint64_t reserved_revision() const { return reserved_revision_; }
  void reserve_revisions_to(std::uint64_t last);
  void add(Hold hold);
  Claimant<Hold> release(std::uint64_t number);
  std::uint64_t enqueue(LogIndex index, const machine::Request& request);
  Claimant<QueuedRequest> dequeue(std::uint64_t ticket);

  void record(const Finish& decision);
  void forget(HoldKey hold);
  void fence(HoldKey hold);
  bool is_fenced(HoldKey hold) const;

  /// Rows come in the order of their keys. False if the ledger cannot contain the row.
  [[nodiscard]] bool restore(const machine::StoreRow& row);
  static bool owns(const machine::StoreRow& row);
  Digest digest() const { return rows_.digest(); }
  void take_changes(machine::RowChanges& changes) { rows_.take_changes(changes); }
  void append_rows(std::vector<machine::StoreRow>& rows) const;

 private:
  bool index_hold(const machine::StoreRow& row);
  bool index_queued(const machine::StoreRow& row);

  std::uint64_t last_number_ = 0;
  std::uint64_t reserved_revision_ = 0;
  std::map<std::uint64_t, Claimant<Hold>> holds_;
  /// For each held partition key and key: whether it may be written.
  std::map<std::pair<std::string, std::string>, bool> held_;
  std::map<std::uint64_t, Claimant<QueuedRequest>> queue_;
  RootCounts queued_roots_;
  std::uint64_t queued_bytes_ = 0;
  std::map<HoldKey, Finish> decisions_;
  /// By group.
  std::map<std::uint64_t, std::uint64_t> fences_;
  store::RowTracker rows_;
};

}  // namespace pawl::commit
