// The holds of feature level 2, which cover the claims of footprint.h, and their change to spans. Parts of
// Ledger and Participant that only matter while Ledger::is_isolated() is false, or for a hold from that time.

#include <algorithm>
#include <utility>
#include <variant>

#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/participant.h"
#include "core/machine/commit/request_traits.h"
#include "core/machine/legacy/former_rules.h"
#include "core/machine/store/key_table.h"

namespace pawl::commit {
namespace {

/// What deleting one key on expiry needs.
Claim claim_for_expiry(std::string_view space, std::string_view key) {
  if (space == store::kSequenceExpiries || space == store::kStreamSpace)
    return {.root = std::string(machine::root_of(key)), .writes = true};
  if (store::is_ranged(space)) return {.root = std::string(space), .key = std::string(key), .writes = true};
  if (!space.empty()) return {.root = std::string(space), .writes = true};
  return {.root = std::string(machine::root_of(key)), .key = std::string(key), .writes = true};
}

bool names_pending_timestamp(const machine::Transaction& part) {
  const auto names_it = [](const auto& request) {
    if constexpr (requires { request.if_revision; }) return request.if_revision == store::kPendingTimestamp;
    return false;
  };
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(part, branch))
      if (const auto* it = std::get_if<machine::StoreOperation>(&step);
          it != nullptr && std::visit(names_it, it->step->value))
        return true;
  return false;
}

}  // namespace

FeatureLevel Ledger::enter(const machine::ApplyContext& context) {
  const bool isolates = !context.former().holds_claims;
  // Without a row, a restarted replica would not remember the level.
  if (head_.last_number == 0) head_.is_isolated = isolates;
  if (isolates && !head_.is_isolated) {
    set_head({head_.last_number, true, !queue_.empty()});
    held_ = written_ = queued_writes_ = queued_reads_ = {};
    queued_releases_.clear();
    queued_bytes_ = queued_spans_ = 0;
    for (const auto& [number, hold] : std::exchange(holds_, {})) index_hold(hold.row);
    for (const auto& [ticket, queued] : std::exchange(queue_, {})) index_queued(queued.row);
  }
  // A new leader may not have known yet that the level had risen.
  return is_isolated() && !isolates ? machine::legacy::kIsolationLevel : context.rules.level;
}

Spans Ledger::claimed_by_expiry(std::string_view space, std::string_view key) {
  return spans_of_claims({claim_for_expiry(space, key)});
}

Spans Ledger::claimed_while_waiting(Spans spans) {
  for (Span& span : spans)
    if (span.kind == Span::Kind::Key) span = {.scope = std::move(span.scope)};
  return spans;
}

/// The owner of a pin goes before the requests that waited for the pin.
bool Participant::release_own_pins(const machine::Request& request) {
  const std::uint64_t owner = pin_owner_of(request);
  return owner != 0 && release_all_of({.owner = owner});
}

void Participant::hold_pin(const Pin& pin) {
  Hold hold = new_hold({.owner = pin.owner, .claims = pin.claims, .part = machine::Transaction{}});
  hold.expires_ns = (context_.now + milliseconds(pin.duration_ms)).ns;
  ledger_.add(std::move(hold));
}

/// Level 2 could leave a hold whose every Finish failed. It ends now, even if its writes are lost.
void Participant::report_if_stuck(const Hold& hold, bool is_applied) {
  if (!is_applied || names_pending_timestamp(*hold.prepare->part))
    machine_.freed_holds_.push_back({hold.number, is_applied, describe_keys(*hold.prepare)});
}

}  // namespace pawl::commit
