#include "sim/linux/code/frame_rules.h"

#include <numeric>
#include <utility>
#include <vector>

namespace pawl::sim::external {
namespace {

// DWARF's numbers for x86-64.
constexpr std::uint64_t kDwarfRbp = 6;
constexpr std::uint64_t kDwarfRsp = 7;
constexpr std::uint64_t kDwarfReturnAddress = 16;

/// Reads zeros after the end.
class DwarfReader {
 public:
  explicit DwarfReader(std::string_view bytes) : rest_(bytes) {}

  bool is_at_end() const { return rest_.empty(); }
  void skip(std::uint64_t size) { rest_.remove_prefix(std::min<std::uint64_t>(size, rest_.size())); }
  template <class T>
  T fixed() {
    const T value = value_in<T>(rest_, 0);
    skip(sizeof value);
    return value;
  }
  std::string_view text() {
    const std::string_view found = text_in(rest_, 0);
    skip(found.size() + 1);
    return found;
  }
  std::uint64_t unsigned_number() { return leb128(false); }
  /// In two's complement, so that no arithmetic on a bad file is undefined.
  std::uint64_t signed_number() { return leb128(true); }

 private:
  std::uint64_t leb128(bool is_signed) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const std::uint64_t byte = fixed<std::uint8_t>();
      value |= (byte & 0x7fU) << shift;
      if ((byte & 0x80U) != 0) continue;
      if (is_signed && (byte & 0x40U) != 0 && shift + 7 < 64) value |= UINT64_MAX << (shift + 7);
      break;
    }
    return value;
  }

  std::string_view rest_;
};

/// Runs the instructions of a CIE and an FDE up to one address.
class FrameProgram {
 public:
  FrameProgram(std::uint64_t code_unit, std::uint64_t data_unit, std::uint64_t distance)
      : code_unit_(code_unit), data_unit_(data_unit), distance_(distance) {}

  void run(DwarfReader in) {
    while (!in.is_at_end() && position_ <= distance_ && is_understood_) step(in);
    first_row_ = first_row_.value_or(row_);
  }

  std::optional<FrameRule> rule() const {
    if (!is_understood_ || !row_.has_caller || (row_.base != kDwarfRbp && row_.base != kDwarfRsp))
      return std::nullopt;
    return FrameRule{row_.base == kDwarfRbp, static_cast<std::int64_t>(row_.offset), row_.saved_rbp};
  }

 private:
  struct Row {
    std::uint64_t base = 0;
    std::uint64_t offset = 0;
    std::optional<std::int64_t> saved_rbp{};
    bool has_caller = true;
  };
  /// DW_CFA_*. The last three have an operand in their low six bits.
  enum Operation : std::uint8_t {
    kNop = 0x00,
    kAdvance1 = 0x02,
    kAdvance2 = 0x03,
    kAdvance4 = 0x04,
    kUndefined = 0x07,
    kRememberState = 0x0a,
    kRestoreState = 0x0b,
    kDefine = 0x0c,
    kDefineRegister = 0x0d,
    kDefineOffset = 0x0e,
    kSaveSigned = 0x11,
    kArgumentsSize = 0x2e,
    kAdvance = 0x40,
    kSave = 0x80,
    kRestore = 0xc0,
  };

  void step(DwarfReader& in) {
    const auto byte = in.fixed<std::uint8_t>();
    const std::uint64_t operand = byte & 0x3fU;
    switch (byte < kAdvance ? byte : byte & 0xc0U) {
      case kNop: break;
      case kAdvance: position_ += operand * code_unit_; break;
      case kAdvance1: position_ += in.fixed<std::uint8_t>() * code_unit_; break;
      case kAdvance2: position_ += in.fixed<std::uint16_t>() * code_unit_; break;
      case kAdvance4: position_ += in.fixed<std::uint32_t>() * code_unit_; break;
      case kSave: save(operand, in.unsigned_number()); break;
      case kSaveSigned: {
        const std::uint64_t saved = in.unsigned_number();
        save(saved, in.signed_number());
        break;
      }
      case kRestore:
        if (operand == kDwarfRbp) row_.saved_rbp = first_row_.value_or(Row{}).saved_rbp;
        break;
      case kUndefined:
        if (in.unsigned_number() == kDwarfReturnAddress) row_.has_caller = false;
        break;
      case kRememberState: remembered_.push_back(row_); break;
      case kRestoreState:
        is_understood_ = !remembered_.empty();
        if (!is_understood_) break;
        row_ = remembered_.back();
        remembered_.pop_back();
        break;
      case kDefine: row_.base = in.unsigned_number(); [[fallthrough]];
      case kDefineOffset: row_.offset = in.unsigned_number(); break;
      case kDefineRegister: row_.base = in.unsigned_number(); break;
      case kArgumentsSize: in.unsigned_number(); break;
      default: is_understood_ = false;
    }
  }

  void save(std::uint64_t saved, std::uint64_t units) {
    if (saved == kDwarfRbp) row_.saved_rbp = static_cast<std::int64_t>(units * data_unit_);
  }

  std::uint64_t code_unit_;
  std::uint64_t data_unit_;
  /// Both from the start of the function.
  std::uint64_t distance_;
  std::uint64_t position_ = 0;
  Row row_;
  /// As the CIE leaves it.
  std::optional<Row> first_row_;
  std::vector<Row> remembered_;
  bool is_understood_ = true;
};

std::uint64_t relative_to(std::uint64_t base, std::int32_t offset) {
  return base + static_cast<std::uint64_t>(std::int64_t{offset});
}

/// Of .eh_frame_hdr: version 1, and the only encodings that linkers use.
constexpr std::string_view kIndexStart = "\x01\x1b\x03\x3b";
constexpr std::uint64_t kIndexHeaderSize = 12;
constexpr std::uint64_t kIndexEntrySize = 8;

/// The address of the FDE of the last function that starts at or before this address.
std::optional<std::uint64_t> find_frame_entry(const ElfFile& file, std::uint64_t address) {
  const std::optional<std::uint64_t> index = file.frame_index();
  const std::string header = index ? file.bytes_at(*index, kIndexHeaderSize) : "";
  if (!header.starts_with(kIndexStart)) return std::nullopt;
  std::optional<std::uint64_t> found;
  for (std::uint64_t low = 0, high = value_in<std::uint32_t>(header, 8); low < high;) {
    const std::uint64_t middle = std::midpoint(low, high);
    const std::string entry =
        file.bytes_at(*index + kIndexHeaderSize + middle * kIndexEntrySize, kIndexEntrySize);
    if (relative_to(*index, value_in<std::int32_t>(entry, 0)) > address) {
      high = middle;
    } else {
      found = relative_to(*index, value_in<std::int32_t>(entry, 4));
      low = middle + 1;
    }
  }
  return found;
}

/// A CIE or an FDE, without its length.
std::string frame_record_at(const ElfFile& file, std::uint64_t address) {
  return file.bytes_at(address + 4, value_in<std::uint32_t>(file.bytes_at(address, 4), 0));
}

std::optional<FrameRule> rule_from_frame_information(const ElfFile& file, std::uint64_t address) {
  const std::optional<std::uint64_t> entry_address = find_frame_entry(file, address);
  if (!entry_address) return std::nullopt;
  const std::string entry_bytes = frame_record_at(file, *entry_address);
  DwarfReader entry(entry_bytes);
  const std::string common_bytes = frame_record_at(file, *entry_address + 4 - entry.fixed<std::uint32_t>());
  const std::uint64_t distance = address - relative_to(*entry_address + 8, entry.fixed<std::int32_t>());
  if (distance >= entry.fixed<std::uint32_t>()) return std::nullopt;
  entry.skip(entry.unsigned_number());

  DwarfReader common(common_bytes);
  // Its ID and its version.
  common.skip(5);
  if (!common.text().starts_with('z')) return std::nullopt;
  const std::uint64_t code_unit = common.unsigned_number();
  const std::uint64_t data_unit = common.signed_number();
  if (common.unsigned_number() != kDwarfReturnAddress) return std::nullopt;
  common.skip(common.unsigned_number());

  FrameProgram program(code_unit, data_unit, distance);
  program.run(common);
  program.run(entry);
  return program.rule();
}

}  // namespace

std::optional<FrameRule> frame_rule_at(const ElfFile& file, std::uint64_t address) {
  if (auto rule = rule_from_frame_information(file, address)) return rule;
  if (!is_go_program(file)) return std::nullopt;
  return FrameRule{.is_based_on_rbp = true, .offset = 16, .saved_rbp = -16};
}

std::vector<std::pair<std::uint64_t, std::uint64_t>> functions_with_frames(const ElfFile& file) {
  const std::optional<std::uint64_t> index = file.frame_index();
  const std::string header = index ? file.bytes_at(*index, kIndexHeaderSize) : "";
  if (!header.starts_with(kIndexStart)) return {};
  const std::string table =
      file.bytes_at(*index + kIndexHeaderSize, value_in<std::uint32_t>(header, 8) * kIndexEntrySize);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> functions;
  for (std::uint64_t at = 0; at < table.size(); at += kIndexEntrySize) {
    const std::uint64_t begin = relative_to(*index, value_in<std::int32_t>(table, at));
    // An FDE begins with its length, its CIE, and the start and size of its function.
    const std::string entry = file.bytes_at(relative_to(*index, value_in<std::int32_t>(table, at + 4)), 16);
    functions.emplace_back(begin, begin + value_in<std::uint32_t>(entry, 12));
  }
  return functions;
}

bool is_go_program(const ElfFile& file) {
  return file.has_section(".go.buildinfo") || file.has_section(".note.go.buildid");
}

}  // namespace pawl::sim::external
