#include "core/journal/salvage.h"

#include <optional>
#include <string_view>
#include <utility>

#include "core/journal/batch.h"
#include "core/wire/fixed_width.h"

namespace pawl::journal {
namespace {

/// Zeros, which are no valid sector, stand for the blocks that cannot be read.
std::string readable_bytes(const SegmentFiles& files, SegmentId segment) {
  if (const auto all = files.read(segment, 0, files.segment_bytes)) return std::string(*all);
  std::string bytes(files.segment_bytes, '\0');
  for (std::uint64_t at = 0; at < bytes.size(); at += kBlockBytes)
    if (const auto block = files.read(segment, at, kBlockBytes)) bytes.replace(at, kBlockBytes, *block);
  return bytes;
}

std::optional<IntactBatch> intact_batch_at(std::string_view bytes, SegmentId segment, std::uint64_t offset) {
  const auto writer_of = [&](std::uint64_t at) {
    return batch_of(bytes.substr(at, kSectorBytes), {segment, at / kSectorBytes});
  };
  const std::optional<BatchNumber> number = writer_of(offset);
  if (!number || *number == BatchNumber{}) return std::nullopt;
  // Otherwise this may be the middle of a batch, where a client's value could pass for records.
  if (offset != 0 && writer_of(offset - kSectorBytes) != number->previous()) return std::nullopt;
  const std::size_t records_bytes = wire::read_little(bytes, offset, kBatchHeaderBytes);
  const std::size_t size = batch_bytes(records_bytes);
  if (size > bytes.size() - offset) return std::nullopt;
  std::string contents;
  for (std::uint64_t at = offset; at < offset + size; at += kSectorBytes) {
    if (writer_of(at) != number) return std::nullopt;
    contents.append(bytes.substr(at, kContentBytes));
  }
  return IntactBatch{*number, offset, contents.substr(kBatchHeaderBytes, records_bytes)};
}

}  // namespace

std::vector<IntactBatch> intact_batches(const SegmentFiles& files, SegmentId segment) {
  const std::string bytes = readable_bytes(files, segment);
  std::vector<IntactBatch> batches;
  for (std::uint64_t offset = 0; offset < bytes.size();) {
    std::optional<IntactBatch> batch = intact_batch_at(bytes, segment, offset);
    offset += batch ? batch_bytes(batch->records.size()) : kBlockBytes;
    if (batch) batches.push_back(*std::move(batch));
  }
  return batches;
}

std::expected<std::map<GroupId, std::vector<StoredLog>>, std::string> salvage(const SegmentFiles& files) {
  std::map<BatchNumber, std::string> batches;
  for (const SegmentId segment : files.ids)
    for (IntactBatch& batch : intact_batches(files, segment))
      batches.emplace(batch.number, std::move(batch.records));

  std::map<GroupId, std::vector<StoredLog>> fragments;
  std::map<GroupId, Replay> replays;
  const auto end_run = [&] {
    for (auto& [group, replay] : std::exchange(replays, {}))
      fragments[group].push_back(std::move(replay).take_unchecked());
  };
  for (BatchNumber previous; !batches.empty();) {
    const auto batch = batches.extract(batches.begin());
    if (batch.key() != std::exchange(previous, batch.key()).next()) end_run();
    for (std::string_view rest = batch.mapped(); !rest.empty();) {
      const auto record = decode_record(rest);
      if (!record) return std::unexpected(record.error());
      // A record that contradicts the earlier ones comes from a file of another history.
      if (!replays[record->group].take(*record)) end_run();
      rest.remove_prefix(kRecordHeaderBytes + record->content.size());
    }
  }
  end_run();
  return fragments;
}

}  // namespace pawl::journal
