#include "core/journal/record.h"

#include "core/wire/fixed_width.h"

namespace pawl::journal {

std::string encode_header(const Record& record) {
  std::string bytes;
  bytes.reserve(kRecordHeaderBytes);
  wire::append_little(bytes, record.content.size(), 4);
  wire::append_little(bytes, static_cast<std::uint64_t>(record.kind), 4);
  wire::append_little(bytes, record.group.value, 8);
  wire::append_little(bytes, record.term.value, 8);
  wire::append_little(bytes, record.number, 8);
  return bytes;
}

std::expected<Record, std::string> decode_record(std::string_view bytes) {
  if (bytes.size() < kRecordHeaderBytes) return std::unexpected("truncated record header");
  const std::uint64_t content = wire::read_little(bytes, 0, 4);
  const std::uint64_t kind = wire::read_little(bytes, 4, 4);
  if (content > bytes.size() - kRecordHeaderBytes) return std::unexpected("truncated record content");
  if (kind < static_cast<std::uint64_t>(RecordKind::HardState) ||
      kind > static_cast<std::uint64_t>(RecordKind::Reset)) {
    return std::unexpected("unknown record type " + std::to_string(kind) + ", written by a newer version");
  }
  return Record{.kind = static_cast<RecordKind>(kind),
                .group = {wire::read_little(bytes, 8, 8)},
                .term = {wire::read_little(bytes, 16, 8)},
                .number = wire::read_little(bytes, 24, 8),
                .content = bytes.substr(kRecordHeaderBytes, content)};
}

}  // namespace pawl::journal
