#pragma once
// Rows of the replicated state as bytes. Within a group keys are ordered so: what belongs to no root, then
// slot by slot and root by root all that has a name, so that one range of keys holds what stands together.
//
//    'h'                                    the head
//    'k' order (8, BE)                      a remembered request; disks have pages of them (request_page.h)
//    'v' ...                                a row of the store (core/machine/store/row_tracker.cc); disks
//    have
//                                           blocks of small versions (version_block.h)
//    slot root 0 'c'                        the counter of a root
//    slot root 0 'l' name 0 token (8, BE)   a claim on a lock
//    slot root 0 's' name                   a sequence
//
// A slot is two bytes, BE, with the highest bit set. A name that is its own root is left out. Up to format 3
// of the folder no key had slot and root, and up to format 6 a sequence had its name in the value as well;
// those are read, too.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/row.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

/// Where the rows stand.
struct AppliedMark {
  LogIndex index;
  ClusterTime time;
  /// A leader's state, which was the one after an entry of this term, took the place of all rows here; 0:
  /// they came of the log.
  Term installed{};
  /// Which of its two ranges of keys holds the rows: a state that arrives is put into the other one.
  bool is_second_range = false;
  /// With `installed`: who belonged to the group there, as bytes (members.h); empty: those with whom it
  /// began.
  std::string members{};
  bool operator==(const AppliedMark&) const = default;
};

std::string encode_applied(const AppliedMark& mark);
std::expected<AppliedMark, WireError> decode_applied(std::string_view bytes);

std::string encode_row_key(const machine::RowKey& key);
std::expected<machine::RowKey, WireError> decode_row_key(std::string_view bytes);
/// No key of a name in this slot or a later one lies before it, and all others do.
std::string encode_slot(std::uint16_t slot);
/// Of the key of a remembered request; none: it is another row's.
std::optional<std::uint64_t> order_in_key(std::string_view bytes);

std::string encode_row(const machine::Row& row);

/// The same for sequences as they leave by thousands: each writes behind what stands there.
void append_row_key(const machine::SequenceView& sequence, std::string& bytes);
void append_row(const machine::SequenceView& sequence, std::string& bytes);

/// The row that lies under `key`. Errors: damaged, of a later version, or under another row's key.
std::expected<machine::Row, WireError> decode_row(std::string_view key, std::string_view value);
/// The same for sequences as they come back by millions: it points into `key` and to `parameters`, which are
/// filled. None: anything else lies there, and decode_row() says what.
std::optional<machine::SequenceView> view_row(std::string_view key, std::string_view value,
                                              machine::SequenceParameters& parameters);

}  // namespace pawl::wire
