#include "checker/workloads/partitions.h"

#include <algorithm>
#include <tuple>
#include <unordered_set>

#include "checker/workloads/steps.h"

namespace pawl::checker {

const Value::Map* polled_in(const Value& step) {
  const bool has_records = word_of(step) == "poll" && step.list()->size() > 1;
  return has_records ? step.list()->back().map() : nullptr;
}

bool is_log_step(const Value& step) {
  const std::string_view word = word_of(step);
  if (word == "send") return step.list()->size() == 3;
  if (word != "poll" || step.list()->size() == 1) return word == "poll";
  const auto is_record = [](const Value& value) { return value.pair() && value.pair()->front().integer(); };
  const Value::Map* const polled = step.list()->back().map();
  return polled && std::ranges::all_of(*polled, [&](const auto& of_key) {
           return of_key.second.is_nil() ||
                  (of_key.second.list() && std::ranges::all_of(*of_key.second.list(), is_record));
         });
}

std::vector<SentValue> SentValues::dense() const {
  std::vector<SentValue> all;
  for (const auto& [number, value] : values_) {
    if (number >= all.size()) all.resize(std::size_t{number} + 1);
    all[number] = value;
  }
  return all;
}

LogPartitions::LogPartitions(const WorkloadQuestion& question) : LogPartitions(question, SparseOnly{}) {
  for (LogPartition& partition : partitions_) partition.values = partition.sent.dense();
}

LogPartitions::LogPartitions(const WorkloadQuestion& question, SparseOnly) : question_(question) {
  for (const auto& [operation, value] : question.history.partial_results) {
    if (std::ranges::all_of(*value.list(), is_log_step)) partial_steps_.emplace(operation, value.list());
  }
  for (const std::uint32_t index : question.members) {
    const Value::List* const all = steps(index);
    if (!all) continue;
    for (const Value& step : *all) {
      if (word_of(step) == "send") note_send(index, step);
      if (const Value::Map* polled = polled_in(step)) note_poll(index, *polled);
    }
  }
  record_committed_sends();
  for (LogPartition& partition : partitions_) {
    std::ranges::sort(partition.records, {}, [](const Record& record) {
      return std::tuple(record.offset, record.is_polled, record.operation);
    });
    for (const Record& record : partition.records) {
      SentValue& value = partition.sent[record.value];
      if (!value.offset) value.offset = record.offset;
    }
  }
  for (LogSend& send : sends_) {
    LogPartition& partition = partitions_[send.partition];
    if (!send.offset) send.offset = partition.sent[send.value].offset;
    if (!send.offset) partition.loose_sends.push_back(question[send.operation].call);
  }
}

const Value::List* LogPartitions::steps(std::uint32_t operation) const {
  const Operation& op = question_[operation];
  if (op.f != f::Send && op.f != f::Poll && op.f != f::Txn) return nullptr;
  const auto partial = partial_steps_.find(operation);
  return partial == partial_steps_.end() ? steps_of(op) : partial->second;
}

// The offset that a send reports counts only if its operation is known to have committed.
void LogPartitions::record_committed_sends() {
  std::unordered_set<std::uint32_t> observed;
  for (const LogSend& send : sends_) {
    const bool was_delivered = partitions_[send.partition].sent[send.value].was_delivered;
    if (!send.is_committed && was_delivered) observed.insert(send.operation);
  }
  for (LogSend& send : sends_) {
    if (observed.contains(send.operation)) send.is_committed = true;
    if (!send.is_committed) send.offset.reset();
    if (!send.offset) continue;
    partitions_[send.partition].records.push_back(
        {.offset = *send.offset, .value = send.value, .operation = send.operation, .is_polled = false});
  }
}

LogPartition& LogPartitions::partition_of(const Value& key) {
  Value plain = plain_key(key);
  const auto [at, is_new] =
      numbers_of_keys_.try_emplace(plain, static_cast<std::uint32_t>(partitions_.size()));
  if (is_new) partitions_.push_back({.key = std::move(plain)});
  return partitions_[at->second];
}

std::uint32_t LogPartitions::number_of(const Value& value) {
  const std::uint32_t number = value_numbers_.of(value);
  if (number == values_.size()) values_.push_back(&value);
  return number;
}

// [:send k v], and [:send k [offset v]] once it is known.
void LogPartitions::note_send(std::uint32_t operation, const Value& step) {
  const Operation& op = question_[operation];
  const bool is_ok = op.outcome == Outcome::Ok;
  LogPartition& partition = partition_of((*step.list())[1]);
  const Value& sent = step.list()->back();
  const Value::List* const told = is_ok || partial_steps_.contains(operation) ? sent.pair() : nullptr;
  const std::uint32_t number = number_of(told ? told->back() : sent);
  SentValue& value = partition.sent[number];
  if (op.outcome == Outcome::Fail) {
    value.has_failed = true;
    return;
  }
  if (!value.was_sent()) value.first_send = operation;
  sends_.push_back({.operation = operation,
                    .partition = static_cast<std::uint32_t>(&partition - partitions_.data()),
                    .value = number,
                    .is_committed = is_ok});
  if (told && told->front().integer()) sends_.back().offset = *told->front().integer();
}

void LogPartitions::note_poll(std::uint32_t operation, const Value::Map& polled) {
  for (const auto& [key, records] : polled) {
    LogPartition& partition = partition_of(key);
    if (!records.list()) continue;
    for (const Value& record : *records.list()) {
      const std::uint32_t number = number_of(record.pair()->back());
      if (question_[operation].outcome == Outcome::Ok) partition.sent[number].was_delivered = true;
      partition.records.push_back({.offset = *record.pair()->front().integer(),
                                   .value = number,
                                   .operation = operation,
                                   .is_polled = true});
    }
  }
}

}  // namespace pawl::checker
