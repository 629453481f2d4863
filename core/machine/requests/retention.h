#pragma once
// How long and how much of answered requests is remembered. Leaders write it on their entries, so members
// forget alike, whatever each was told and whichever version each is.

#include <cstdint>

#include "core/base/time.h"

namespace pawl::machine {

struct Retention {
  Duration time = seconds(24 * 3600);
  /// Places (request_table.h) for requests under keys that carry their time; at least one. Where there are no
  /// more, the root that has most forgets its oldest.
  std::uint64_t timed_max = 10'000'000;
  /// The same under free-form keys, of which none is forgotten before its time: new ones are refused
  /// (KeysFull) on roots that have their share.
  std::uint64_t free_form_max = 1'000'000;
  /// A key's own time may lie so far ahead of the cluster's calendar.
  Duration key_ahead_max = seconds(60);
  /// Of a longer answer (RequestTable::bytes_of) only the revision is kept, and a repetition is told
  /// AlreadyDone.
  std::uint64_t answer_bytes_max = 256;
  /// Older versions of keys are dropped beyond this age, or while they take more memory than this.
  Duration history_time = seconds(3600);
  std::uint64_t history_bytes = 256U << 20U;
  bool operator==(const Retention&) const = default;
};

/// For how long a port's key is remembered (request_key.h).
Duration port_key_time(const Retention& retention);

}  // namespace pawl::machine
