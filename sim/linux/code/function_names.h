#pragma once
// The names of a program's functions, from its symbol tables or from the table that Go keeps even in a
// stripped program.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/code/elf_file.h"

namespace pawl::sim::external {

class FunctionNames {
 public:
  struct Function {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    /// An offset in `names_`.
    std::uint64_t name = 0;
  };

  explicit FunctionNames(const ElfFile& file);

  /// Without parameters, template arguments or the path of a package. Empty if no symbol covers the address.
  std::string at(std::uint64_t address) const;
  /// As the file has it. Empty if no symbol covers the address.
  std::string_view symbol_at(std::uint64_t address) const;
  /// In the order of their addresses.
  const std::vector<Function>& functions() const { return functions_; }
  std::string_view symbol_of(const Function& function) const { return text_in(names_, function.name); }

 private:
  void add_symbols(const std::string& symbols, const std::string& names);
  void add_go_functions(const ElfFile& file);

  std::vector<Function> functions_;
  std::string names_;
};

/// As FunctionNames::at.
std::string readable_name(const std::string& symbol);
/// Such as "net/http". Empty for a symbol without one.
std::string_view go_package_of(std::string_view symbol);

}  // namespace pawl::sim::external
