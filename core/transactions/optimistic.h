#pragma once
// An optimistic transaction, without I/O. It answers steps from what it has read and written so far, and ends
// as one machine::Transaction: a condition for every read, then the buffered writes.
//
// Sequence numbers are exact if the commit succeeds. Revisions and timestamps of buffered key writes are 0.
// An unconditional set reads nothing, so its `existed` may be wrongly false. Sessions, the quota and a set on
// a sequence's name can still fail the commit.

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/transactions/merged_scan.h"
#include "core/transactions/preview.h"

namespace pawl::transactions {

class Optimistic {
 public:
  /// All that resume() needs; values are read again.
  struct State {
    /// 0 to read current values.
    std::uint64_t snapshot = 0;
    machine::Transaction work{};
    /// For `append_number`.
    std::optional<std::int64_t> last_number{};
  };

  /// How many conditions and writes it has.
  struct Extent {
    std::size_t conditions = 0;
    std::size_t steps = 0;
    bool operator==(const Extent&) const = default;
  };

  /// The read that the step needs first, its answer, or its error. A failed step writes nothing, and the
  /// transaction can go on. A get or delete of a missing sequence is answered with machine::Missing.
  using Progress = std::variant<machine::Query, machine::StepAnswer, Error>;

  /// Reads current values. Different keys can be inconsistent with each other; the commit then conflicts.
  Optimistic() = default;
  /// Reads keys as of a timestamp. Sequences have no history, so they are read when first used.
  explicit Optimistic(std::uint64_t snapshot) : state_{.snapshot = snapshot} {}
  /// Validates the state, which may come from a client.
  static std::expected<Optimistic, Error> resume(const State& state);
  /// Adds what since() has returned elsewhere, and validates it. After an error the object is of no use.
  std::expected<void, Error> extend(const State& addition);
  /// The same for sets that read nothing, so that repeating it gives the same transaction.
  std::expected<void, Error> add_blind_sets(const std::vector<machine::Step>& sets);
  Extent extent() const { return {state_.work.conditions.size(), state_.work.steps.size()}; }
  /// What has been added, without the snapshot.
  State since(Extent earlier) const;
  /// Between calls, so that a kept transaction stays small. The values are read again when needed. Those that
  /// it has written to go last, because all their writes would have to be repeated.
  void forget_large_values();
  /// An estimate.
  std::size_t memory_bytes() const;

  /// Steps are previewed by the rules of this level. If the cluster's is higher, it may refuse the commit.
  void set_level(FeatureLevel level) { level_ = level; }
  /// After a Query, pass its outcome to supply() and execute the same step again.
  Progress execute(const machine::Step& step, WallTime now);
  /// The reads that these steps will begin with, each once, as far as they are of single keys. A caller that
  /// makes them together passes each outcome to supply() when execute() returns that query.
  std::vector<machine::Query> first_reads(std::span<const machine::Step> steps) const;
  /// An error ends the step. It is the read's own, or Conflict if the transaction has to start again.
  std::expected<void, Error> supply(const machine::Outcome& outcome);
  /// execute() and supply(), for a caller that can block.
  std::expected<machine::StepAnswer, Error> run(const machine::Step& step, WallTime now,
                                                const std::function<machine::Outcome(machine::Query)>& read);

  /// A receipt without a key gets the first name that was written, or else read.
  machine::Transaction commit(store::Receipt receipt) const;
  /// The same without the writes.
  machine::Transaction validation(store::Receipt receipt) const;
  /// A transaction that changes nothing and fails with Conflict, unless its idempotency key has a record.
  /// Something was read.
  machine::Transaction lookup(store::Receipt receipt) const;
  /// The receipt with the first name that was read; none if that makes no difference.
  std::optional<store::Receipt> at_first_read(store::Receipt receipt) const;
  /// The receipt of an interactive transaction. A user's idempotency key also covers reruns, whose reads and
  /// writes can differ.
  store::Receipt receipt(bool has_user_key) const;
  /// From the outcome of a commit with receipt(). AlreadyDone if another run has committed instead, because
  /// this run's results, such as sequence numbers, are then void.
  std::expected<std::uint64_t, Error> commit_timestamp(const machine::Outcome& outcome) const;

  /// Begins a part of the transaction whose writes can be taken back. It lasts until the next call.
  void set_savepoint();
  /// Discards the writes since set_savepoint(). The reads remain conditions of the commit.
  void roll_back();
  /// Whether a step since set_savepoint() might have had another result if the earlier parts had committed
  /// first, and this part had been a transaction of its own.
  bool is_affected_by_earlier_parts() const { return savepoint_ && savepoint_->is_affected; }
  /// Whether a step has failed because the transaction as a whole is too large.
  bool has_overflowed() const { return has_overflowed_; }
  /// The size of the name's value after the steps so far; 0 if that is not known.
  std::size_t value_size(const Name& name) const;

  bool has_reads() const { return !state_.work.conditions.empty(); }
  bool has_writes() const { return !state_.work.steps.empty(); }
  const State& state() const { return state_; }
  /// Whether the name is known to hold a sequence after the steps so far.
  bool holds_sequence(const Name& name) const;

 private:
  /// How much of a name has been read, in the order of the reads.
  enum class Loaded : std::uint8_t { Nothing, Snapshot, SequenceEntry, Current };

  struct Record {
    Loaded loaded = Loaded::Nothing;
    /// Some step depends on what a snapshot lacks: sequences and times to live.
    bool needs_current = false;
    // The latest part in which each of these happened; 0 if there is none.
    /// The first of `writes` does not depend on the earlier content.
    std::uint32_t overwritten_in = 0;
    /// A step needed the content.
    std::uint32_t used_in = 0;
    /// A sequence was created or altered, so that its revision is provisional.
    std::uint32_t defined_in = 0;
    std::vector<machine::Step> writes;
    /// After the first `applied` writes.
    Content content;
    std::size_t applied = 0;
    std::optional<machine::Condition> key_condition;
    std::optional<machine::Condition> sequence_condition;
  };
  struct Savepoint {
    std::size_t step_count = 0;
    std::optional<std::int64_t> last_number{};
    /// As they were before their first write.
    std::map<Name, Record> records{};
    bool is_affected = false;
  };
  /// Keys from `start` up to `end` of which a scan has found none, and that no step has written since.
  struct EmptyRange {
    std::string space;
    std::string start;
    std::string end;
  };
  using Status = std::expected<void, Error>;

  Progress execute_on_name(const machine::Step& step, WallTime now);
  Progress execute_numbered(store::SetKeyRequest set, WallTime now);
  Progress execute_scan(const store::ScanKeysRequest& request, WallTime now);
  Progress execute_delete_range(const store::DeleteRangeRequest& request, WallTime now);

  void note_use(const machine::Step& step, Record& record);

  std::optional<machine::Query> next_read(const Name& name, const Record& record) const;
  /// Both return nothing once the record's content, or scan_, is complete.
  std::optional<Progress> load(const Name& name, Record& record, WallTime now);
  std::optional<Progress> load_range(const store::ScanKeysRequest& request, WallTime now);

  Status accept(const machine::Query& query, const machine::Outcome& outcome);
  Status accept_key(const store::GetKeyRequest& get, const store::GetKeyReply& reply);
  Status accept_sequence(const machine::Sequence& sequence);

  Status add_condition(const machine::Condition& condition);
  /// All or none.
  Status add_writes(const std::vector<machine::Step>& writes);
  Status reserve_bytes(const machine::Transaction& addition);
  void set_content(Record& record, Content content, std::size_t applied);

  State state_;
  FeatureLevel level_ = kSupportedLevel;
  std::map<Name, Record> records_;
  /// Without a snapshot: the timestamp at which each named space is scanned.
  std::map<std::string, std::uint64_t> scan_timestamps_;
  std::optional<machine::Query> pending_read_;
  std::optional<MergedScan> scan_;
  /// It saves the next scan from passing the same deleted keys again.
  std::optional<EmptyRange> empty_range_;
  std::optional<Savepoint> savepoint_;
  /// Each savepoint begins another.
  std::uint32_t part_ = 1;
  std::size_t work_bytes_ = 0;
  std::size_t content_bytes_ = 0;
  /// The part of that which earlier calls have left. It does not count against the limit of a call.
  std::size_t kept_bytes_ = 0;
  /// What forget_large_values() last left of it.
  std::size_t written_bytes_ = 0;
  bool has_overflowed_ = false;
};

/// The receipt in the response to commit() or validation(); null if there is none.
const store::ReceiptReply* receipt_in(const machine::Answer& answer);

}  // namespace pawl::transactions
