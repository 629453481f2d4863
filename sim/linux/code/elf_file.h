#pragma once
// Reads parts of a program or a library. The file is the user's, so it may be anything: what cannot be read
// is empty or zero. Addresses are those in the file, before it is loaded.

#include <elf.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// Zero if the bytes end before the value does.
template <class T>
T value_in(std::string_view bytes, std::uint64_t offset) {
  T value{};
  if (offset <= bytes.size() && sizeof value <= bytes.size() - offset)
    std::memcpy(&value, bytes.data() + offset, sizeof value);
  return value;
}

/// Up to the next zero byte.
inline std::string_view text_in(std::string_view bytes, std::uint64_t offset) {
  bytes.remove_prefix(std::min<std::uint64_t>(offset, bytes.size()));
  return bytes.substr(0, bytes.find('\0'));
}

class ElfFile {
 public:
  explicit ElfFile(const std::string& path);

  int descriptor() const { return file_.get(); }
  /// What to add to the file's addresses, if its executable segment is mapped at `address` from `offset` on.
  std::optional<std::uint64_t> bias_of_code(std::uint64_t address, std::uint64_t offset) const;
  std::optional<std::uint64_t> address_of_offset(std::uint64_t offset) const;
  /// May be shorter than `size`.
  std::string bytes_at(std::uint64_t address, std::uint64_t size) const;
  /// The address of .eh_frame_hdr.
  std::optional<std::uint64_t> frame_index() const;
  bool has_section(const std::string& name) const { return sections_.contains(name); }
  std::string section(const std::string& name) const;

 private:
  std::string read(std::uint64_t offset, std::uint64_t size) const;

  FileDescriptor file_;
  std::uint64_t size_ = 0;
  std::vector<Elf64_Phdr> segments_;
  std::map<std::string, Elf64_Shdr> sections_;
};

}  // namespace pawl::sim::external
