#include "sim/linux/code/function_names.h"

#include <cxxabi.h>

#include <cstdlib>
#include <memory>

#include "sim/linux/code/frame_rules.h"

namespace pawl::sim::external {
namespace {

/// Without anything in brackets, and without the return type that the name of a template has.
std::string bare_cpp_name(std::string_view full) {
  std::string name;
  int depth = 0;
  for (const char letter : full) {
    if (letter == '<' || letter == '(' || letter == '[') ++depth;
    if (depth == 0) name += letter;
    if (letter == '>' || letter == ')' || letter == ']') depth = std::max(depth - 1, 0);
  }
  const auto remove_all = [&](std::string_view part, std::size_t kept) {
    for (std::size_t at = 0; (at = name.find(part)) != std::string::npos;) name.erase(at, part.size() - kept);
  };
  remove_all(" const", 0);
  // What is left of an anonymous namespace.
  remove_all("::::", 2);
  name.erase(name.find_last_not_of(" &") + 1);
  name.erase(0, name.find_last_of(' ') + 1);
  return name.erase(0, name.find_first_not_of(':'));
}

std::string go_function_table(const ElfFile& file) {
  for (const char* const name : {".gopclntab", ".data.rel.ro.gopclntab"})
    if (file.has_section(name)) return file.section(name);
  if (!is_go_program(file)) return {};
  // Before Go 1.26, the C linker merges the table of a position-independent program into this section.
  const std::string data = file.section(".data.rel.ro");
  const std::size_t after_first_byte = data.find(std::string_view("\xff\xff\xff\0\0\x01\x08", 7), 1);
  return after_first_byte == std::string::npos ? "" : data.substr(after_first_byte - 1);
}

}  // namespace

std::string readable_name(const std::string& symbol) {
  if (!symbol.starts_with("_Z")) return symbol.substr(symbol.substr(0, symbol.find('[')).rfind('/') + 1);
  const std::unique_ptr<char, void (*)(void*)> full(
      abi::__cxa_demangle(symbol.c_str(), nullptr, nullptr, nullptr), std::free);
  return full ? bare_cpp_name(full.get()) : symbol;
}

std::string_view go_package_of(std::string_view symbol) {
  symbol = symbol.substr(0, symbol.find_first_of("[("));
  const std::size_t dot = symbol.find('.', symbol.rfind('/') + 1);
  return dot == std::string_view::npos ? std::string_view() : symbol.substr(0, dot);
}

FunctionNames::FunctionNames(const ElfFile& file) {
  add_symbols(file.section(".symtab"), file.section(".strtab"));
  if (functions_.empty()) {
    add_symbols(file.section(".dynsym"), file.section(".dynstr"));
    add_go_functions(file);
  }
  std::ranges::sort(functions_, {}, [](const Function& each) { return std::pair(each.begin, each.name); });
}

std::string FunctionNames::at(std::uint64_t address) const {
  return readable_name(std::string(symbol_at(address)));
}

std::string_view FunctionNames::symbol_at(std::uint64_t address) const {
  const auto after = std::ranges::upper_bound(functions_, address, {}, &Function::begin);
  if (after == functions_.begin() || address >= std::prev(after)->end) return {};
  return symbol_of(*std::prev(after));
}

void FunctionNames::add_symbols(const std::string& symbols, const std::string& names) {
  for (std::size_t at = 0; at < symbols.size(); at += sizeof(Elf64_Sym)) {
    const auto symbol = value_in<Elf64_Sym>(symbols, at);
    if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_size > 0)
      functions_.push_back(
          {symbol.st_value, symbol.st_value + symbol.st_size, names_.size() + symbol.st_name});
  }
  names_ += names;
}

/// Go's package debug/gosym describes the formats.
void FunctionNames::add_go_functions(const ElfFile& file) {
  const std::string table = go_function_table(file);
  constexpr std::uint32_t kSince1_2 = 0xfffffffb;
  constexpr std::uint32_t kSince1_16 = 0xfffffffa;
  constexpr std::uint32_t kSince1_18 = 0xfffffff0;
  constexpr std::uint32_t kSince1_20 = 0xfffffff1;
  const auto format = value_in<std::uint32_t>(table, 0);
  const bool is_compact = format == kSince1_18 || format == kSince1_20;
  if (!is_compact && format != kSince1_2 && format != kSince1_16) return;
  const auto header_word = [&](std::uint64_t index) { return value_in<std::uint64_t>(table, 8 + 8 * index); };
  // Since Go 1.26, only runtime.moduledata says where the code begins.
  constexpr std::uint64_t kTextInModule = 176;
  const std::uint64_t text =
      is_compact
          ? std::max(header_word(2), value_in<std::uint64_t>(file.section(".go.module"), kTextInModule))
          : 0;
  const std::uint64_t names = format == kSince1_2 ? 0 : header_word(is_compact ? 3 : 2);
  const std::uint64_t records = format == kSince1_2 ? 0 : header_word(is_compact ? 7 : 6);
  // Pairs of an address and the offset of a record, which begins with that address and the offset of a name.
  const std::uint64_t pairs = format == kSince1_2 ? 16 : records;
  const std::uint64_t width = is_compact ? 4 : 8;
  const auto field = [&](std::uint64_t index) -> std::uint64_t {
    const std::uint64_t at = pairs + index * width;
    return is_compact ? value_in<std::uint32_t>(table, at) : value_in<std::uint64_t>(table, at);
  };
  if (is_compact && text == 0) return;
  for (std::uint64_t i = 0; i < std::min(header_word(0), table.size() / (2 * width)); ++i) {
    const auto name = value_in<std::uint32_t>(table, records + field(2 * i + 1) + width);
    functions_.push_back({text + field(2 * i), text + field(2 * i + 2), names_.size() + names + name});
  }
  names_ += table;
}

}  // namespace pawl::sim::external
