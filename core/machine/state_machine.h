#pragma once
// The replicated state: sequences, locks and the requests already answered. Every replica applies the same
// requests at the same index with the same times and so holds the same state; the running digest shows it. A
// value: copy, compare, print.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/base/digest.h"
#include "core/machine/apply_context.h"
#include "core/machine/locks/lock_table.h"
#include "core/machine/operation.h"
#include "core/machine/quota.h"
#include "core/machine/requests/answered_requests.h"
#include "core/machine/requests/retention.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"
#include "core/machine/sequences/sequence_table.h"
#include "core/machine/stored_state.h"

namespace pawl::machine {

class StateMachine {
 public:
  explicit StateMachine(const Retention& retention);
  /// The state that was stored. `locks_under_one_max` decides outcomes, so all members have the same.
  StateMachine(const Retention& retention, StoredState stored,
               std::uint64_t locks_under_one_max = kLocksUnderOneMax);

  /// Adds a row of a state that another node sends: first the head, if there is one, then the remembered
  /// requests by their order, then the sequences by name. False: no state holds it behind those before it.
  [[nodiscard]] bool restore(const Row& row);
  /// Whether the rows that were restored are all of a state.
  bool is_whole() const;

  /// Applies the requests of one entry in order and appends one outcome for each to `outcomes`. Every request
  /// is valid (validate). The rows that changed wait in take_row_changes.
  void apply(const ApplyContext& context, std::span<const Request> requests, std::vector<Outcome>& outcomes);

  /// Whether there is room for what the request may add. To what only changes or ends something it always
  /// says yes, and to what was answered already.
  bool has_room_for(const Request& request, const Quota& quota) const;

  /// Answers a valid query; changes nothing.
  Outcome query(const Query& query) const;

  /// The rows that changed since the last call, each with its newest form.
  [[nodiscard]] RowChanges take_row_changes();

  /// Of all rows. Equal states have equal digests; the digest survives the way over rows and disk.
  Digest digest() const;

  /// Every row, in the order of their keys: from them the same state can be built.
  std::vector<Row> rows() const;
  MachineHead head() const;

  std::uint64_t sequence_count() const { return sequences_.count(); }
  /// Of memory, roughly; what Quota::sequence_bytes limits.
  std::uint64_t sequence_bytes() const { return sequences_.bytes(); }
  const LockTable& locks() const { return locks_; }
  /// What to wait for because the query's outcome tells nothing new; none: it does.
  static std::optional<LockNews> awaited(const Query& query, const Outcome& outcome);
  /// What happened since the last call that somebody may wait for.
  std::vector<LockNews> take_lock_news() { return locks_.take_news(); }
  std::uint64_t remembered_count() const { return answered_.count(); }
  const AnsweredRequests& answered() const { return answered_; }

 private:
  /// What of the head takes no time to say.
  MachineHead head_numbers() const;
  /// How many requests' sequences are asked for together.
  static constexpr std::size_t kForeseen = 16;
  void foresee(std::span<const Request> requests) const;
  Outcome apply_one(const ApplyContext& context, const Request& request);
  Outcome perform(const ApplyContext& context, const Request& request);
  Outcome change(const SequenceCreate& create);
  Outcome change(const SequenceReserve& reserve, WallTime wall);
  Outcome change(const SequenceDelete& remove);
  Outcome change(const SequenceAlter& alter);
  // transaction.cc
  Outcome change(const Transaction& transaction, WallTime wall);
  bool stands(const SequenceStands& condition) const;
  Outcome look(const SequenceGet& get) const;
  // locks/locking.cc
  Outcome change(const LockAcquire& acquire, ClusterTime now, const std::optional<Guard>& session);
  Outcome change(const LockRenew& renew, ClusterTime now);
  Outcome change(const LockRelease& release, ClusterTime now);
  Outcome look(const LockGet& get) const;
  Outcome look(const LockAwait& await) const;
  /// How a guard stands; without one all is well.
  enum class Standing : std::uint8_t {
    Holds,
    IsToCome,  ///< The token stands in line, or was not given to anybody yet.
    IsOver,    ///< For ever: tokens are never used again.
  };
  Standing standing_of(const std::optional<Guard>& guard, ClusterTime now);
  static Outcome refuse_unguarded(const Guard& guard, Standing standing);
  std::optional<Outcome> refuse_under(const std::optional<Guard>& session) const;
  void end_over(const std::string& name, ClusterTime now);
  const Lock* find_claim(const LockRowKey& key, ClusterTime now);
  // restore.cc
  bool restore_head(const MachineHead& head);
  bool restore_lock(const Lock& lock);
  bool restore_sequence(const Sequence& sequence);
  SequenceTable::Place begin_sequence(const std::string& name, const SequenceParameters& parameters);

  SequenceTable sequences_;
  LockTable locks_;
  std::uint64_t locks_under_one_max_;
  AnsweredRequests answered_;
  std::uint64_t next_incarnation_ = 1;
  /// The head as its row left last.
  MachineHead saved_head_;
  /// Of the head as it is after the newest entry.
  Digest head_digest_;
};

}  // namespace pawl::machine
