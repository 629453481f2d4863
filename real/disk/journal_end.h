#pragma once
// Where the journal ended at some moment. Its files are overwritten in place, so their names, sizes and times
// do not show that an older copy has replaced one; the batch numbers in them do.

#include <cstdint>
#include <optional>
#include <string>

#include "core/journal/sector.h"

namespace pawl::real {

struct JournalEnd {
  journal::SegmentId segment;
  std::uint64_t offset = 0;
  journal::BatchNumber batch;
};

/// The newest complete batch in the journal directory, which is durable when this returns. None if that
/// cannot be established. The node may be writing meanwhile.
std::optional<JournalEnd> find_journal_end(const std::string& path);

/// Whether valid but older data stands where `earlier` was. A missing or corrupt file does not count.
bool is_journal_rolled_back(const std::string& path, const JournalEnd& earlier);

}  // namespace pawl::real
