#include "sim/pawl/store/idempotency_records.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/digest.h"
#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/store/branches.h"
#include "sim/pawl/store/failure.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim::model {
namespace {

using machine::Outcome;
__extension__ using Wide = __int128;

/// The partition keys have the shares from 1 to 1023, and the keys of all ports this one.
constexpr std::uint64_t kPortShare = 1024;

/// What each byte is worth as a digit; -1: it is none.
constexpr std::array<int, 256> kDigits = [] {
  std::array<int, 256> digits{};
  digits.fill(-1);
  for (int digit = 0; digit < 16; ++digit) {
    digits[static_cast<unsigned char>("0123456789abcdef"[digit])] = digit;
    digits[static_cast<unsigned char>("0123456789ABCDEF"[digit])] = digit;
  }
  return digits;
}();

/// The name to whose partition key an idempotency key belongs.
std::string_view name_that_counts(const machine::Operation& operation) {
  const auto* all = std::get_if<machine::Transaction>(&operation);
  if (all == nullptr) return machine::sequence_name(operation);
  for (const auto steps : branches_of(*all))
    if (!steps.empty()) return std::visit([](const auto& it) { return std::string_view(it.name); }, steps[0]);
  return {};
}

/// Without what a leader adds.
machine::Operation as_sent(machine::Operation operation) {
  if (auto* renew = std::get_if<machine::LockRenew>(&operation)) renew->is_generous = false;
  return operation;
}

std::size_t name_bytes(const auto& answer) {
  // As many bytes as the result of a plain write takes are free.
  constexpr std::size_t kFreeBytes = 36;
  if constexpr (requires { answer.sequence.name; }) return answer.sequence.name.size();
  if constexpr (requires { answer.lock.owner; })
    return answer.lock.name.size() + answer.lock.owner.size() +
           (answer.lock.session ? answer.lock.session->lock.size() : 0);
  if constexpr (requires { answer.result; })
    return std::max(encoded_size(*answer.result), kFreeBytes) - kFreeBytes;
  return 0;
}

/// By more than an eighth of what is allowed.
bool is_ahead(WallTime time, const Moment& moment) {
  return Wide{time.ns} - moment.wall.ns > moment.retention.key_ahead_max.ns / 8;
}

/// 16 for an answer or for each of its steps, and its names.
std::size_t bytes_of(const machine::Answer& answer) {
  const auto of_one = [](const auto& it) { return 16 + name_bytes(it); };
  const auto* all = std::get_if<machine::Transacted>(&answer);
  if (all == nullptr) return std::visit(of_one, answer);
  std::size_t bytes = 0;
  for (const machine::StepAnswer& step : all->answers) bytes += std::visit(of_one, step);
  return bytes;
}

/// How much room an answer takes, beside numbers handed out, which take 1.
std::uint64_t places_of(const Outcome& answer) {
  if (!answer) return 3;
  if (std::holds_alternative<machine::Reserved>(*answer)) return 1;
  if (const auto* all = std::get_if<machine::Transacted>(&*answer)) {
    std::size_t bytes = 0;
    for (const machine::StepAnswer& step : all->answers)
      bytes += std::visit([](const auto& it) { return name_bytes(it); }, step);
    return 2 + 2 * all->answers.size() + bytes / 100;
  }
  return 3 + std::visit([](const auto& it) { return name_bytes(it); }, *answer) / 100;
}

}  // namespace

std::optional<WallTime> time_inside(std::string_view key) {
  if (key.starts_with(machine::kPortKeyMark)) key.remove_prefix(1);
  // x: a digit; t: a digit of the time; v: a digit from 8 to b.
  constexpr std::string_view kForm = "tttttttt-tttt-7xxx-vxxx-xxxxxxxxxxxx";
  if (key.size() != kForm.size()) return std::nullopt;
  std::int64_t milliseconds = 0;
#pragma GCC unroll 36
  for (std::size_t i = 0; i < kForm.size(); ++i) {
    if (kForm[i] == '-' || kForm[i] == '7') {
      if (key[i] != kForm[i]) return std::nullopt;
      continue;
    }
    const int digit = kDigits[static_cast<unsigned char>(key[i])];
    if (digit < 0 || (kForm[i] == 'v' && (digit < 8 || digit > 11))) return std::nullopt;
    if (kForm[i] == 't') milliseconds = milliseconds * 16 + digit;
  }
  return WallTime{static_cast<std::int64_t>(std::min(Wide{milliseconds} * 1'000'000, Wide{INT64_MAX}))};
}

RecordId record_id_of(std::string key, std::string root, std::uint64_t share) {
  if (key.starts_with(machine::kPortKeyMark)) share = kPortShare;
  return {std::move(key), std::move(root), share};
}

RecordId record_id_of(const machine::Request& request) {
  const std::string_view root = root_of(name_that_counts(request.operation));
  const std::uint64_t share = Hasher{}.add(root).finish().low / (std::uint64_t{1} << 54U);
  return record_id_of(*request.key, std::string(root), std::max<std::uint64_t>(share, 1));
}

bool is_retry_of(const machine::Request& first, const machine::Request& second) {
  const store::Receipt* receipt = store::receipt_of(first.operation);
  if (const store::Receipt* again = store::receipt_of(second.operation);
      receipt != nullptr && again != nullptr)
    return receipt->fingerprint == again->fingerprint;
  // A write may be repeated under the next holder's guard, but a lock ends with its own.
  return as_sent(first.operation) == as_sent(second.operation) &&
         (first.guard == second.guard || !std::holds_alternative<machine::LockAcquire>(first.operation));
}

std::optional<Outcome> recorded_response(const Moment& moment, const machine::Request& request,
                                         Outcome response, std::uint64_t revision) {
  const bool has_receipt = store::receipt_of(request.operation) != nullptr;
  if (!response) {
    const Error& error = response.error();
    if (has_receipt && error.code == ErrorCode::Conflict) return std::nullopt;
    return 16 + error.detail.size() > moment.retention.answer_bytes_max ? failure(error.code) : response;
  }
  auto* all = std::get_if<machine::Transacted>(&*response);
  if (has_receipt) *all = {.answers = {all->answers.front()}};
  if (bytes_of(*response) <= moment.retention.answer_bytes_max &&
      (has_receipt || !store::has_large_value(response)))
    return response;
  const bool took_else = all != nullptr && all->branch == machine::Branch::Else;
  return Outcome(std::unexpect, Error{ErrorCode::AlreadyDone, {}, revision, took_else});
}

void IdempotencyRecords::begin_entry(const Moment& moment, std::size_t requests) {
  const std::size_t count_max = 16 + 2 * requests;
  drop_port_keys(moment, count_max);
  for (std::size_t i = 0; i < count_max; ++i) {
    Share* share = first_to_be_over(moment);
    if (share != nullptr && is_over(share->keys.begin()->second, moment)) {
      drop_oldest_time(*share);
    } else if (!free_.empty() && is_over(free_.front(), moment)) {
      drop_first_free();
    } else {
      return;
    }
  }
}

/// A port's key is kept for a short time, and until its own time is half as long ago.
void IdempotencyRecords::drop_port_keys(const Moment& moment, std::size_t count_max) {
  const auto ports = shares_.find(kPortShare);
  if (ports == shares_.end()) return;
  const Duration kept = std::min(
      moment.retention.time, milliseconds(static_cast<std::int64_t>(tunable::value_of("limit.port-key-ms"))));
  for (; count_max > 0 && !ports->second.keys.empty(); --count_max) {
    const auto& [order, record] = *ports->second.keys.begin();
    if (moment.now - record->second.at <= kept || Wide{moment.clock.ns} - order.first.ns <= kept.ns / 2)
      return;
    drop_oldest_time(ports->second);
  }
}

const IdempotencyRecords::Record* IdempotencyRecords::find(const RecordId& id) const {
  const auto found = records_.find(id);
  return found == records_.end() ? nullptr : &found->second;
}

std::optional<ErrorCode> IdempotencyRecords::refusal(const Moment& moment, const RecordId& id) const {
  const auto time = time_inside(id.key);
  if (time) {
    if (const auto share = shares_.find(id.share); share != shares_.end() && time <= share->second.dropped_to)
      return ErrorCode::KeyExpired;
    if (Wide{time->ns} - moment.wall.ns > moment.retention.key_ahead_max.ns) return ErrorCode::KeyFromFuture;
  }
  // For a key that is not ahead an older one goes, which will still be known to be old.
  const bool has_room =
      time ? !is_ahead(*time, moment) || timed_places() < moment.retention.timed_max || !is_spared(moment)
           : has_room_for_free_form(moment, id.share);
  return has_room && next_order_ != INT64_MAX ? std::nullopt : std::optional(ErrorCode::KeysFull);
}

bool IdempotencyRecords::has_room_for_free_form(const Moment& moment, std::uint64_t share) const {
  const std::uint64_t room = moment.retention.free_form_max;
  if (free_places_ < room) return true;
  std::map<std::uint64_t, std::uint64_t> used{{share, 0}};
  for (const Place& record : free_) used[record->first.share] += record->second.places;
  // Beyond that each share gets what it would have if all had the same, and a 1,024th in any case.
  const bool has_share = is_over(free_.front(), moment) || used.at(share) < room / used.size();
  return (free_places_ < 2 * room && has_share) || used.at(share) < room / 1024;
}

void IdempotencyRecords::add(const Moment& moment, const RecordId& id,
                             std::optional<machine::Request> request, Outcome response) {
  const std::uint64_t places = places_of(response);
  const auto [record, is_new] =
      records_.try_emplace(id, std::move(request), std::move(response), moment.now, places);
  if (!is_new) return;
  if (const auto time = time_inside(id.key)) {
    make_room(moment, places);
    if (is_ahead(*time, moment)) ahead_to_ = std::max(ahead_to_.value_or(*time), *time);
    Share& share = shares_[id.share];
    share.keys.emplace_hint(share.keys.end(), std::pair(*time, machine::request_key(id.root, id.key)),
                            record);
    share.places += places;
  } else {
    if (free_places_ >= moment.retention.free_form_max && is_over(free_.front(), moment)) drop_first_free();
    free_.emplace_back(record);
    free_places_ += places;
  }
  next_order_ += 1;
}

void IdempotencyRecords::drop(Place record, std::uint64_t& places) {
  places -= record->second.places;
  records_.erase(record);
}

std::uint64_t IdempotencyRecords::greediest() const {
  return std::ranges::max_element(shares_, {}, [](const auto& it) { return it.second.places; })->first;
}

std::uint64_t IdempotencyRecords::timed_places() const {
  std::uint64_t all = 0;
  for (const auto& [number, share] : shares_) all += share.places;
  return all;
}

/// Neither the next key to go nor the latest that came ahead of its time is behind by as much as keys may be
/// ahead.
bool IdempotencyRecords::is_spared(const Moment& moment) const {
  const Wide long_ago = Wide{moment.wall.ns} - moment.retention.key_ahead_max.ns;
  return ahead_to_ && ahead_to_->ns >= long_ago &&
         shares_.at(greediest()).keys.begin()->first.first.ns >= long_ago;
}

/// Twice as much as is wanted goes where there is less room than there was.
void IdempotencyRecords::make_room(const Moment& moment, std::uint64_t wanted) {
  const std::uint64_t most = moment.retention.timed_max;
  for (std::uint64_t gone = 0; gone < 2 * wanted;) {
    const std::uint64_t all = timed_places();
    if (all == 0 || all + wanted <= most || (all + wanted <= 2 * most && is_spared(moment))) return;
    Share& share = shares_.at(greediest());
    const std::uint64_t before = share.places;
    drop_oldest_time(share);
    gone += before - share.places;
  }
}

/// The one whose oldest key was answered first, unless that key is from the future.
IdempotencyRecords::Share* IdempotencyRecords::first_to_be_over(const Moment& moment) {
  Share* first = nullptr;
  ClusterTime at;
  for (auto& [number, share] : shares_) {
    if (share.keys.empty() || number == kPortShare) continue;
    const Wide dated = share.keys.begin()->first.first.ns;
    if (dated - moment.clock.ns > moment.retention.key_ahead_max.ns) continue;
    const ClusterTime answered = share.keys.begin()->second->second.at;
    if (first != nullptr && answered >= at) continue;
    first = &share;
    at = answered;
  }
  return first;
}

void IdempotencyRecords::drop_oldest_time(Share& share) {
  const auto oldest = share.keys.extract(share.keys.begin());
  const WallTime time = oldest.key().first;
  share.dropped_to = std::max(share.dropped_to.value_or(time), time);
  drop(oldest.mapped(), share.places);
}

void IdempotencyRecords::drop_first_free() {
  drop(free_.front(), free_places_);
  free_.pop_front();
}

}  // namespace pawl::sim::model
