#include "core/machine/commit/ledger.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/overloaded.h"
#include "core/base/tunable.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"

namespace pawl::commit {
namespace {

const tunable::Limit kQueuedMax({"limit.queued-requests", 16384, 1, 6});
const tunable::Limit kQueuedBytesMax({"limit.queued-bytes", 32U << 20U, 100, 2000});
/// An entry that releases a hold may look at all of them.
const tunable::Limit kQueuedSpansMax({"limit.queued-spans", 65536, 2, 20});

bool is_valid_hold(const Hold& hold) {
  const auto is_counter = [](const RootCounter& it) {
    return it.counter <= kNumberMax && machine::validate_name(it.root, {});
  };
  return hold.prepare && machine::validate(request({}, {*hold.prepare})) &&
         std::ranges::all_of(hold.counters, is_counter) && hold.now_ns >= 0 &&
         hold.now_ns <= machine::kNoEnd.ns && hold.expires_ns >= 0;
}

}  // namespace

Spans Ledger::footprint_of_expiry(std::string_view space, std::string_view key) const {
  return is_isolated() ? spans_for_expiry(space, key) : claimed_by_expiry(space, key);
}

Spans Ledger::waiting_spans(Spans spans) const {
  return is_isolated() ? in_waiting_order(std::move(spans)) : claimed_while_waiting(std::move(spans));
}

std::uint64_t Ledger::writer_of(const Spans& spans, std::uint64_t timestamp) const {
  if (!written_.overlaps(spans)) return 0;
  SpanSet read;
  read.add(spans);
  const auto writes_there = [&](const Span& it) { return it.writes && read.overlaps(it); };
  for (auto it = holds_.rbegin(); it != holds_.rend(); ++it)
    if (it->second->timestamp <= timestamp && std::ranges::any_of(it->second.spans, writes_there))
      return it->first;
  return 0;
}

bool Ledger::is_queue_full() const {
  return kQueuedMax.is_reached_by(queue_.size()) || kQueuedBytesMax.is_reached_by(queued_bytes_) ||
         (is_isolated() && kQueuedSpansMax.is_reached_by(queued_spans_));
}

void Ledger::set_backlog(bool has_backlog) {
  if (has_backlog != head_.has_backlog) set_head({head_.last_number, head_.is_isolated, has_backlog});
}

std::uint64_t Ledger::frontier() const {
  std::uint64_t lowest = UINT64_MAX;
  for (const auto& [number, hold] : holds_)
    if (std::ranges::any_of(hold.spans, &Span::writes)) lowest = std::min(lowest, hold->timestamp);
  return lowest;
}

const QueuedRequest* Ledger::next_to_expire() const {
  if (!is_isolated()) return nullptr;
  for (const auto& [ticket, queued] : queue_)
    if (queued->expires_ns != 0) return queued.operator->();
  return nullptr;
}

std::optional<ClusterTime> Ledger::next_deadline() const {
  if (has_backlog()) return ClusterTime{};
  std::optional<ClusterTime> next;
  if (const QueuedRequest* first = next_to_expire()) next = ClusterTime{first->expires_ns};
  for (const auto& [number, hold] : holds_)
    if (hold->expires_ns != 0 && (!next || hold->expires_ns < next->ns)) next = ClusterTime{hold->expires_ns};
  return next;
}

void Ledger::reserve_revisions_to(std::uint64_t last) {
  if (reserved_revision_ != 0) rows_.remove(store::row_of({ReservedRevisions{reserved_revision_}}));
  reserved_revision_ = last;
  rows_.add(store::row_of({ReservedRevisions{last}}));
}

void Ledger::set_head(const LedgerHead& head) {
  PAWL_CHECK(head.last_number != 0);
  if (head_.last_number != 0) rows_.remove(store::row_of({head_}));
  head_ = head;
  rows_.add(store::row_of({head_}));
}

std::uint64_t Ledger::take_number() {
  set_head({head_.last_number + 1, head_.is_isolated, head_.has_backlog});
  return head_.last_number;
}

bool Ledger::index_hold(const machine::StoreRow& row) {
  const Hold& hold = std::get<Hold>(row.record->value);
  const auto [place, is_new] = holds_.try_emplace(hold.number, Claimant<Hold>{row, footprint(*hold.prepare)});
  // The spans of a former hold can overlap where its claims did not: a numbered key is now a prefix.
  const bool is_alone = hold.is_isolated != is_isolated() || !held_.overlaps(place->second.spans);
  held_.add(place->second.spans);
  for (const Span& span : place->second.spans)
    if (span.writes) written_.add(span);
  return is_new && is_alone;
}

void Ledger::add(Hold hold) {
  machine::StoreRow row = store::row_of({std::move(hold)});
  const bool overlaps_no_hold = index_hold(row);
  PAWL_CHECK(overlaps_no_hold);
  rows_.add(std::move(row));
}

Claimant<Hold> Ledger::release(std::uint64_t number) {
  PAWL_CHECK(holds_.contains(number));
  Claimant<Hold> hold = std::move(holds_.extract(number).mapped());
  held_.remove(hold.spans);
  for (const Span& span : hold.spans)
    if (span.writes) written_.remove(span);
  PAWL_CHECK(has_holds() || (held_.empty() && written_.empty()));
  rows_.remove(hold.row);
  return hold;
}

SpanSet& Ledger::queued_spans_for(const machine::Request& request) {
  return request_as<LoggedRead>(request) != nullptr ? queued_reads_ : queued_writes_;
}

bool Ledger::index_queued(const machine::StoreRow& row) {
  const auto& queued = std::get<QueuedRequest>(row.record->value);
  const auto [place, is_new] =
      queue_.try_emplace(queued.ticket, Claimant<QueuedRequest>{row, footprint(*queued.request)});
  queued_spans_for(*queued.request).add(waiting_spans(place->second.spans));
  if (const auto* release = std::get_if<machine::LockRelease>(&queued.request->operation))
    queued_releases_.insert(release->name);
  queued_bytes_ += size_bytes(*queued.request);
  queued_spans_ += place->second.spans.size();
  return is_new;
}

std::uint64_t Ledger::enqueue(LogIndex index, const machine::Request& request, ClusterTime expires) {
  machine::StoreRow row = store::row_of({QueuedRequest{take_number(), index.value, request, expires.ns}});
  const bool is_new_ticket = index_queued(row);
  PAWL_CHECK(is_new_ticket);
  rows_.add(std::move(row));
  return head_.last_number;
}

Claimant<QueuedRequest> Ledger::dequeue(std::uint64_t ticket) {
  PAWL_CHECK(queue_.contains(ticket));
  Claimant<QueuedRequest> queued = std::move(queue_.extract(ticket).mapped());
  queued_spans_for(*queued->request).remove(waiting_spans(queued.spans));
  if (const auto* release = std::get_if<machine::LockRelease>(&queued->request->operation))
    queued_releases_.erase(queued_releases_.find(release->name));
  queued_bytes_ -= size_bytes(*queued->request);
  queued_spans_ -= queued.spans.size();
  PAWL_CHECK(!queue_.empty() || (queued_writes_.empty() && queued_reads_.empty() &&
                                 queued_releases_.empty() && queued_bytes_ + queued_spans_ == 0));
  rows_.remove(queued.row);
  return queued;
}

void Ledger::record(const Finish& decision) {
  // Recovery has aborted a fenced hold, so its transaction must not commit.
  PAWL_CHECK(decision.timestamp != 0 && !is_fenced({decision.group, decision.number}));
  if (decisions_.try_emplace({decision.group, decision.number}, decision).second)
    rows_.add(store::row_of({decision}));
}

void Ledger::forget(HoldKey hold) {
  if (const auto removed = decisions_.extract(hold)) rows_.remove(store::row_of({removed.mapped()}));
}

void Ledger::fence(HoldKey hold) {
  if (is_fenced(hold)) return;
  const auto [group, number] = hold;
  if (fences_.contains(group)) rows_.remove(store::row_of({Fence{group, fences_[group]}}));
  fences_[group] = number;
  rows_.add(store::row_of({Fence{group, number}}));
}

bool Ledger::is_fenced(HoldKey hold) const {
  const auto found = fences_.find(hold.first);
  return found != fences_.end() && hold.second <= found->second;
}

bool Ledger::owns(const machine::StoreRow& row) {
  return row.record && !std::holds_alternative<StoreHead>(row.record->value) &&
         !std::holds_alternative<SpaceHead>(row.record->value);
}

bool Ledger::restore(const machine::StoreRow& row) {
  rows_.restore(row);
  return std::visit(
      Overloaded{[&](const ReservedRevisions& it) {
                   return std::exchange(reserved_revision_, it.last) == 0 && it.last != 0 &&
                          it.last <= store::kTimestampMax;
                 },
                 [&](const LedgerHead& it) {
                   return std::exchange(head_, it).last_number == 0 && it.last_number != 0 &&
                          it.last_number <= kNumberMax && (it.is_isolated || !it.has_backlog);
                 },
                 [&](const Hold& it) {
                   return it.number <= head_.last_number && is_valid_hold(it) && index_hold(row);
                 },
                 [&](const QueuedRequest& it) {
                   return (has_holds() || has_backlog()) && it.ticket <= head_.last_number && it.index != 0 &&
                          it.request && machine::validate(*it.request) && !releases_holds(*it.request) &&
                          index_queued(row);
                 },
                 [&](const Finish& it) { return decisions_.try_emplace({it.group, it.number}, it).second; },
                 [&](const Fence& it) { return fences_.try_emplace(it.group, it.number).second; },
                 [](const auto&) { return false; }},
      row.record->value);
}

void Ledger::append_rows(std::vector<machine::StoreRow>& rows) const {
  if (reserved_revision_ != 0) rows.push_back(store::row_of({ReservedRevisions{reserved_revision_}}));
  if (head_.last_number != 0) rows.push_back(store::row_of({head_}));
  for (const auto& [number, hold] : holds_) rows.push_back(hold.row);
  for (const auto& [ticket, queued] : queue_) rows.push_back(queued.row);
  for (const auto& [hold, decision] : decisions_) rows.push_back(store::row_of({decision}));
  for (const auto& [group, number] : fences_) rows.push_back(store::row_of({Fence{group, number}}));
}

}  // namespace pawl::commit
