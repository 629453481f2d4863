#pragma once
// Source files, lines and inlined functions, from the DWARF of a program that has it. libdw reads that.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

struct Dwarf;

namespace pawl::sim::external {

class SourceLines {
 public:
  struct Frame {
    /// May be empty.
    std::string function;
    std::string path;
    int line = 0;
  };

  /// The descriptor must outlive this.
  explicit SourceLines(int descriptor);
  ~SourceLines();
  SourceLines(const SourceLines&) = delete;
  SourceLines& operator=(const SourceLines&) = delete;

  /// The inlined functions at this address from the innermost, and then their host. Empty without DWARF.
  std::vector<Frame> frames_at(std::uint64_t address) const;
  /// The source file of the function that begins at this address. Empty without DWARF.
  std::string path_at(std::uint64_t address) const;

 private:
  struct Range {
    std::uint64_t end = 0;
    /// The offset of a compilation unit.
    std::uint64_t unit = 0;
  };
  const Range* range_at(std::uint64_t address) const;

  /// Null without DWARF.
  Dwarf* dwarf_;
  /// By their first addresses. libdw's own index needs .debug_aranges, which clang and Go leave out.
  std::map<std::uint64_t, Range> ranges_;
};

}  // namespace pawl::sim::external
