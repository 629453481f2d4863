#include "sim/pawl/store/key_ages.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/ephemeral.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/world/clock.h"

namespace pawl::sim {

void KeyAges::clock_shows(WallTime wall) {
  clock_lag_ = std::max(clock_lag_, WallTime{kWallBegin.ns + findings_->now().ns} - wall);
}

void KeyAges::asked(ClientRef client, const machine::Request& request) {
  if (!request.key) return;
  const Key key{machine::time_of(machine::request_key("", *request.key)), findings_->now(),
                store::is_ephemeral(request), machine::is_port_key(*request.key)};
  pending_.insert_or_assign(client, keys_.try_emplace(*request.key, key).first->second);
  ++attempts_;
  // A key has a record under each partition key, and a free-form one may get a new record.
  if (!records_.insert(model::record_id_of(request)).second && key.time) return;
  // A long response counts as several records.
  const auto* it = std::get_if<machine::Transaction>(&request.operation);
  const std::uint64_t steps =
      it == nullptr ? 1 : it->steps.size() + steps_of(*it, machine::Branch::Else).size();
  places_ += 2 + 2 * steps + plan_->options.retention.answer_bytes_max / 100;
}

void KeyAges::answered(const node::ClientReply& reply) {
  const auto found = pending_.extract(reply.client);
  if (!found || reply.outcome) return;
  const Key& key = found.mapped();
  const Duration ahead_max = plan_->options.retention.key_ahead_max;
  bool is_right = true;
  switch (reply.outcome.error().code) {
    case ErrorCode::KeyExpired:
      is_right = key.time && (may_have_expired(key) || may_be_full(key));
      PAWL_SOMETIMES("oracle.store-key-expires-by-time", is_right && !may_be_full(key));
      PAWL_SOMETIMES("oracle.late-copy-of-a-port-is-refused", is_right && key.is_from_port);
      break;
    case ErrorCode::KeyFromFuture: is_right = may_be_ahead_by(key, ahead_max); break;
    case ErrorCode::KeysFull:
      is_right = key.time ? may_be_full(key) && may_be_ahead_by(key, Duration{ahead_max.ns / 8})
                          : may_be_full(key) || plan_->disk_quota_bytes != 0;
      // An old cluster runs out of numbers for its records.
      is_right = is_right || attempts_ > INT64_MAX - plan_->beginning.next_order;
      break;
    default: break;
  }
  if (!is_right)
    findings_->violated(
        oracle::kSerializable,
        fmt::format("an idempotency key that was first sent {} ms ago was refused with {}",
                    (findings_->now() - key.first_asked).ns / 1'000'000, to_text(reply.outcome)),
        "idempotency key");
}

bool KeyAges::may_be_full(const Key& key) const {
  const node::Options& options = plan_->options;
  const std::uint64_t timed_max =
      options.group_minimum ? options.group_minimum->timed_keys : options.retention.timed_max;
  const std::uint64_t capacity = key.time ? timed_max : options.retention.free_form_max;
  return places_ >= (key.is_ephemeral ? capacity / 4 : capacity);
}

/// A record that goes takes all keys of its kind with it that are not newer than its own.
bool KeyAges::may_have_expired(const Key& key) const {
  const machine::Retention& retention = plan_->options.retention;
  const Duration kept =
      machine::without_drift(key.is_from_port ? machine::port_key_time(retention) : retention.time);
  return std::ranges::any_of(keys_, [&](const auto& other) {
    return other.second.is_from_port == key.is_from_port && other.second.time >= key.time &&
           other.second.first_asked + kept <= findings_->now();
  });
}

bool KeyAges::may_be_ahead_by(const Key& key, Duration margin) const {
  // A leader extrapolates the other clocks from their latest reports.
  constexpr Duration kUncertainty = milliseconds(500);
  const WallTime slowest = WallTime{kWallBegin.ns + key.first_asked.ns} - clock_lag_ - kUncertainty;
  return key.time && *key.time > slowest + margin;
}

}  // namespace pawl::sim
