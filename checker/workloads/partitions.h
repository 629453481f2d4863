#pragma once
// What clients said of the partitions of a log: which value stands at which offset, who wrote and who read
// it.

#include <cstdint>
#include <limits>
#include <optional>
#include <unordered_map>
#include <vector>

#include "checker/decide/value_numbers.h"
#include "checker/workloads/workload.h"

namespace pawl::checker {

/// A value at an offset, as a send or a poll answered it.
struct Record {
  std::int64_t offset = 0;
  std::uint32_t value = 0;  ///< its number
  std::uint32_t operation = 0;
  bool is_polled = false;
};

struct SentValue {
  std::uint32_t first_send = std::numeric_limits<std::uint32_t>::max();  ///< that did not fail, by call
  bool has_failed = false;                                               ///< a send of it has
  bool was_delivered = false;                                            ///< a successful poll returned it
  std::optional<std::int64_t> offset = {};                               ///< the lowest one reported for it
  bool was_sent() const { return first_send != std::numeric_limits<std::uint32_t>::max(); }
};

/// The values of one partition by number. Sparse, because all partitions share the numbering.
class SentValues {
 public:
  SentValue& operator[](std::uint32_t number) { return values_[number]; }
  const SentValue& operator[](std::uint32_t number) const { return values_.at(number); }
  std::vector<SentValue> dense() const;

 private:
  std::unordered_map<std::uint32_t, SentValue> values_;
};

/// One send of an operation that did not fail.
struct LogSend {
  std::uint32_t operation = 0;
  std::uint32_t partition = 0;
  std::uint32_t value = 0;
  std::optional<std::int64_t> offset = {};  ///< as reported by the send, or else by a poll
  bool is_committed = false;  ///< acknowledged, or some value of the same operation was delivered
};

struct LogPartition {
  Value key = {};
  std::vector<Record> records = {};           ///< by offset, then by operation, once prepared
  std::vector<SentValue> values = {};         ///< a dense copy of `sent`, or empty
  std::vector<EventNumber> loose_sends = {};  ///< begins of those that nobody knows the offset of, ascending
  SentValues sent = {};
};

/// All partitions of one history.
class LogPartitions {
 public:
  explicit LogPartitions(const WorkloadQuestion& question);
  /// Leaves LogPartition::values empty, which would take memory for every partition and value.
  struct SparseOnly {};
  LogPartitions(const WorkloadQuestion& question, SparseOnly);

  const std::vector<LogPartition>& all() const { return partitions_; }
  std::uint32_t number_of_key(const Value& key) {
    return static_cast<std::uint32_t>(&partition_of(key) - partitions_.data());
  }
  const Value& value(std::uint32_t number) const { return *values_[number]; }
  /// In order of invocation.
  const std::vector<LogSend>& sends() const { return sends_; }
  /// The sends and polls of an operation as its completion reports them, whatever its outcome. May be null.
  const Value::List* steps(std::uint32_t operation) const;

 private:
  LogPartition& partition_of(const Value& key);
  std::uint32_t number_of(const Value& value);
  void note_send(std::uint32_t operation, const Value& step);
  void note_poll(std::uint32_t operation, const Value::Map& polled);
  void record_committed_sends();

  const WorkloadQuestion& question_;
  std::unordered_map<Value, std::uint32_t, HashOfValue> numbers_of_keys_;
  NumberedValues value_numbers_;
  std::vector<const Value*> values_;
  std::vector<LogPartition> partitions_;
  std::vector<LogSend> sends_;
  std::unordered_map<std::uint32_t, const Value::List*> partial_steps_;  ///< by operation
};

/// Whether a value is a well-formed send or poll.
bool is_log_step(const Value& step);

/// The records of a poll, partition by partition: `[:poll {k [[offset value] ...]}]`. Null: it has none.
const Value::Map* polled_in(const Value& step);

}  // namespace pawl::checker
