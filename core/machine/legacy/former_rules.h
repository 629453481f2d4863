#pragma once
// How entries that earlier releases wrote differ from today's. No node proposes such entries any more, but a
// log or a backup can hold them forever, and their replay must give the results that clients received.
//
// Only this folder knows the old levels and editions. Other code asks for a rule by its name. The state
// hashes of the fixtures in tests/real/data_directory guard these rules.

#include <cstdint>

#include "core/base/feature_level.h"

namespace pawl::machine::legacy {

/// The first level that entries record. Levels 1 and 2 follow the same rules.
inline constexpr FeatureLevel kIsolationLevel = 3;
inline constexpr FeatureLevel kCleanupLevel = 4;
inline constexpr FeatureLevel kUndoLevel = 5;

/// What told entries apart before there were feature levels.
enum class Edition : std::uint8_t { Current, Second, First };

/// All are false for an entry of a level that is still served.
struct FormerRules {
  // -- the first edition --
  /// Idempotency records are counted one by one, whatever their partition keys and sizes.
  bool counts_records_singly = false;

  // -- up to the second edition --
  /// Incarnations and tokens come from one counter for the group, and each sequence counts its own revisions.
  bool has_group_counter = false;
  /// An idempotency key belongs to a name instead of its partition key, which has no records reserved.
  bool scopes_keys_by_name = false;
  /// An idempotency record holds the whole response, however long.
  bool keeps_whole_responses = false;
  /// The entry's wall time counts even if it goes back, and keys from a clock that is ahead are not spared.
  bool trusts_wall_time = false;

  // -- up to level 2 --
  /// Holds cover partition keys instead of spans, and work has no budget (claim_holds.cc).
  bool holds_claims = false;
  /// Expiries do not follow the voters' clocks when those go back.
  bool ignores_voters_clock = false;
  /// A condition or a read in a transaction takes a name of the other kind for missing.
  bool ignores_other_kind = false;
  /// `if_revision` can name the timestamp of the request itself.
  bool can_name_own_timestamp = false;

  // -- up to level 3 --
  /// Every request waits behind a queued read that it overlaps.
  bool waits_for_queued_reads = false;
  /// A sequence that is deleted or altered leaves its time to live behind (stale_expiries.h).
  bool leaves_stale_expiries = false;
  /// The history keeps a whole copy of a value that is appended to or kept.
  bool copies_extended_values = false;
  /// A step on a stream runs to its end although its transaction has used up its budget of work.
  bool finishes_doomed_steps = false;

  // -- up to level 4 --
  /// The history keeps a whole copy of a value that is partly overwritten, and every version that a
  /// transaction writes counts in full against its limit.
  bool copies_overwritten_values = false;
  /// A range deletion is not compared with the size of the history.
  bool ignores_history_limit = false;
  /// A hold does not record the level of its trial.
  bool omits_level_of_hold = false;
};

constexpr FormerRules former_rules(FeatureLevel level, Edition edition) {
  const bool is_early = edition != Edition::Current;
  return {.counts_records_singly = edition == Edition::First,
          .has_group_counter = is_early,
          .scopes_keys_by_name = is_early,
          .keeps_whole_responses = is_early,
          .trusts_wall_time = is_early,
          .holds_claims = level < kIsolationLevel,
          .ignores_voters_clock = level < kIsolationLevel,
          .ignores_other_kind = level < kIsolationLevel,
          .can_name_own_timestamp = level < kIsolationLevel,
          .waits_for_queued_reads = level < kCleanupLevel,
          .leaves_stale_expiries = level < kCleanupLevel,
          .copies_extended_values = level < kCleanupLevel,
          .finishes_doomed_steps = level < kCleanupLevel,
          .copies_overwritten_values = level < kUndoLevel,
          .ignores_history_limit = level < kUndoLevel,
          .omits_level_of_hold = level < kUndoLevel};
}

/// Whether any release writes this level into an entry.
constexpr bool is_recorded_in_entries(FeatureLevel level) { return level >= kIsolationLevel; }

/// An encoded entry shows its edition by the fields that it has.
constexpr Edition edition_of(bool counts_by_root, bool has_timed_keys_max) {
  if (counts_by_root) return Edition::Current;
  return has_timed_keys_max ? Edition::Second : Edition::First;
}

}  // namespace pawl::machine::legacy
