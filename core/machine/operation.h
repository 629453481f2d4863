#pragma once
// What clients ask for and what they are told. An Operation changes the replicated state and goes through the
// log; a Query only looks. Answers are values; what a person reads is built at the edges.

#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/machine/locks/operations.h"
#include "core/machine/sequences/operations.h"
#include "core/machine/store/boxes.h"

namespace pawl::machine {

/// Which number of a sequence is compared. These and the relations are hashed: new ones go behind.
enum class Compared : std::uint8_t {
  /// `current`: the last value handed out, `initial` when none was. A sequence that is not there has none,
  /// and no relation holds of it, NotEqual included.
  Value,
  Revision,     ///< 0 of a sequence that is not there.
  Incarnation,  ///< 0 of a sequence that is not there, and of no other.
};

enum class Relation : std::uint8_t { Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual };

/// Reads from left to right: the value of "orders" is less than 100.
struct SequenceCompare {
  std::string name;
  Compared what = Compared::Value;
  Relation relation = Relation::Equal;
  std::int64_t number = 0;
  bool operator==(const SequenceCompare&) const = default;
};

/// Incarnation and revision compared at once: nothing changed since somebody saw the sequence so.
struct SequenceStands {
  std::string name;
  /// 0: there is none of that name.
  std::uint64_t incarnation = 0;
  std::uint64_t revision = 0;
  bool operator==(const SequenceStands&) const = default;
};

using Condition = std::variant<SequenceStands, SequenceCompare, StoreCondition>;
using Step =
    std::variant<SequenceCreate, SequenceReserve, SequenceDelete, SequenceAlter, SequenceGet, StoreOperation>;

/// If all conditions hold, then some steps, else others. The steps of that branch are applied together and in
/// order, each seeing those before it: all of them or, if one would be refused, none, nor any of the other
/// branch. A get or a delete that finds nothing refuses nothing.
struct Transaction {
  std::vector<Condition> conditions;
  std::vector<Step> steps;
  /// None, which is not the same as no steps: a condition that does not hold is a refusal (Conflict).
  std::optional<std::vector<Step>> else_steps = std::nullopt;
  bool operator==(const Transaction&) const = default;
};

enum class Branch : std::uint8_t { Then, Else };
inline constexpr std::array kBranches{Branch::Then, Branch::Else};

/// They live as long as the transaction.
inline std::span<const Step> steps_of(const Transaction& transaction, Branch branch) {
  if (branch == Branch::Then) return transaction.steps;
  return transaction.else_steps ? *transaction.else_steps : std::span<const Step>();
}

/// Whether it has neither a SequenceCompare nor an else branch. Earlier versions knew only such ones, whose
/// bytes and fingerprints lie on disks.
bool is_plain(const Transaction& transaction);

using Operation = std::variant<SequenceCreate, SequenceReserve, SequenceDelete, SequenceAlter, Transaction,
                               LockAcquire, LockRenew, LockRelease, StoreOperation, CommitOperation>;

/// An operation with, if the client may repeat it, the key by which a repetition is recognised. Keys belong
/// to the root of the name they are used on, those of transactions to that of the first one. A key in the
/// form of a UUIDv7 carries its time, by which its age is known for ever.
struct Request {
  std::optional<std::string> key;
  Operation operation;
  std::optional<Guard> guard = std::nullopt;
  bool operator==(const Request&) const = default;
};

using Query = std::variant<SequenceGet, SequenceList, LockGet, LockAwait, LockList, StoreOperation>;

/// What a get or a delete inside a transaction is told where there is no such sequence.
struct Missing {
  bool operator==(const Missing&) const = default;
};

using StepAnswer = std::variant<Created, Reserved, Deleted, Found, Missing, StoreResult>;

/// One answer for each step of the branch that ran.
struct Transacted {
  std::vector<StepAnswer> answers;
  Branch branch = Branch::Then;
  bool operator==(const Transacted&) const = default;
};

using Answer = std::variant<Created, Reserved, Deleted, Found, Listed, Transacted, Locked, InLine, Released,
                            LocksListed, StoreResult, CommitResult>;
using Outcome = std::expected<Answer, Error>;

/// The operation as a step of a transaction; none: it cannot be one.
std::optional<Step> step_of(Operation&& operation);
/// Adds the answer of a step; what no step is answered with is left out.
void add_step_answer(Answer&& answer, std::vector<StepAnswer>& to);

/// Whether the answer is a page, which may be long: few at a time are made.
inline bool is_listing(const Query& query) {
  if (const auto* operation = std::get_if<StoreOperation>(&query)) return is_page(*operation);
  return std::holds_alternative<SequenceList>(query) || std::holds_alternative<LockList>(query);
}

/// Whether the answer may come later, when there is news (core/node/group/awaiting.h).
inline bool may_wait(const Query& query) {
  if (const auto* operation = std::get_if<StoreOperation>(&query)) return is_long_poll(*operation);
  const auto* get = std::get_if<LockGet>(&query);
  return (get != nullptr && get->seen) || std::holds_alternative<LockAwait>(query);
}

/// How much one request may say and ask for. What the log may hold stands in core/base/limits.h; a node may
/// take up less.
struct RequestLimits {
  std::uint64_t name_bytes_max = kNameBytesMax;
  std::uint64_t key_bytes_max = kKeyBytesMax;
  std::int64_t reserve_count_max = kReserveCountMax;
  std::uint64_t list_page_max = kListPageMax;
  std::uint64_t transaction_bytes_max = kTransactionBytesMax;
  std::uint64_t transaction_answer_bytes_max = kTransactionBytesMax;
  std::uint64_t lock_holders_max = kLockHoldersMax;
  Duration lease_min = kLeaseMin;
  Duration lease_max = kLeaseMax;
  /// The same on all members.
  Duration ephemeral_lease_max = kEphemeralLeaseMax;
};

/// Whether the request is well formed: names, keys, counts and parameters within the limits. A request that
/// is not must never enter the log.
std::expected<void, Error> validate(const Request& request, const RequestLimits& limits);
std::expected<void, Error> validate(const Query& query, const RequestLimits& limits);
/// The same within the widest limits, those of the log.
std::expected<void, Error> validate(const Request& request);
std::expected<void, Error> validate(const Query& query);
/// Whether a sequence can count so: its first value exists and lies within its bounds.
std::expected<void, Error> validate(const SequenceParameters& parameters);

/// The sequence or lock that the operation is about; empty for a transaction. It lives as long as the
/// operation.
std::string_view sequence_name(const Operation& operation);

/// The name by whose root a remembered request counts: its own, or that of a transaction's first step,
/// in whichever branch that stands.
std::string_view counted_name(const Operation& operation);

/// A hash of the request's kind and arguments without the name, by which a repetition is told from another
/// request under the same key. Under which lock something was done makes no other request of it, but for a
/// lock: that one ends with it. It is kept on disk: equal in every version.
std::uint64_t fingerprint(const Request& request);

/// How many bytes the request takes in the log at most, for limits and flow control.
std::uint32_t size_bytes(const Request& request);
/// What RequestLimits::transaction_bytes_max limits. size_bytes() also counts the gap that a write at an
/// offset may fill with zeros.
std::size_t size_without_gaps(const Transaction& transaction);

}  // namespace pawl::machine
