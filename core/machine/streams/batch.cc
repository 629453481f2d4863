#include "core/machine/streams/batch.h"

#include <string>

#include "core/machine/store/operations.h"

namespace pawl::store {
namespace {

constexpr std::size_t kItemLengthBytes = 4;
/// At least what a record takes in a response besides its key and value.
constexpr std::size_t kRecordOverheadBytes = 40;

void add_item(std::string& batch, std::string_view item) {
  for (std::size_t at = 0; at < kItemLengthBytes; ++at)
    batch.push_back(static_cast<char>(item.size() >> 8 * at));
  batch += item;
}

}  // namespace

std::optional<std::string_view> take_item(std::string_view& batch) {
  if (batch.size() < kItemLengthBytes) return std::nullopt;
  std::size_t length = 0;
  for (std::size_t at = 0; at < kItemLengthBytes; ++at)
    length |= std::size_t{static_cast<unsigned char>(batch[at])} << 8 * at;
  if (length > batch.size() - kItemLengthBytes) return std::nullopt;
  const std::string_view item = batch.substr(kItemLengthBytes, length);
  batch.remove_prefix(kItemLengthBytes + length);
  return item;
}

std::uint64_t record_count(std::string_view batch) {
  std::uint64_t items = 0;
  while (take_item(batch)) ++items;
  return batch.empty() && items > 0 ? items - 1 : 0;
}

std::string_view record_key(std::string_view batch) { return take_item(batch).value_or(""); }

void pack(AppendStreamRequest& append) {
  if (!append.batch.empty()) return;
  std::size_t size = kItemLengthBytes + append.key.size();
  for (const std::string& value : append.values) size += kItemLengthBytes + value.size();
  std::string batch;
  batch.reserve(size);
  add_item(batch, append.key);
  for (const std::string& value : append.values) add_item(batch, value);
  append.batch = Bytes(batch);
  append.key.clear();
  append.values = std::vector<std::string>();
}

ReadStreamReply unpacked(const ReadStreamReply& stored) {
  ReadStreamReply page{
      .next_offset = stored.next_offset, .state = stored.state, .stream_id = stored.stream_id};
  const std::uint32_t partition = stored.state ? stored.state->partition : 0;
  std::size_t bytes = 0;
  for (const StoredBatch& each : stored.batches) {
    std::string_view rest = each.batch.view();
    const std::string key(take_item(rest).value_or(""));
    for (std::uint64_t offset = each.offset; offset < page.next_offset; ++offset) {
      const auto value = take_item(rest);
      if (!value) break;
      if (offset < each.offset + each.skip) continue;
      bytes += kRecordOverheadBytes + key.size() + value->size();
      if (bytes > kPageBytesMax)
        page.next_offset = offset;
      else
        page.records.push_back({partition, offset, key, std::string(*value), each.timestamp});
    }
  }
  return page;
}

}  // namespace pawl::store
