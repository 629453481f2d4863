#pragma once
// The requests under idempotency keys that were answered and are remembered: a repetition gets the identical
// answer, never a second effect. Each of the two kinds of keys has room of its own:
//
//   timed      where there is no more room, the root that takes most of it forgets the one with the oldest
//              time inside. What was forgotten is still known by its time: up to that none is new on that
//              root. So who floods the cluster with keys pays for it alone. To forget a key from a clock that
//              is ahead would refuse all who are right: further ones of that kind are refused instead, and
//              the others get room beside, up to twice as much in all.
//   free-form  once forgotten it cannot be told from a new one, so it keeps its place for its time, and where
//              there is none the next one is refused. But who took all the room does not keep others from it:
//              roots that have less than an equal share get that beside, up to twice the room in all, and
//              whatever the others have each gets a 1,024th.
//
// The keys that ports make are timed keys with a root of their own, and are forgotten much sooner.

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/digest.h"
#include "core/machine/apply_context.h"
#include "core/machine/operation.h"
#include "core/machine/requests/asked.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"

namespace pawl::machine {

class AnsweredRequests {
 public:
  /// `head` and `requests` as they were. None is missing.
  AnsweredRequests(const MachineHead& head, RequestTable requests);

  /// A state that arrives row by row (StateMachine::restore). False: there can be no such record behind those
  /// before it.
  void restore(const MachineHead& head);
  [[nodiscard]] bool restore(const RememberedRequest& row);

  /// Forgets records whose time is over, at most `count_max` of them, so that no single entry of the log pays
  /// for a whole day. A record that stays a little longer does no harm.
  void forget_due(const ApplyContext& context, std::uint64_t count_max);

  /// How to answer a request without applying it: the answer of the same request before, or why its key
  /// cannot be used. None: it is new; apply it and remember() its answer.
  std::optional<Outcome> recognise(const ApplyContext& context, const Asked& asked) const;

  /// Remembers the answer to a request that recognise() found new at the same context. Forgets a record where
  /// there is no more room.
  void remember(const ApplyContext& context, const Asked& asked, const Outcome& answer);

  /// The answer that an earlier edition has given to this very request, if it remembered it otherwise
  /// (legacy/editions.cc).
  std::optional<Outcome> former_answer(const Request& request) const;
  /// Whether something was answered under the key of the request.
  bool remembers(const Request& request) const;
  /// Whether the request has an idempotency key that is on record or has expired. It can then never run, so
  /// no other refusal may tell its client that nothing was changed.
  bool is_settled(const Request& request) const;

  std::uint64_t next_order() const { return next_order_; }
  WallTime keys_expired_to() const { return keys_expired_to_; }
  WallTime keys_ahead_to() const { return keys_ahead_to_; }
  std::uint64_t timed_count() const { return requests_.timed_count(); }
  /// What Retention::timed_max limits.
  std::uint64_t timed_places() const { return requests_.timed_places().all(); }
  /// Records that this replica evicted to stay within that limit. For monitoring; not part of the state.
  std::uint64_t eviction_count() const { return eviction_count_; }
  std::uint64_t free_form_count() const { return requests_.free_form_count(); }
  std::vector<MachineHead::RootExpired> roots_expired() const;
  /// What these add to the digest of the head.
  Digest expired_digest() const { return expired_digest_; }
  std::uint64_t count() const { return requests_.count(); }
  /// When the one was answered that has been remembered for longest under a key that tells its time, but for
  /// a few; none: there is none.
  std::optional<ClusterTime> oldest() const { return requests_.first_timed_at(); }
  /// The same of free-form keys.
  std::optional<ClusterTime> oldest_free_form() const;
  /// The sum over all records.
  Digest digest() const { return requests_.digest(); }

  /// Adds the rows that changed since the last call.
  void take_changes(RowChanges& changes);
  void append_rows(std::vector<Row>& rows) const { requests_.append_rows(rows); }

 private:
  const RequestTable::Record* find(const Asked& asked) const;
  static bool is_due(const RequestTable::Record* record, const ApplyContext& context);
  bool is_port_key_due(const ApplyContext& context) const;
  bool is_spared(std::uint64_t root, const ApplyContext& context) const;
  bool has_room(const ApplyContext& context, const Asked& asked) const;
  bool has_share_left(std::uint64_t root, std::uint64_t room) const;
  void make_room(const ApplyContext& context, std::uint64_t wanted);
  WallTime expired_to(std::uint64_t root) const;
  void forget_first_timed(std::uint64_t root);
  void forget_first_free_form();
  void forget_row(std::uint64_t order);

  RequestTable requests_;
  std::uint64_t next_order_ = 1;
  /// On all names,
  WallTime keys_expired_to_{INT64_MIN};
  /// and on those of one root.
  std::map<std::uint64_t, WallTime> roots_expired_to_;
  Digest expired_digest_;
  WallTime keys_ahead_to_;
  std::uint64_t eviction_count_ = 0;

  /// Orders from here on are not on their way to the disk yet; these have their rows.
  std::uint64_t first_unsaved_ = 1;
  /// By order. Those that were forgotten again count nothing.
  std::vector<RememberedNumbers> unsaved_numbers_;
  std::map<std::uint64_t, RememberedRequest> unsaved_others_;
  /// Orders of rows that are to go away.
  std::vector<std::uint64_t> forgotten_;
};

}  // namespace pawl::machine
