#include "real/offline/format1/replay.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include <variant>

#include "core/machine/requests/asked.h"
#include "core/machine/state_machine.h"
#include "core/node/command.h"

namespace pawl::real::format1 {
namespace {

constexpr Duration kRetention = seconds(86'400);
constexpr std::size_t kRecordsMax = 1'000'000;
constexpr Duration kKeyAheadMax = seconds(60);

/// Sequences behave as in the first edition (core/machine/legacy). Idempotency records do not: format 1 keeps
/// keys of both kinds in one queue, in order of arrival, and that decides which requests in its log took
/// effect.
class Replayer {
 public:
  [[nodiscard]] bool restore(machine::Row row) {
    if (const auto* head = std::get_if<machine::MachineHead>(&row)) {
      next_order_ = head->next_order;
      expired_to_ = head->keys_expired_to;
    }
    auto* record = std::get_if<machine::RememberedRequest>(&row);
    if (record == nullptr) return sequences_.restore(row);
    if (record->order >= next_order_ || !keys_.insert(record->key).second) return false;
    records_.push_back(std::move(*record));
    return true;
  }

  void apply(LogIndex index, const Command& command) {
    for (std::size_t left = 16 + 2 * command.requests.size(); left > 0 && is_oldest_due(command.now); --left)
      forget_oldest();
    const machine::ApplyContext context = context_of(index, command);
    for (const machine::Request& request : command.requests) {
      if (!request.key) {
        static_cast<void>(perform(context, request));
        continue;
      }
      const machine::Asked asked = machine::asked_by(request, context.former());
      if (!admits(context, asked.key)) continue;
      if (records_.size() >= kRecordsMax) forget_oldest();
      keys_.insert(asked.key);
      records_.push_back(
          {next_order_++, asked.key, asked.fingerprint, context.now, perform(context, request)});
    }
  }

  std::vector<machine::Row> rows() const {
    std::vector<machine::Row> all = sequences_.rows();
    for (machine::Row& row : all) {
      if (auto* head = std::get_if<machine::MachineHead>(&row)) {
        head->next_order = next_order_;
        head->keys_expired_to = expired_to_;
        head->remembered = records_.size();
      }
    }
    all.insert(all.end(), records_.begin(), records_.end());
    return all;
  }

 private:
  machine::Outcome perform(const machine::ApplyContext& context, machine::Request request) {
    request.key.reset();
    std::vector<machine::Outcome> outcomes;
    sequences_.apply(context, {request}, outcomes);
    return std::move(outcomes.front());
  }

  bool admits(const machine::ApplyContext& context, const machine::RequestKey& key) const {
    if (keys_.contains(key)) return false;
    const auto time = machine::time_of(key);
    if (time && (*time <= expired_to_ || time->ns - kKeyAheadMax.ns > context.wall.ns)) return false;
    return records_.size() < kRecordsMax || is_oldest_due(context.now) ||
           machine::time_of(records_.front().key).has_value();
  }

  bool is_oldest_due(ClusterTime now) const {
    return !records_.empty() && now - records_.front().at > kRetention;
  }

  void forget_oldest() {
    const machine::RequestKey& key = records_.front().key;
    expired_to_ = std::max(expired_to_, machine::time_of(key).value_or(expired_to_));
    keys_.erase(key);
    records_.pop_front();
  }

  machine::StateMachine sequences_;
  std::deque<machine::RememberedRequest> records_;
  std::set<machine::RequestKey> keys_;
  std::uint64_t next_order_ = 1;
  WallTime expired_to_{INT64_MIN};
};

}  // namespace

std::expected<Store::State, std::string> final_state(Database database) {
  Replayer replayer;
  for (machine::Row& row : std::exchange(database.rows, {}))
    if (!replayer.restore(std::move(row))) return std::unexpected("the checkpoint is inconsistent");
  ClusterTime time = database.applied.time;
  for (const raft::Entry& entry : database.log) {
    if (entry.index <= database.applied.index || entry.command == nullptr) continue;
    time = entry.command->now;
    replayer.apply(entry.index, *entry.command);
  }
  return Store::State{.last = database.last, .time = time, .rows = replayer.rows()};
}

}  // namespace pawl::real::format1
