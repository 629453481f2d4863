#pragma once
// What the journal is told, as records within batches. All numbers little-endian:
//
//    0          4       8                16               24               32
//    +----------+-------+----------------+----------------+----------------+-------------
//    | content's| kind  | group          | term           | number         | content
//    | bytes    |       |                |                |                |
//    +----------+-------+----------------+----------------+----------------+-------------

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace pawl::journal {

/// Each with what term, number and content mean. What does not stand here is 0 or empty.
enum class RecordKind : std::uint32_t {
  HardState = 1,  ///< the term, and as number for whom this node voted in it
  Base = 2,  ///< term and index of the position before the first entry that still counts, and as content who
             ///< belonged to the group there (core/wire/members.h); empty: those with whom it began
  Truncate = 3,  ///< as number the index from which on no earlier entry counts
  Entry = 4,     ///< term, index, and the entry's bytes (core/wire/entry.h)
  Segment = 5,   ///< as number the first batch that still counts, as term the next segment; begins each one
  Reset = 6,     ///< as Base, and no earlier entry counts: the log begins anew behind that position
};

struct Record {
  RecordKind kind = RecordKind::HardState;
  GroupId group = kFirstGroup;
  Term term;
  std::uint64_t number = 0;
  /// Borrowed.
  std::string_view content;
  bool operator==(const Record&) const = default;
};

inline constexpr std::size_t kRecordHeaderBytes = 32;

/// The header; the content follows it as it is.
std::string encode_header(const Record& record);

/// The record at the beginning of `bytes`; its content points there. The error names the field.
std::expected<Record, std::string> decode_record(std::string_view bytes);

}  // namespace pawl::journal
