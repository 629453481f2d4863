#include "core/machine/ranges/directory.h"

#include "core/base/marks.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/ranges/routing.h"

namespace pawl::store {
namespace {

void measure_range(const Space& space, RangeInfo& range) {
  space.for_each_live({range.start, range.end}, [&](const VersionPtr& it) {
    ++range.keys;
    range.bytes += it->key().size() + it->stored_size();
    return true;
  });
}

std::string middle_key(const Space& space, const RangeInfo& range) {
  const Version* middle = nullptr;
  std::uint64_t before = 0;
  space.for_each_live({range.start, range.end}, [&](const VersionPtr& it) {
    if (before != 0) middle = it.get();
    return 2 * std::exchange(before, before + it->key().size() + it->stored_size()) < range.bytes;
  });
  return middle == nullptr ? "" : std::string(middle->key());
}

RangeChangeReply count_ranges(const ranges::RangeEditor& editor) {
  RangeChangeReply reply;
  for (const ranges::Range& range : editor.table().overlapping({})) {
    ++reply.ranges;
    if (range.moving_to) ++reply.moving;
  }
  return reply;
}

/// A move that is interrupted leaves an extra range.
const tunable::Limit kRangesWithInterruptedMovesMax({"limit.ranges-with-interrupted-moves", 320, 6, 8});

std::unexpected<Error> too_many_ranges() {
  return std::unexpected(Error{
      ErrorCode::Exhausted,
      "a space has at most " + std::to_string(ranges::kRangesMax.value()) + " ranges; merge some first"});
}

}  // namespace

Result<ListRangesReply> execute(const Reader& reader, const ListRangesRequest& list) {
  const Space& space = reader.keys.space(list.space);
  if (list.group) {
    RangeInfo range{list.start, list.end, list.group};
    measure_range(space, range);
    return ListRangesReply{{range}, middle_key(space, range)};
  }
  const ranges::RangeTable table(reader.keys, list.space);
  const std::uint64_t timestamp = list.as_of == 0 ? reader.keys.clock() : list.as_of;
  if (timestamp > reader.keys.clock()) return std::unexpected(future_revision(reader.keys.clock()));
  if (timestamp < table.head().first_read) return std::unexpected(compacted(table.head().first_read));
  ListRangesReply reply{table.directory(timestamp)};
  if (!list.omit_sizes && list.as_of == 0)
    for (RangeInfo& range : reply.ranges) measure_range(space, range);
  return reply;
}

Result<RangeChangeReply> execute(Writer& writer, const SplitRangeRequest& split) {
  const ranges::RangeEditor editor{writer.keys, split.space, writer.timestamp};
  auto lower = editor.ending_at(split.key);
  if (ranges::kRangesMax.is_exceeded_by(count_ranges(editor).ranges + (lower ? 0 : 1)))
    return too_many_ranges();
  PAWL_SOMETIMES("ranges.range-is-split");
  editor.cut(split.key, false);
  if (lower && std::exchange(lower->has_temporary_end, false)) editor.put(*lower);
  if (!split.group) return count_ranges(editor);
  return execute(writer, MoveRangeRequest{split.space, split.key, split.group});
}

Result<RangeChangeReply> execute(Writer& writer, const MergeRangesRequest& merge) {
  const ranges::RangeEditor editor{writer.keys, merge.space, writer.timestamp};
  if (!editor.ending_at(merge.key))
    return std::unexpected(Error{ErrorCode::NotFound, "no range begins at this key"});
  if (editor.merge_at(merge.key)) return count_ranges(editor);
  return std::unexpected(
      Error{ErrorCode::Conflict, "move both ranges to the same group before merging them"});
}

Result<RangeChangeReply> execute(Writer& writer, const MoveRangeRequest& move) {
  const ranges::RangeEditor editor{writer.keys, move.space, writer.timestamp};
  ranges::Range range = editor.containing(move.key);
  if (move.group && kRangesWithInterruptedMovesMax.is_reached_by(count_ranges(editor).ranges))
    return too_many_ranges();
  range.moving_to = move.group == range.owner ? std::nullopt : move.group;
  editor.put(range);
  return count_ranges(editor);
}

}  // namespace pawl::store
