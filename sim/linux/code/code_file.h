#pragma once
// A program or a library as holds see it: its functions, their points and their names. The bounds of
// functions come from .eh_frame and from Go's table, which even a stripped file has.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/code/code_points.h"
#include "sim/linux/code/function_names.h"
#include "sim/linux/code/source_lines.h"

namespace pawl::sim::external {

/// Addresses are those in the file. It reads each part when that is first needed.
class CodeFile {
 public:
  struct Function {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    /// It belongs to the C library, Go's runtime or the like, for which the program's calls stand.
    bool is_runtime = false;
    /// It is written in Go, and no part of the standard library.
    bool is_own = false;
    std::optional<std::vector<CodePoint>> points{};
  };

  /// The file lives as long as this thread, so all of its runs share it. `is_temporary` says that the path
  /// lies on a simulated disk, where each run has another copy.
  static CodeFile& at(const std::string& path, bool is_temporary);
  CodeFile(std::string name, const std::string& path);

  /// As in CodePlace.
  const std::string& name() const { return name_; }
  const ElfFile& elf() const { return elf_; }
  /// In the order of their addresses.
  std::vector<Function>& functions();
  /// Null if none holds the address.
  Function* function_at(std::uint64_t address);
  const std::vector<CodePoint>& points_of(Function& function);
  /// Null if no point begins there.
  const CodePoint* point_at(std::uint64_t address);
  const FunctionNames& names();
  const SourceLines& source();

 private:
  std::string name_;
  ElfFile elf_;
  std::optional<std::vector<Function>> functions_;
  std::optional<FunctionNames> names_;
  std::optional<SourceLines> source_;
};

struct CodeAddress {
  CodeFile* file = nullptr;
  std::uint64_t address = 0;
  /// The order differs between runs, so it must decide nothing.
  auto operator<=>(const CodeAddress&) const = default;
};

/// The last part of the path, as one word of a list of choices.
std::string code_file_name(const std::string& path);

/// Such as "Store::put (store.cc:88) < serve (main.cc:12)". The stack begins with its innermost
/// address.
std::string code_text(const std::vector<CodeAddress>& stack, bool with_source);

}  // namespace pawl::sim::external
