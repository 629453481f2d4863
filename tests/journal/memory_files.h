#pragma once
// A journal's files in memory: a disk that does what a test wants done.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/journal/journal.h"

namespace pawl::journal {

inline constexpr std::uint64_t kSegmentBytes = 3 * kBlockBytes;

struct MemoryFiles {
  /// By segment.
  std::map<SegmentId, std::string> files;

  void make(SegmentId id) {
    std::string& file = files[id];
    file.resize(kSegmentBytes);
    fill_blank(file, {id, 0});
  }

  void write(const Journal::Write& write) {
    if (write.makes_segment) make(write.segment);
    files.at(write.segment).replace(write.offset, write.bytes.size(), write.bytes);
  }

  SegmentFiles for_reading() const {
    SegmentFiles segments{.ids = {}, .segment_bytes = kSegmentBytes, .read = {}};
    for (const auto& [id, bytes] : files) segments.ids.push_back(id);
    segments.read = [this](SegmentId id, std::uint64_t offset,
                           std::uint64_t count) -> std::expected<std::string_view, std::string> {
      const std::string_view file = files.at(id);
      if (offset + count > file.size()) return std::unexpected("the segment is too short");
      return file.substr(offset, count);
    };
    return segments;
  }

  std::expected<Recovered, Damage> recover() const { return journal::recover(for_reading()); }

  void blank(const TornArea& torn) {
    const std::span<char> file(files.at(torn.segment));
    fill_blank(file.subspan(torn.offset, torn.bytes), {torn.segment, torn.offset / kSectorBytes});
  }
};

inline Record entry(std::uint64_t index, std::uint64_t term, std::string_view content) {
  return {.kind = RecordKind::Entry, .term = {term}, .number = index, .content = content};
}
inline Record truncate(std::uint64_t from) {
  return {.kind = RecordKind::Truncate, .term = {}, .number = from, .content = {}};
}
inline Record hard(std::uint64_t term, std::uint64_t voted_for) {
  return {.kind = RecordKind::HardState, .term = {term}, .number = voted_for, .content = {}};
}
inline Record reset(std::uint64_t index, std::uint64_t term, std::string_view members) {
  return {.kind = RecordKind::Reset, .term = {term}, .number = index, .content = members};
}
inline Record base(std::uint64_t index, std::uint64_t term) {
  return {.kind = RecordKind::Base, .term = {term}, .number = index, .content = {}};
}

}  // namespace pawl::journal
