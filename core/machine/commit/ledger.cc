#include "core/machine/commit/ledger.h"

#include <algorithm>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"

namespace pawl::commit {
namespace {

constexpr std::size_t kQueuedMax = 16384;
constexpr std::uint64_t kQueuedBytesMax = 32U << 20U;

bool is_valid_hold(const Hold& hold) {
  const auto is_counter = [](const RootCounter& it) {
    return it.counter <= kNumberMax && machine::validate_name(it.root, {});
  };
  return hold.prepare && machine::validate(request({}, {*hold.prepare})) &&
         std::ranges::all_of(hold.counters, is_counter) && hold.now_ns >= 0 &&
         hold.now_ns <= machine::kNoEnd.ns && hold.expires_ns >= 0;
}

}  // namespace

void RootCounts::add(const Claims& claims) {
  for (const Claim& claim : claims) ++counts_[claim.root];
}

void RootCounts::remove(const Claims& claims) {
  for (const Claim& claim : claims)
    if (--counts_.at(claim.root) == 0) counts_.erase(claim.root);
}

bool RootCounts::overlaps(const Claims& claims) const {
  return !counts_.empty() && std::ranges::any_of(claims, [&](const Claim& it) {
    return it.root.empty() || counts_.begin()->first.empty() || counts_.contains(it.root);
  });
}

bool Ledger::conflicts(const Claims& claims, Against against) const {
  const auto counts = [&](auto it) {
    return it != held_.end() && (it->second || against == Against::AllHolds);
  };
  return std::ranges::any_of(claims, [&](const Claim& claim) {
    if (counts(held_.find({}))) return true;
    if (!claim.key.empty())
      return counts(held_.find({claim.root, {}})) || counts(held_.find({claim.root, claim.key}));
    for (auto it = held_.lower_bound({claim.root, {}}); it != held_.end(); ++it) {
      if (!claim.root.empty() && it->first.first != claim.root) break;
      if (counts(it)) return true;
    }
    return false;
  });
}

bool Ledger::holds_whole_root(std::string_view root) const {
  return held_.contains({}) || held_.contains({std::string(root), {}});
}

bool Ledger::is_queue_full() const { return queue_.size() >= kQueuedMax || queued_bytes_ >= kQueuedBytesMax; }

std::uint64_t Ledger::frontier() const {
  std::uint64_t lowest = UINT64_MAX;
  for (const auto& [number, hold] : holds_)
    if (std::ranges::any_of(hold.claims, &Claim::writes)) lowest = std::min(lowest, hold->timestamp);
  return lowest;
}

std::optional<ClusterTime> Ledger::next_pin_expiry() const {
  std::optional<ClusterTime> next;
  for (const auto& [number, hold] : holds_)
    if (hold->expires_ns != 0 && (!next || hold->expires_ns < next->ns)) next = ClusterTime{hold->expires_ns};
  return next;
}

void Ledger::reserve_revisions_to(std::uint64_t last) {
  if (reserved_revision_ != 0) rows_.remove(store::row_of({ReservedRevisions{reserved_revision_}}));
  reserved_revision_ = last;
  rows_.add(store::row_of({ReservedRevisions{last}}));
}

std::uint64_t Ledger::take_number() {
  if (last_number_ != 0) rows_.remove(store::row_of({LedgerHead{last_number_}}));
  rows_.add(store::row_of({LedgerHead{++last_number_}}));
  return last_number_;
}

bool Ledger::index_hold(const machine::StoreRow& row) {
  const Hold& hold = std::get<Hold>(row.record->value);
  const auto [place, is_new] = holds_.try_emplace(hold.number, Claimant<Hold>{row, claims_of(*hold.prepare)});
  for (const Claim& claim : place->second.claims) held_[{claim.root, claim.key}] |= claim.writes;
  return is_new;
}

void Ledger::add(Hold hold) {
  machine::StoreRow row = store::row_of({std::move(hold)});
  index_hold(row);
  rows_.add(std::move(row));
}

Claimant<Hold> Ledger::release(std::uint64_t number) {
  Claimant<Hold> hold = std::move(holds_.extract(number).mapped());
  for (const Claim& claim : hold.claims) held_.erase({claim.root, claim.key});
  rows_.remove(hold.row);
  return hold;
}

bool Ledger::index_queued(const machine::StoreRow& row) {
  const auto& queued = std::get<QueuedRequest>(row.record->value);
  const auto [place, is_new] =
      queue_.try_emplace(queued.ticket, Claimant<QueuedRequest>{row, claims_of(*queued.request)});
  queued_roots_.add(place->second.claims);
  queued_bytes_ += size_bytes(*queued.request);
  return is_new;
}

std::uint64_t Ledger::enqueue(LogIndex index, const machine::Request& request) {
  machine::StoreRow row = store::row_of({QueuedRequest{take_number(), index.value, request}});
  index_queued(row);
  rows_.add(std::move(row));
  return last_number_;
}

Claimant<QueuedRequest> Ledger::dequeue(std::uint64_t ticket) {
  Claimant<QueuedRequest> queued = std::move(queue_.extract(ticket).mapped());
  queued_roots_.remove(queued.claims);
  queued_bytes_ -= size_bytes(*queued->request);
  rows_.remove(queued.row);
  return queued;
}

void Ledger::record(const Finish& decision) {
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
                   return std::exchange(last_number_, it.last_number) == 0 && last_number_ != 0 &&
                          last_number_ <= kNumberMax;
                 },
                 [&](const Hold& it) {
                   return it.number <= last_number_ && is_valid_hold(it) &&
                          !conflicts(claims_of(*it.prepare)) && index_hold(row);
                 },
                 [&](const QueuedRequest& it) {
                   return has_holds() && it.ticket <= last_number_ && it.index != 0 && it.request &&
                          machine::validate(*it.request) && !releases_holds(*it.request) && index_queued(row);
                 },
                 [&](const Finish& it) { return decisions_.try_emplace({it.group, it.number}, it).second; },
                 [&](const Fence& it) { return fences_.try_emplace(it.group, it.number).second; },
                 [](const auto&) { return false; }},
      row.record->value);
}

void Ledger::append_rows(std::vector<machine::StoreRow>& rows) const {
  if (reserved_revision_ != 0) rows.push_back(store::row_of({ReservedRevisions{reserved_revision_}}));
  if (last_number_ != 0) rows.push_back(store::row_of({LedgerHead{last_number_}}));
  for (const auto& [number, hold] : holds_) rows.push_back(hold.row);
  for (const auto& [ticket, queued] : queue_) rows.push_back(queued.row);
  for (const auto& [hold, decision] : decisions_) rows.push_back(store::row_of({decision}));
  for (const auto& [group, number] : fences_) rows.push_back(store::row_of({Fence{group, number}}));
}

}  // namespace pawl::commit
