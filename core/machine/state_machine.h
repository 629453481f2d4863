#pragma once
// The replicated state: sequences, locks, keys and the requests already answered. Every replica applies the
// same requests at the same index with the same times and so holds the same state; the running digest shows
// it. A value: copy, compare, print.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/base/digest.h"
#include "core/base/indirect.h"
#include "core/machine/apply_context.h"
#include "core/machine/legacy/stale_expiries.h"
#include "core/machine/locks/lock_table.h"
#include "core/machine/operation.h"
#include "core/machine/quota.h"
#include "core/machine/request_batch.h"
#include "core/machine/requests/answered_requests.h"
#include "core/machine/root_table.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"
#include "core/machine/sequences/sequence_table.h"
#include "core/machine/stored_state.h"

namespace pawl::machine {

class EntryRun;

/// How much more work a group may do in this step of its node, counted as Rules::visits_max.
struct Allowance {
  std::uint64_t visits = UINT64_MAX;
  /// A request cannot pause. If this is false, one that may visit many more keys than it names does not
  /// begin.
  bool allows_ranges = true;

  void spend(std::uint64_t work) { visits -= std::min(visits, work); }
};

class StateMachine {
 public:
  /// The state that was stored. `locks_under_one_max` decides outcomes, so all members have the same.
  explicit StateMachine(StoredState stored = {}, std::uint64_t locks_under_one_max = kLocksUnderOneMax);

  /// Adds a row of a state that another node sends: first the head, if there is one, then the remembered
  /// requests by their order, then all else, each root before what stands under it. False: no state holds it
  /// behind those before it.
  [[nodiscard]] bool restore(const Row& row);
  /// Whether the rows that were restored are all of a state.
  bool is_whole() const;

  /// Called at the points of an entry between which the state is consistent: after expiry, after each request
  /// and after the queued requests.
  using Observer = std::function<void()>;
  /// Applies the requests of one entry in order and appends one outcome for each to `outcomes`. Every request
  /// is valid (validate). The rows that changed wait in take_row_changes.
  void apply(const ApplyContext& context, const RequestBatch& requests, std::vector<Outcome>& outcomes,
             const Observer& observe = nullptr);
  /// The same in portions (entry_run.h). False if the allowance ended first: then call it again with the same
  /// entry and outcomes. Until then the state may be half of a request, and must be neither read nor stored.
  [[nodiscard]] bool apply(const ApplyContext& context, const RequestBatch& requests,
                           std::vector<Outcome>& outcomes, const Observer& observe, Allowance& allowance);
  bool is_applying() const { return run_ != nullptr; }

  /// As in store::RecentHistory, which is no part of the replicated state.
  void expect_readers(ClusterTime now);
  void limit_recent_history(ClusterTime now, std::uint64_t bytes_max);
  std::uint64_t recent_history_bytes() const;

  /// Whether there is room for what the request may add. To what only changes or ends something it always
  /// says yes, and to what was answered already.
  bool has_room_for(const Request& request, const Quota& quota) const;
  bool has_room_for_keys(const Request& request, const Quota& quota) const;

  /// Answers a valid query; changes nothing. Remaining times to live count from `now`.
  Outcome query(const Query& query, ClusterTime now = {}) const;
  /// The same for a transaction that only reads keys (commit::only_reads) and needs no cold value.
  Outcome query(const Transaction& transaction, ClusterTime now) const;
  /// The same within the caller's store::Work::Budget, from the replicated state alone unless told otherwise.
  Outcome read(const Query& query, ClusterTime now, bool uses_recent_history = false) const;
  /// The hold that the query must wait for; 0 if there is none.
  std::uint64_t hold_before(const Query& query) const;
  /// Whether the query must go through the log, because it needs the hybrid clock advanced.
  bool is_ahead_of_clock(const Query& query) const;
  /// Evaluates a condition on the current state, regardless of holds.
  bool holds(const Condition& condition) const;
  /// The latest entry's, for reads.
  const Rules& rules() const { return rules_; }

  /// The outcome of a request that apply() answered with commit::Queued.
  struct Completion {
    std::uint64_t ticket;
    Outcome outcome;
  };
  std::vector<Completion> take_completions() { return std::exchange(completions_, {}); }

  /// A former hold (legacy/claim_holds.cc) whose Finish did not fit its vote, and which an entry has now
  /// ended.
  struct FreedHold {
    std::uint64_t number = 0;
    /// False if its writes had to be dropped.
    bool was_applied = false;
    /// Some of them, for the log.
    std::string keys;
  };
  std::vector<FreedHold> take_freed_holds() { return std::exchange(freed_holds_, {}); }

  struct DeletedSequence {
    /// As it was before the change. `current` is its last value.
    Sequence sequence;
    /// An alteration has set the sequence back, and it still exists.
    bool is_rewind = false;
  };
  /// Those that requests of the latest entry deleted or set back, for the node's log.
  const std::vector<DeletedSequence>& deleted_sequences() const { return deleted_sequences_; }

  /// Whether anything may end as time passes, and when the leader must next log an entry for that.
  bool has_timers() const;
  std::optional<ClusterTime> next_expiry() const;

  /// For a leader's second machine, which holds the ephemeral data: revisions and tokens continue above this
  /// one.
  void count_ephemeral_revisions_after(std::uint64_t revision);

  /// An upper bound on the numbers that this partition key has used. New numbers are always higher.
  std::uint64_t counter_of(std::string_view root, std::optional<SequenceTable::Place> own = {}) const;
  const store::KeyTable& keys() const { return *keys_; }
  const commit::Ledger& ledger() const { return *ledger_; }
  StoreUsage store_usage() const;

  /// The rows that changed since the last call, each with its newest form.
  [[nodiscard]] RowChanges take_row_changes();

  /// Of all rows. Equal states have equal digests; the digest survives the way over rows and disk.
  Digest digest() const;

  /// Every row, in the order of their keys: from them the same state can be built.
  std::vector<Row> rows() const;
  MachineHead head() const;

  std::uint64_t sequence_count() const { return sequences_.count(); }
  /// The memory of sequences and keys, roughly; what Quota::sequence_bytes limits.
  std::uint64_t sequence_bytes() const;
  /// The latest time that the clocks have said together; it never goes back.
  WallTime calendar() const { return calendar_; }
  const LockTable& locks() const { return locks_; }
  /// What to wait for because the query's outcome tells nothing new; none: it does.
  static std::optional<LockNews> awaited(const Query& query, const Outcome& outcome);
  /// What happened since the last call that somebody may wait for.
  std::vector<LockNews> take_lock_news();
  /// News of a space's events takes the form of news about a token that no lock has.
  static LockNews news_of_space(const std::string& space) { return {space, UINT64_MAX}; }
  std::uint64_t remembered_count() const { return answered_.count(); }
  const AnsweredRequests& answered() const { return answered_; }

 private:
  friend class commit::Participant;
  friend class EntryRun;

  /// Returns the context in which the entry's requests run.
  ApplyContext begin_entry(const ApplyContext& said, std::size_t request_count);
  void end_entry(const ApplyContext& context);

  /// What of the head takes no time to say.
  MachineHead head_numbers() const;
  /// How many requests' sequences are asked for together.
  static constexpr std::size_t kForeseen = 16;
  void foresee(const RequestBatch& requests, std::size_t first) const;
  /// Call before the calendar moves. Returns ApplyContext::wall_lead.
  Duration observe_voters_clock(WallTime clock);
  Outcome apply_one(const ApplyContext& context, const Request& request);
  Outcome perform(const ApplyContext& context, const Request& request);
  Outcome kept_of(const ApplyContext& context, const Request& request, const Outcome& answer) const;

  /// One request, while it is applied.
  struct Applying {
    const ApplyContext& context;
    /// Of a transaction: the number that it has under each root. Null: it is none.
    std::map<std::string_view, std::uint64_t>* numbers = nullptr;
    /// Of all its writes to keys; 0 until the first one.
    std::uint64_t timestamp = 0;
    /// The first number of the latest step that took numbers.
    std::int64_t last_number = 0;
    /// As store::Writer::own_revision, if it is not the default of the entry's level.
    std::optional<std::uint64_t> own_revision{};
    /// As store::Writer::number_floor, if it is not the current one.
    std::optional<std::uint64_t> number_floor{};
    /// It is a part that has voted, so no limit of this entry may refuse it.
    bool has_voted = false;
  };

  /// One group's part of a transaction across groups, while it is tried or applied.
  struct PartRun {
    std::uint64_t timestamp = 0;
    bool is_trial = false;
    std::optional<std::uint64_t> own_revision{};
    std::uint32_t failed_step = 0;
    std::uint64_t number_floor = 0;
  };
  // store/applying.cc
  /// It has no idempotency key.
  Outcome apply_one(const ApplyContext& context, const PlainSet& set);
  store::Writer writer(Applying& applying);
  Outcome change(const StoreOperation& operation, Applying& applying);
  bool holds(const StoreCondition& condition) const;
  /// These two end overdue leases and keys, faster than so many requests can add them.
  void end_leases(const ApplyContext& context, std::uint64_t request_count);
  void expire_keys(const ApplyContext& context, std::uint64_t request_count);
  /// After each request: drops empty partition keys and stale expiries, and finds the keys of ended sessions.
  /// Those must be removed before anything else happens.
  void clean_up(const ApplyContext& context);
  bool has_orphans() const { return !orphans_.empty(); }
  void remove_orphans(std::uint64_t count_max = UINT64_MAX);
  void remove_keys(const std::vector<store::KeyName>& names, const ApplyContext& context);
  // counting.cc
  enum class What : std::uint8_t {
    Begin,    ///< A sequence, or the next incarnation of one.
    Advance,  ///< It hands out numbers.
    End,      ///< It is deleted.
    Claim,    ///< A claim on a lock begins.
    Lock,     ///< It goes on or ends.
  };
  struct Change {
    What what;
    std::string_view name;
    /// Of the sequence, if there is one.
    SequenceTable::Place place = SequenceTable::Place::None;
  };
  /// Counts the change, which must then be made; none: the root has no more numbers.
  std::optional<std::uint64_t> take_number(const Change& change, Applying& applying);
  std::optional<std::uint64_t> take_former_number(What what, std::uint64_t revision);
  std::uint64_t take_ephemeral_token(std::string_view root);
  SequenceTable::Place own_sequence(std::string_view root) const;
  enum class Member : std::uint8_t { Sequence, Claim };
  std::optional<RootTable::Standing> root_with(Member member, std::string_view name, int more) const;
  void count_member(Member member, std::string_view name, int more);
  void restore_member(Member member, std::string_view name);
  void drop_empty_roots();
  // sequences/sequencing.cc
  Outcome change(const SequenceCreate& create, Applying& applying);
  Outcome change(const SequenceReserve& reserve, Applying& applying);
  Outcome change(const SequenceDelete& remove, Applying& applying);
  Outcome change(const SequenceAlter& alter, Applying& applying);
  void make_permanent(const std::string& name, SequenceTable::Place place, Applying& applying);
  /// None: the root has no more numbers.
  SequenceTable::Place begin_sequence(const std::string& name, const SequenceParameters& parameters,
                                      Applying& applying);
  // transaction.cc
  Outcome change(const Transaction& transaction, Applying& applying);
  Outcome run_branch(const Transaction& transaction, Branch branch, const ApplyContext& context,
                     PartRun* part = nullptr);
  std::expected<Branch, Error> choose_branch(const Transaction& transaction,
                                             const legacy::FormerRules& former) const;
  bool holds(const SequenceStands& condition) const;
  bool holds(const SequenceCompare& compare) const;
  Outcome look(const SequenceGet& get) const;
  // locks/locking.cc
  Outcome change(const LockAcquire& acquire, const std::optional<Guard>& session, Applying& applying);
  Outcome change(const LockRenew& renew, Applying& applying);
  Outcome change(const LockRelease& release, Applying& applying);
  Outcome look(const LockGet& get) const;
  Outcome look(const LockAwait& await) const;
  /// How a guard stands; without one all is well.
  enum class Standing : std::uint8_t {
    Holds,
    IsToCome,  ///< The token stands in line, or was not given to anybody yet.
    IsOver,    ///< For ever: tokens are never used again.
  };
  Standing standing_of(const std::optional<Guard>& guard, const ApplyContext& context);
  static Outcome refuse_unguarded(const Guard& guard, Standing standing);
  std::optional<Outcome> refuse_under(const std::optional<Guard>& session) const;
  void end_over(const std::string& name, ClusterTime now);
  const Lock* find_claim(const LockRowKey& key, ClusterTime now);
  // restore.cc
  bool restore_head(const MachineHead& head);
  bool restore_lock(const Lock& lock);
  bool restore_sequence(const Sequence& sequence);
  bool restore_root(const Root& root);
  bool restore_store_row(const StoreRow& row);
  bool was_counted(std::string_view name, std::uint64_t number) const;

  SequenceTable sequences_;
  StaleExpiries stale_expiries_;
  LockTable locks_;
  std::uint64_t locks_under_one_max_;
  AnsweredRequests answered_;
  RootTable roots_;
  /// As MachineHead has them.
  std::uint64_t next_incarnation_ = 1;
  WallTime calendar_;
  WallTime lagging_clock_;
  /// The head as its row left last.
  MachineHead saved_head_;
  /// Of the head as it is after the newest entry.
  Digest head_digest_;
  Indirect<store::KeyTable> keys_;
  Indirect<commit::Ledger> ledger_;
  std::vector<Completion> completions_;
  std::vector<FreedHold> freed_holds_;
  std::vector<DeletedSequence> deleted_sequences_;
  /// Null between entries. It is replaced, never changed, so a copy of the machine can share it.
  std::shared_ptr<const EntryRun> run_;
  /// The keys of ended sessions as space and key, the next one last, and the timestamp of their deletion.
  std::vector<std::pair<std::string, std::string>> orphans_;
  std::uint64_t orphans_timestamp_ = 0;
  // Of the latest entry since this machine was built. No entry's result depends on them.
  Rules rules_;
  ClusterTime applied_time_;
};

}  // namespace pawl::machine
