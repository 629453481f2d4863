#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <vector>

#include "checker/transactions/verify.h"

namespace pawl::checker {
namespace {

// What a key holds: a value, or the elements that were appended to it.
struct Held {
  bool is_list = false;
  std::uint32_t value = 0;
  std::vector<std::uint32_t> elements = {};
};

void become_list(const TransactionLog& log, Held& held) {
  if (held.is_list) return;
  held.is_list = true;
  held.elements.clear();
  const Value value = log.values.value(held.value);
  LogValues numbers = value.list() ? log.values : LogValues{};
  for (std::size_t i = 0; value.list() && i < value.list()->size(); ++i)
    held.elements.push_back(numbers.number((*value.list())[i]));
}

bool is_what_is_held(const TransactionLog& log, const Step& step, const Held& held) {
  if (step.kind == StepKind::ReadList) {
    if (held.is_list) return std::ranges::equal(log.list(step), held.elements);
    const Value value = log.values.value(held.value);
    return step.count == 0 && (value.is_nil() || (value.list() && value.list()->size() == 0));
  }
  if (!held.is_list) return step.value == held.value;
  const Value value = log.values.value(step.value);
  if (!value.list() || value.list()->size() != held.elements.size()) return false;
  for (std::size_t i = 0; i < held.elements.size(); ++i) {
    if ((*value.list())[i] != log.values.value(held.elements[i])) return false;
  }
  return true;
}

enum class Reads : std::uint8_t { Checked, Done };

bool run(const TransactionLog& log, TxnId txn, std::vector<Held>& state, Reads reads) {
  for (const Step& step : log.steps_of(txn)) {
    Held& held = state[step.key];
    switch (step.kind) {
      case StepKind::ReadAny: break;
      case StepKind::Read:
      case StepKind::ReadList:
        if (reads == Reads::Checked && !is_what_is_held(log, step, held)) return false;
        break;
      case StepKind::Write:
        held.is_list = false;
        held.value = step.value;
        break;
      case StepKind::Append:
        become_list(log, held);
        held.elements.push_back(step.value);
        break;
    }
  }
  return true;
}

// Begins and ends of transactions that read from snapshots.
class SnapshotReplay {
 public:
  SnapshotReplay(const TransactionLog& log, Level level)
      : log_(log),
        keeps_time_(implies(level, Level::StrongSnapshotIsolation)),
        keeps_processes_(implies(level, Level::SessionSnapshotIsolation)),
        state_(log.keys.count()),
        written_at_(log.keys.count(), 0),
        begun_at_(log.all.size(), 0),
        has_ended_(log.all.size(), false) {
    for (std::uint32_t key = 0; key < state_.size(); ++key) state_[key].value = log.initial_of(key);
  }

  bool begin(TxnId txn) {
    if (txn >= log_.all.size() || begun_at_[txn] > 0 || log_.all[txn].outcome == Outcome::Fail) return false;
    begun_at_[txn] = ++time_;
    const Transaction& each = log_.all[txn];
    latest_call_ = std::max(latest_call_, each.call);
    EventNumber& latest = latest_of_process_[each.process];
    latest = std::max(latest, each.call);
    std::vector<std::pair<std::uint32_t, Held>> before;
    for (const Step& step : log_.steps_of(txn)) before.emplace_back(step.key, state_[step.key]);
    const bool is_right = run(log_, txn, state_, Reads::Checked);
    for (auto& [key, held] : before) state_[key] = std::move(held);
    return is_right;
  }

  bool end(TxnId txn) {
    if (txn >= log_.all.size() || begun_at_[txn] == 0 || has_ended_[txn]) return false;
    has_ended_[txn] = true;
    const Transaction& each = log_.all[txn];
    if (keeps_time_ && each.ret < latest_call_) return false;
    if (keeps_processes_ && each.ret < latest_of_process_[each.process]) return false;
    ++time_;
    for (const Step& step : log_.steps_of(txn)) {
      if (step.kind != StepKind::Write && step.kind != StepKind::Append) continue;
      const bool is_own = written_at_[step.key] == time_;
      if (!is_own && written_at_[step.key] > begun_at_[txn]) return false;
      written_at_[step.key] = time_;
    }
    return run(log_, txn, state_, Reads::Done);
  }

  bool has_all() const {
    for (TxnId txn = 0; txn < log_.all.size(); ++txn) {
      if (!has_ended_[txn] && (begun_at_[txn] > 0 || log_.all[txn].outcome == Outcome::Ok)) return false;
    }
    return true;
  }

 private:
  const TransactionLog& log_;
  bool keeps_time_;
  bool keeps_processes_;
  std::vector<Held> state_;
  std::vector<std::uint64_t> written_at_;
  std::vector<std::uint64_t> begun_at_;
  std::vector<bool> has_ended_;
  std::unordered_map<std::int64_t, EventNumber> latest_of_process_;
  EventNumber latest_call_ = 0;
  std::uint64_t time_ = 0;
};

}  // namespace

std::expected<void, std::string> verify_snapshots(const TransactionLog& log, std::span<const Moment> order,
                                                  Level level) {
  SnapshotReplay replay(log, level);
  for (const Moment& moment : order) {
    if (moment.is_begin ? replay.begin(moment.txn) : replay.end(moment.txn)) continue;
    return std::unexpected(fmt::format("transaction {} cannot {} at its position", moment.txn,
                                       moment.is_begin ? "make its reads" : "take effect"));
  }
  if (!replay.has_all()) return std::unexpected("a transaction is missing");
  return {};
}

std::expected<void, std::string> verify_order(const TransactionLog& log, std::span<const TxnId> order,
                                              Level level) {
  const bool keeps_time = implies(level, Level::StrictSerializable);
  const bool keeps_processes = implies(level, Level::SessionSerializable);
  std::vector<bool> is_placed(log.all.size(), false);
  std::vector<Held> state(log.keys.count());
  for (std::uint32_t key = 0; key < state.size(); ++key) state[key].value = log.initial_of(key);
  std::unordered_map<std::int64_t, EventNumber> latest_of_process;
  EventNumber latest_call = 0;
  for (const TxnId txn : order) {
    if (txn >= log.all.size() || is_placed[txn] || log.all[txn].outcome == Outcome::Fail)
      return std::unexpected(fmt::format("transaction {} does not belong there", txn));
    is_placed[txn] = true;
    const Transaction& each = log.all[txn];
    EventNumber& latest = latest_of_process[each.process];
    if (keeps_time && each.ret < latest_call)
      return std::unexpected(
          fmt::format("transaction {} is ordered after one that started after it completed", txn));
    if (keeps_processes && each.ret < latest)
      return std::unexpected(fmt::format("transaction {} is ordered after a later one of its process", txn));
    latest_call = std::max(latest_call, each.call);
    latest = std::max(latest, each.call);
    if (!run(log, txn, state, Reads::Checked))
      return std::unexpected(fmt::format("transaction {} would read a different value at its position", txn));
  }
  for (TxnId txn = 0; txn < log.all.size(); ++txn) {
    if (!is_placed[txn] && log.all[txn].outcome == Outcome::Ok)
      return std::unexpected(fmt::format("transaction {} committed but is not in the order", txn));
  }
  return {};
}

}  // namespace pawl::checker
