// Logs in partitions, written by `send` and read by `poll`: every record has one offset, what was
// acknowledged is polled by the end, and each client goes on where it was. In the
// stricter `gapless-log` offsets also leave out no number, and grow in real time.

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "checker/workloads/log_clients.h"
#include "checker/workloads/log_cycle.h"
#include "checker/workloads/partitions.h"
#include "checker/workloads/steps.h"

namespace pawl::checker {
namespace {

enum class Offsets : std::uint8_t { MayHaveGaps, HaveNone };

template <Offsets offsets>
class Kafka {
 public:
  explicit Kafka(const WorkloadQuestion& question)
      : question_(question), partitions_(question, LogPartitions::SparseOnly{}) {}

  WorkloadAnswer judge() {
    for (const LogPartition& partition : partitions_.all()) {
      look_at_offsets(partition);
      look_at_values(partition);
      if (offsets == Offsets::HaveNone) {
        look_for_gaps(partition);
        look_at_times(partition);
      }
    }
    look_for_unseen();
    const LogClientFindings clients = follow_log_clients(question_, partitions_);
    WorkloadAnswer answer{.tallies = {lost_, inconsistent_, duplicate_, aborted_, unexpected_, precommitted_,
                                      find_log_cycle(question_, partitions_), clients.poll_skip,
                                      clients.nonmonotonic_poll, clients.int_poll_skip,
                                      clients.int_nonmonotonic_poll, clients.nonmonotonic_send, gaps_, late_,
                                      unseen_, polled_}};
    if (polled_.count == 0) answer.open = "nothing was polled";
    return answer;
  }

 private:
  std::string at(const LogPartition& partition, std::int64_t offset) const {
    return fmt::format("offset {} of partition {}", offset, to_edn(partition.key));
  }
  std::string text(const Record& record) const { return to_edn(partitions_.value(record.value)); }
  bool is_delivery(const Record& record) const {
    return record.is_polled && question_[record.operation].outcome == Outcome::Ok;
  }

  void look_at_offsets(const LogPartition& partition) {
    for (std::size_t i = 1; i < partition.records.size(); ++i) {
      const Record& one = partition.records[i - 1];
      const Record& other = partition.records[i];
      if (one.offset != other.offset || one.value == other.value) continue;
      inconsistent_.note(Value::of(one.offset), {one.operation, other.operation}, [&] {
        return fmt::format("{} holds {} and {}", at(partition, one.offset), text(one), text(other));
      });
    }
  }

  void look_at_values(const LogPartition& partition) {
    std::unordered_map<std::uint32_t, const Record*> record_of;
    for (const Record& record : partition.records) {
      const Value& value = partitions_.value(record.value);
      const SentValue& sent = partition.sent[record.value];
      if (is_delivery(record)) ++polled_.count;
      if (is_delivery(record) && !sent.was_sent()) {
        (sent.has_failed ? aborted_ : unexpected_).note(value, {record.operation}, [&] {
          return fmt::format("{} was polled, but {}", to_edn(value),
                             sent.has_failed ? "its send failed" : "it was never sent");
        });
      } else if (record.is_polled && sent.first_send == record.operation) {
        precommitted_.note(value, {record.operation}, [&] {
          return fmt::format("a transaction polled its own send of {} before it committed", to_edn(value));
        });
      } else if (is_delivery(record) && question_[sent.first_send].call > question_[record.operation].ret) {
        unexpected_.note(value, {record.operation, sent.first_send},
                         [&] { return fmt::format("{} was polled before it was sent", to_edn(value)); });
      }
      const Record*& first = record_of[record.value];
      if (!first) first = &record;
      if (first->offset == record.offset) continue;
      duplicate_.note(value, {first->operation, record.operation}, [&] {
        return fmt::format("{} appears at offsets {} and {} of partition {}", to_edn(value), first->offset,
                           record.offset, to_edn(partition.key));
      });
    }
  }

  // A committed value that no poll delivered is lost if polls reached its offset, and otherwise unseen.
  void look_for_unseen() {
    std::vector<const Record*> last_delivery;  // by partition
    for (const LogPartition& partition : partitions_.all()) {
      const Record*& last = last_delivery.emplace_back();
      for (const Record& record : partition.records) {
        if (is_delivery(record)) last = &record;
      }
    }
    for (const LogSend& send : partitions_.sends()) {
      const LogPartition& partition = partitions_.all()[send.partition];
      if (!send.is_committed || partition.sent[send.value].was_delivered) continue;
      const Value& value = partitions_.value(send.value);
      const Record* const last = last_delivery[send.partition];
      if (last && send.offset && *send.offset <= last->offset) {
        lost_.note(value, {send.operation, last->operation}, [&] {
          return fmt::format(
              "{} is lost: it was written at {} and never polled, although polls reached offset {}",
              to_edn(value), at(partition, *send.offset), last->offset);
        });
      } else if (question_[send.operation].outcome == Outcome::Ok) {
        unseen_.note(value, {send.operation}, [&] {
          return fmt::format(
              "{} was acknowledged in partition {} and never polled: either it is lost, or the test did not "
              "finish by polling every partition to its end",
              to_edn(value), to_edn(partition.key));
        });
      }
    }
  }

  // Numbers that no record has can be those of sends that nobody knows the offset of. They must have begun
  // before anything behind the gap was known, and each fills one.
  void look_for_gaps(const LogPartition& partition) {
    const std::vector<Record>& records = partition.records;
    std::vector<std::uint32_t> ended_first(records.size());  // of this record and those behind it
    for (std::size_t i = records.size(); i-- > 0;) {
      ended_first[i] = records[i].operation;
      if (i + 1 == records.size()) continue;
      const std::uint32_t behind = ended_first[i + 1];
      if (question_[behind].ret < question_[ended_first[i]].ret) ended_first[i] = behind;
    }
    std::int64_t filled = 0;
    for (std::size_t i = 1; i < records.size(); ++i) {
      const std::int64_t missing = records[i].offset - records[i - 1].offset - 1;
      if (missing <= 0) continue;
      const std::uint32_t witness = ended_first[i];
      const auto begun = std::ranges::lower_bound(partition.loose_sends, question_[witness].ret) -
                         partition.loose_sends.begin();
      filled += missing;
      if (filled <= begun) continue;
      filled = begun;
      gaps_.note(Value::of(records[i - 1].offset + 1), {records[i - 1].operation, witness}, [&] {
        return fmt::format(
            "records are missing from {} to offset {}, and too few sends with unknown offsets had started to "
            "fill the gap",
            at(partition, records[i - 1].offset + 1), records[i].offset - 1);
      });
    }
  }

  // A record that ended before another was sent has the smaller offset.
  void look_at_times(const LogPartition& partition) {
    const Record* last_begun = nullptr;
    for (const Record& record : partition.records) {
      if (record.is_polled) continue;
      if (last_begun && question_[record.operation].ret < question_[last_begun->operation].call) {
        late_.note(Value::of(record.offset), {record.operation, last_begun->operation}, [&] {
          return fmt::format("{} was acknowledged before the start of the send that got offset {}",
                             at(partition, record.offset), last_begun->offset);
        });
      }
      if (!last_begun || question_[record.operation].call > question_[last_begun->operation].call)
        last_begun = &record;
    }
  }

  const WorkloadQuestion& question_;
  LogPartitions partitions_;
  Tally lost_{.word = "lost-write", .weight = Weight::Wrong, .is_provisional = true};
  Tally inconsistent_{.word = "inconsistent-offsets", .weight = Weight::Wrong};
  Tally duplicate_{.word = "duplicate", .weight = Weight::Wrong};
  Tally aborted_{.word = "G1a", .weight = Weight::Wrong};
  Tally unexpected_{.word = "unexpected", .weight = Weight::Wrong};
  Tally precommitted_{.word = "precommitted-read", .weight = Weight::Wrong};
  Tally gaps_{.word = "gap", .weight = Weight::Wrong};
  Tally late_{.word = "late-offset", .weight = Weight::Wrong};
  Tally unseen_{.word = "unseen", .weight = Weight::Wrong, .is_provisional = true};
  Tally polled_{.word = "polled"};
};

std::string misfit_of_kafka(const History& history, const Operation& op) {
  if (op.f != f::Send && op.f != f::Poll && op.f != f::Txn) {
    const bool is_known = op.f == f::Assign || op.f == f::Subscribe || op.f == f::Crash ||
                          history.f_name(op) == "debug-topic-partitions";
    if (is_known) return {};
    return "a log supports only send, poll, txn, assign, subscribe and crash";
  }
  const Value::List* const steps = steps_of(op);
  if (steps && std::ranges::all_of(*steps, is_log_step)) return {};
  return "expected [[:send partition value]] returning [[:send partition [offset value]]], or [[:poll]] "
         "returning [[:poll {partition [[offset value] ...]}]]";
}

}  // namespace

Workload kafka() { return judged_by<Kafka<Offsets::MayHaveGaps>>("kafka", misfit_of_kafka); }
Workload gapless_log() { return judged_by<Kafka<Offsets::HaveNone>>("gapless-log", misfit_of_kafka); }

}  // namespace pawl::checker
