#pragma once
// Sequences: what clients ask for and what they are told.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace pawl::machine {

/// How a sequence counts. Two creates with equal parameters mean the same sequence.
struct SequenceParameters {
  /// The value before the first one: the first value handed out is initial + increment.
  std::int64_t initial = 0;
  /// Not zero; negative counts down.
  std::int64_t increment = 1;
  /// Bounds of the values handed out, inclusive; none: the limits of int64.
  std::optional<std::int64_t> min = std::nullopt;
  std::optional<std::int64_t> max = std::nullopt;
  /// After the last value the sequence begins again: counting up at `min` if given, else at its first value;
  /// counting down at `max` if given, else at its first value.
  bool cycle = false;
  /// Its values are times: each is the number of microseconds since 1970 by the cluster's calendar, or the
  /// one after the last value if that is larger. It has no other parameters.
  bool follows_clock = false;

  // The state machine sets the remaining fields, from kSequenceGuardLevel on. It ignores them in a request.
  /// The sequence refuses a time to live, and has none.
  bool is_permanent = false;
  /// The last value that the sequence has issued, while `current` does not show it: from an alteration or a
  /// suspension until the next value is issued. The client API leaves it out.
  std::optional<std::int64_t> last_issued = std::nullopt;

  /// Returns the fields that a request can set.
  SequenceParameters as_requested() const { return {initial, increment, min, max, cycle, follows_clock}; }
  bool operator==(const SequenceParameters&) const = default;
};

/// A sequence as it stands.
struct Sequence {
  std::string name;
  SequenceParameters parameters{};
  /// The last value handed out; `initial` when none was.
  std::int64_t current = 0;
  /// The counter of its root (core/machine/root_table.h) at its last change.
  std::uint64_t revision = 0;
  /// Which creation of this name this is: the revision at which it began, so never reused, and larger for
  /// later ones.
  std::uint64_t incarnation = 0;
  bool operator==(const Sequence&) const = default;
};

/// Idempotent: creating it again with equal parameters succeeds. That changes nothing, except that it makes a
/// sequence permanent which has no time to live.
struct SequenceCreate {
  std::string name;
  SequenceParameters parameters;
  /// The request does not make the sequence permanent. This is no part of the request's fingerprint, which
  /// must be the same on nodes that do not know the field.
  bool is_expirable = false;
  bool operator==(const SequenceCreate&) const = default;
};

enum class OnMissing : std::uint8_t {
  Refuse,
  Create,                ///< It begins with default parameters.
  CreateFollowingClock,  ///< It begins as one of times. One that is there and is not is refused.
  CreateOrAddToKey,      ///< As Create, but a key of that name is incremented instead, as in Redis.
};

/// Hands out `count` consecutive values (1: `next`). All or nothing.
struct SequenceReserve {
  std::string name;
  std::int64_t count = 1;
  OnMissing on_missing = OnMissing::Refuse;
  bool operator==(const SequenceReserve&) const = default;
};

struct SequenceDelete {
  std::string name;
  bool operator==(const SequenceDelete&) const = default;
};

/// Gives a sequence other parameters; what is left out stays. It goes on as a new sequence would (a new
/// incarnation) whose value before the first is the last one handed out; with `restart` the next value is
/// that.
struct SequenceAlter {
  std::string name;
  std::optional<std::int64_t> restart = std::nullopt;
  std::optional<std::int64_t> increment = std::nullopt;
  std::optional<std::int64_t> min = std::nullopt;
  std::optional<std::int64_t> max = std::nullopt;
  std::optional<bool> cycle = std::nullopt;
  /// The sequence may issue values again. Like `is_expirable`, this is no part of the fingerprint.
  bool rewind = false;
  bool operator==(const SequenceAlter&) const = default;
};

struct SequenceGet {
  std::string name;
  bool operator==(const SequenceGet&) const = default;
};

/// Names that begin with `prefix`, in byte order, after `after`, at most `limit` of them.
struct SequenceList {
  std::string prefix;
  std::optional<std::string> after = std::nullopt;
  std::uint64_t limit = 100;
  bool operator==(const SequenceList&) const = default;
};

struct Created {
  Sequence sequence;
  /// False: it was there already with equal parameters.
  bool is_new = true;
  bool operator==(const Created&) const = default;
};

/// The values first, first + increment, ..., last; `count` of them.
struct Reserved {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int64_t count = 1;
  std::int64_t increment = 1;
  std::uint64_t revision = 0;
  std::uint64_t incarnation = 0;
  /// The response is a replay, and the sequence has since been deleted or altered. Never stored.
  bool incarnation_ended = false;
  bool operator==(const Reserved&) const = default;
};

struct Deleted {
  std::uint64_t incarnation = 0;
  bool operator==(const Deleted&) const = default;
};

/// The sequence as it stands; also the answer to an alter.
struct Found {
  Sequence sequence;
  bool operator==(const Found&) const = default;
};
struct Listed {
  std::vector<Sequence> sequences;
  /// More names follow: ask again with `after` set to the last one here.
  bool more = false;
  bool operator==(const Listed&) const = default;
};

}  // namespace pawl::machine
