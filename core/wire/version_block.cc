#include "core/wire/version_block.h"

#include "core/machine/store/row_tracker.h"
#include "core/wire/commit.pb.h"
#include "core/wire/field_reader.h"
#include "core/wire/field_writer.h"
#include "core/wire/fixed_width.h"
#include "core/wire/row.h"
#include "core/wire/row.pb.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

constexpr std::size_t kMaskBytes = kBlockVersionsMax / 8;

store::Position position_in(std::string_view version) {
  using Fields = commit_proto::VersionRow;
  FieldReader from(version);
  for (const int text : {Fields::kSpaceFieldNumber, Fields::kKeyFieldNumber, Fields::kValueFieldNumber})
    from.message(text);
  const std::uint64_t revision = from.varint(Fields::kRevisionFieldNumber);
  return {revision, static_cast<std::uint32_t>(from.varint(Fields::kOrdinalFieldNumber))};
}

}  // namespace

std::string encode_version_key(std::string_view space, store::Position position) {
  return encode_row_key(store::version_row_key(space, position));
}

std::string encode_block_key(const BlockKey& key) {
  return encode_version_key(key.space, key.first) + static_cast<char>(key.part);
}

std::optional<BlockKey> decode_block_key(std::string_view key) {
  constexpr std::string_view kPrefix = "vs";
  // A zero, the revision, the ordinal and the part.
  constexpr std::size_t kTailBytes = 14;
  if (!key.starts_with(kPrefix)) return std::nullopt;
  const std::size_t end = key.find('\0');
  if (end == std::string_view::npos || key.size() - end != kTailBytes) return std::nullopt;
  const auto part = static_cast<BlockKey::Part>(key.back());
  if (part != BlockKey::Part::Mask && part != BlockKey::Part::Versions) return std::nullopt;
  return BlockKey{.space = key.substr(kPrefix.size(), end - kPrefix.size()),
                  .first = {read_ordered(key.substr(end + 1)),
                            static_cast<std::uint32_t>(read_ordered(key.substr(end + 5)))},
                  .part = part};
}

std::string encode_mask(const RemovalMask& mask) {
  std::string bytes;
  for (std::size_t bit = 0; bit < mask.size(); bit += 64)
    append_little(bytes, ((mask >> bit) & RemovalMask(UINT64_MAX)).to_ullong(), 8);
  return bytes;
}

std::expected<RemovalMask, WireError> decode_mask(std::string_view bytes) {
  if (bytes.size() != kMaskBytes) return wrong("version block: the mask has the wrong length");
  RemovalMask mask;
  for (std::size_t at = 0; at < kMaskBytes; at += 8)
    mask |= RemovalMask(read_little(bytes, at, 8)) << (8 * at);
  return mask;
}

void append_version(std::string_view space, const store::Version& version, std::string& bytes) {
  FieldWriter(bytes).message(proto::Row::kVersionFieldNumber,
                             [&] { append_version_fields(space, version, bytes); });
}

std::expected<std::vector<BlockVersion>, WireError> split_block(store::Position first,
                                                                std::string_view block) {
  std::vector<BlockVersion> versions;
  for (FieldReader rows(block); !rows.rest().empty();) {
    const std::string_view before = rows.rest();
    const auto version = rows.message(proto::Row::kVersionFieldNumber);
    if (!version || versions.size() == kBlockVersionsMax) return wrong("version block: corrupt");
    const store::Position position = position_in(*version);
    if (versions.empty() ? position != first : position <= versions.back().position)
      return wrong("version block: a version is out of order");
    if (position.revision - first.revision > kBlockRevisionsMax)
      return wrong("version block: a revision is out of range");
    versions.push_back({position, before.substr(0, before.size() - rows.rest().size())});
  }
  if (versions.empty()) return wrong("version block: empty");
  return versions;
}

}  // namespace pawl::wire
