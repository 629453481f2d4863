#include "checker/workloads/log_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace pawl::checker {
namespace {

class LogClients {
 public:
  LogClients(const WorkloadQuestion& question, LogPartitions& partitions)
      : question_(question), partitions_(partitions) {
    for (const auto& [operation, log] : question.history.rebalances) {
      if (!log.items()) continue;
      for (const Value& rebalance : *log.items()) note_rebalance(operation, rebalance);
    }
  }

  LogClientFindings follow() && {
    auto send = partitions_.sends().begin();
    for (const std::uint32_t index : question_.members) {
      const Operation& op = question_[index];
      Client& client = clients_[op.process];
      // A consumer group may move partitions between subscribers at any time.
      if (op.f == f::Subscribe) found_.poll_skip.weight = found_.nonmonotonic_poll.weight = Weight::Told;
      const bool reassigns = op.f == f::Assign || op.f == f::Subscribe || op.f == f::Crash;
      if (reassigns && op.outcome != Outcome::Fail) keep_only(client, numbers_of(op.argument));
      if (const Value::List* steps = partitions_.steps(index)) follow_polls(client, index, *steps);
      for (; send != partitions_.sends().end() && send->operation == index; ++send)
        follow_send(client, *send);
    }
    return std::move(found_);
  }

 private:
  struct Cursor {
    std::int64_t offset = 0;
    std::uint32_t operation = 0;
  };
  using Cursors = std::map<std::uint32_t, Cursor>;  ///< by partition
  struct Client {
    Cursors polled;
    Cursors sent;
  };

  std::set<std::uint32_t> numbers_of(const Value& keys) {
    std::set<std::uint32_t> numbers;
    if (!keys.items()) return numbers;
    for (const Value& key : *keys.items()) numbers.insert(partitions_.number_of_key(key));
    return numbers;
  }

  void note_rebalance(std::uint32_t operation, const Value& rebalance) {
    if (!rebalance.map()) return;
    for (const auto& [field, keys] : *rebalance.map()) {
      if (name_in(field) != "keys") continue;
      for (const std::uint32_t partition : numbers_of(keys)) rebalanced_.emplace(operation, partition);
    }
  }

  // A client keeps its position in the partitions that stay assigned to it.
  static void keep_only(Client& client, const std::set<std::uint32_t>& assigned) {
    const auto is_dropped = [&](const auto& cursor) { return !assigned.contains(cursor.first); };
    std::erase_if(client.polled, is_dropped);
    std::erase_if(client.sent, is_dropped);
  }

  void follow_send(Client& client, const LogSend& send) {
    if (!send.offset) return;
    const Cursor to{.offset = *send.offset, .operation = send.operation};
    const auto [last, is_first] = client.sent.try_emplace(send.partition, to);
    const Cursor from = std::exchange(last->second, to);
    if (is_first || to.offset > from.offset) return;
    found_.nonmonotonic_send.note(Value::of(to.offset), {from.operation, to.operation},
                                  [&] { return describe_move("wrote", send.partition, from, to); });
  }

  void follow_polls(Client& client, std::uint32_t operation, const Value::List& steps) {
    Cursors within;
    for (const Value& step : steps) {
      const Value::Map* const polled = polled_in(step);
      if (!polled) continue;
      for (const auto& [key, records] : *polled) {
        if (!records.list()) continue;
        const std::uint32_t partition = partitions_.number_of_key(key);
        for (const Value& record : *records.list()) {
          const Cursor to{.offset = *record.pair()->front().integer(), .operation = operation};
          check_poll(within.contains(partition) ? within : client.polled, partition, to);
          within[partition] = to;
        }
      }
    }
    // An aborted transaction rewinds the consumer.
    if (question_[operation].outcome != Outcome::Ok) return;
    for (const auto& [partition, cursor] : within) client.polled[partition] = cursor;
  }

  void check_poll(const Cursors& before, std::uint32_t partition, Cursor to) {
    const auto last = before.find(partition);
    if (last == before.end()) return;
    const Cursor from = last->second;
    const bool is_internal = from.operation == to.operation;
    if (is_internal && rebalanced_.contains({to.operation, partition})) return;
    if (to.offset <= from.offset) {
      Tally& tally = is_internal ? found_.int_nonmonotonic_poll : found_.nonmonotonic_poll;
      tally.note(Value::of(to.offset), {from.operation, to.operation},
                 [&] { return describe_move("polled", partition, from, to); });
      return;
    }
    if (to.offset == from.offset + 1) return;
    // The record at `to` exists, so there is a next one.
    const Record& next =
        *std::ranges::upper_bound(partitions_.all()[partition].records, from.offset, {}, &Record::offset);
    if (next.offset == to.offset) return;
    Tally& tally = is_internal ? found_.int_poll_skip : found_.poll_skip;
    tally.note(Value::of(next.offset), {from.operation, to.operation, next.operation}, [&] {
      return fmt::format("{}, skipping offset {}", describe_move("polled", partition, from, to), next.offset);
    });
  }

  std::string describe_move(std::string_view verb, std::uint32_t partition, Cursor from, Cursor to) const {
    return fmt::format("a client {} offset {} of partition {} after offset {}", verb, to.offset,
                       to_edn(partitions_.all()[partition].key), from.offset);
  }

  const WorkloadQuestion& question_;
  LogPartitions& partitions_;
  std::map<std::int64_t, Client> clients_;                        ///< by process
  std::set<std::pair<std::uint32_t, std::uint32_t>> rebalanced_;  ///< operation and partition
  LogClientFindings found_;
};

}  // namespace

LogClientFindings follow_log_clients(const WorkloadQuestion& question, LogPartitions& partitions) {
  return LogClients(question, partitions).follow();
}

}  // namespace pawl::checker
