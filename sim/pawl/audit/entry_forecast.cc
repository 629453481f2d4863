#include "sim/pawl/audit/entry_forecast.h"

#include <fmt/format.h>

#include <vector>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/idempotency_records.h"
#include "sim/pawl/store/key_history.h"

namespace pawl::sim {
namespace {

constexpr machine::Quota kFullQuota{.sequence_bytes = 0, .lock_bytes = 0};

/// Of the spaces that the store scripts share.
std::uint64_t shared_key_bytes(const machine::StateMachine& state) {
  std::uint64_t bytes = state.keys().space(model::kRangedSpace).key_bytes();
  for (const char* space : {"", "a", "b"}) bytes += state.keys().space(space).key_bytes();
  return bytes;
}

}  // namespace

EntryForecast::EntryForecast(const machine::StateMachine& state, const Command* command)
    : state_(state), command_(command), calendar_(state.calendar()) {
  if (command == nullptr || command->requests.size() != 1 || state.ledger().has_holds() ||
      !state.ledger().queue().empty())
    return;
  machine::Request request = std::move(command->requests.unpack().front());
  if (std::holds_alternative<machine::CommitOperation>(request.operation)) return;
  // The entry may drop the record of a free-form key, and then run the request that the record has admitted.
  if (request.key && !model::time_inside(*request.key) && state.answered().remembers(request) &&
      command->now - *state.answered().oldest_free_form() > command->retention.time)
    return;
  fits_full_quota_ = state.has_room_for_keys(request, kFullQuota);
  key_bytes_ = shared_key_bytes(state);
  // An expiry may delete it first.
  if (const auto* it = std::get_if<machine::SequenceDelete>(&request.operation);
      it != nullptr && !state.has_timers())
    if (const machine::Outcome found = state.query(machine::SequenceGet{it->name}))
      sequence_ = std::get<machine::Found>(*found).sequence;
  request_ = std::move(request);
  if (const store::Version* version = target()) key_ = version->copy();
}

void EntryForecast::check(LogIndex index, Findings& findings) const {
  if (command_ == nullptr) return;
  const auto report = [&](std::string_view oracle, const std::string& fault) {
    if (fault.empty()) return;
    const std::string request = request_ ? " with " + to_text(node::Ask(*request_)) : "";
    findings.violated(oracle, fmt::format("entry {}{}: {}", index.value, request, fault), fault);
  };
  report(oracle::kBounds, check_quota());
  report(oracle::kReports, check_deleted_sequence());
  report(oracle::kRestore, check_last_write(index));
}

/// Null also where replaced versions count against the quota.
const store::Version* EntryForecast::target() const {
  if (!request_) return nullptr;
  if (const auto* reserve = std::get_if<machine::SequenceReserve>(&request_->operation))
    return state_.keys().find("", reserve->name);
  const auto* operation = std::get_if<machine::StoreOperation>(&request_->operation);
  if (operation == nullptr) return nullptr;
  const store::Selection keys = store::selection_of(*operation->step);
  if (keys.key.empty() || state_.keys().space(keys.space).head().manual) return nullptr;
  return state_.keys().find(keys.space, keys.key);
}

std::string EntryForecast::check_quota() const {
  if (!request_) return {};
  if (fits_full_quota_ && shared_key_bytes(state_) > key_bytes_)
    return "a full quota would admit it, but it has added data";
  const store::Version* after = target();
  const bool is_plain_overwrite = key_ && after != nullptr && after->count == key_->count + 1 &&
                                  after->size() <= key_->size() &&
                                  (!after->has_lifetime() || key_->has_lifetime());
  if (is_plain_overwrite && !fits_full_quota_)
    return "a full quota would refuse it, but it has added nothing";
  if (request_->key && state_.answered().remembers(*request_) &&
      !(state_.has_room_for(*request_, kFullQuota) && state_.has_room_for_keys(*request_, kFullQuota)))
    return "a full quota would keep a retry from its stored response";
  return {};
}

std::string EntryForecast::check_deleted_sequence() const {
  if (!sequence_) return {};
  const auto& reported = state_.deleted_sequences();
  const bool is_right = state_.query(machine::SequenceGet{sequence_->name})
                            ? reported.empty()
                            : reported.size() == 1 && reported.front().sequence.name == sequence_->name &&
                                  reported.front().sequence.current == sequence_->current;
  return is_right ? "" : "the report of deleted sequences is wrong";
}

/// The calendar never goes back, so it can be far ahead of the clocks that a restore compares with its own.
std::string EntryForecast::check_last_write(LogIndex index) const {
  constexpr Duration kTolerance = seconds(30);
  if (command_->wall == calendar_ || command_->wall <= WallTime{}) return {};
  const bool lags = state_.calendar() - command_->wall > kTolerance;
  const WallTime written = state_.head().last_written();
  if (written != (lags ? command_->wall : state_.calendar())) return "the time of the last write is wrong";
  if (!lags || index.value % 8 != 0) return {};
  PAWL_SOMETIMES("oracle.offline-entry-follows-lagging-clocks");
  machine::StateMachine copy = state_;
  machine::ApplyContext offline = context_of(index.next(), *command_);
  offline.wall = state_.calendar();
  offline.outage = {};
  std::vector<machine::Outcome> none;
  copy.apply(offline, {}, none);
  return copy.head().last_written() == written ? ""
                                               : "an offline tool would change the time of the last write";
}

}  // namespace pawl::sim
