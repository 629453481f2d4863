#pragma once
// One group's replicated state for atomic commit: its holds, the requests that wait for them, and the
// decisions of the transactions whose home it is. Holds never overlap. Participant has the rules.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/apply_context.h"
#include "core/machine/commit/spans.h"
#include "core/machine/store/row_tracker.h"

namespace pawl::commit {

/// A stored record and its spans.
template <class T>
struct Claimant {
  machine::StoreRow row;
  Spans spans;
  const T* operator->() const { return &std::get<T>(row.record->value); }
};

class Ledger {
 public:
  /// A group, and the number of a hold there.
  using HoldKey = std::pair<std::uint64_t, std::uint64_t>;

  /// Before each entry; returns the level by which it is applied. The first entry without
  /// FormerRules::holds_claims changes the holds and the queue to spans, for good.
  FeatureLevel enter(const machine::ApplyContext& context);
  /// False only before that entry.
  bool is_isolated() const { return head_.is_isolated; }
  /// What the source touches, by the rules in force.
  template <class Source>
  Spans footprint(const Source& source) const {
    return is_isolated() ? spans_of(source) : spans_of_claims(claims_of(source));
  }
  Spans footprint_of_expiry(std::string_view space, std::string_view key) const;
  /// What a queued request keeps later ones from.
  Spans waiting_spans(Spans spans) const;

  bool has_holds() const { return !holds_.empty(); }
  const std::map<std::uint64_t, Claimant<Hold>>& holds() const { return holds_; }
  /// By ticket, which is the order of arrival.
  const std::map<std::uint64_t, Claimant<QueuedRequest>>& queue() const { return queue_; }
  const std::map<HoldKey, Finish>& decisions() const { return decisions_; }

  enum class Against : std::uint8_t { AllHolds, Writes };
  bool conflicts(const Spans& spans, Against against = Against::AllHolds) const {
    return (against == Against::AllHolds ? held_ : written_).overlaps(spans);
  }
  /// The newest hold that may write to the spans at or before the timestamp; 0 if there is none.
  std::uint64_t writer_of(const Spans& spans, std::uint64_t timestamp = UINT64_MAX) const;
  bool holds_whole_root(std::string_view root) const { return held_.has_whole_scope(root); }
  /// Whether these spans overlap those of a queued request, or of one that is not a LoggedRead.
  bool is_queued(const Spans& spans) const { return is_write_queued(spans) || queued_reads_.overlaps(spans); }
  bool is_write_queued(const Spans& spans) const { return queued_writes_.overlaps(spans); }
  bool is_release_queued(const std::string& lock) const { return queued_releases_.contains(lock); }
  bool is_queue_full() const;
  /// Whether queued requests wait for nothing but another entry.
  bool has_backlog() const { return head_.has_backlog; }
  void set_backlog(bool has_backlog);
  /// The lowest timestamp at which a prepared transaction may still write.
  std::uint64_t frontier() const;
  /// When the next entry is needed for a pin or for the queue.
  std::optional<ClusterTime> next_deadline() const;
  /// The first queued request that has a deadline; null if there is none.
  const QueuedRequest* next_to_expire() const;

  std::uint64_t take_number();
  /// The end of the latest block of revisions for ephemeral keys; 0 if there was none.
  std::uint64_t reserved_revision() const { return reserved_revision_; }
  void reserve_revisions_to(std::uint64_t last);
  void add(Hold hold);
  Claimant<Hold> release(std::uint64_t number);
  std::uint64_t enqueue(LogIndex index, const machine::Request& request, ClusterTime expires);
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
  void set_head(const LedgerHead& head);
  bool index_hold(const machine::StoreRow& row);
  bool index_queued(const machine::StoreRow& row);
  SpanSet& queued_spans_for(const machine::Request& request);
  // legacy/claim_holds.cc
  static Spans claimed_by_expiry(std::string_view space, std::string_view key);
  static Spans claimed_while_waiting(Spans spans);

  /// It has a row once a number was taken.
  LedgerHead head_;
  std::uint64_t reserved_revision_ = 0;
  std::map<std::uint64_t, Claimant<Hold>> holds_;
  SpanSet held_;
  SpanSet written_;
  std::map<std::uint64_t, Claimant<QueuedRequest>> queue_;
  SpanSet queued_writes_;
  SpanSet queued_reads_;
  std::multiset<std::string> queued_releases_;
  std::uint64_t queued_bytes_ = 0;
  std::uint64_t queued_spans_ = 0;
  std::map<HoldKey, Finish> decisions_;
  /// By group.
  std::map<std::uint64_t, std::uint64_t> fences_;
  store::RowTracker rows_;
};

}  // namespace pawl::commit
