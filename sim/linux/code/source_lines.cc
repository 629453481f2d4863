#include "sim/linux/code/source_lines.h"

#include <dwarf.h>
#include <elfutils/libdw.h>

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "sim/linux/code/function_names.h"

namespace pawl::sim::external {
namespace {

std::string text_attribute(Dwarf_Die& entry, unsigned name) {
  Dwarf_Attribute attribute{};
  const char* const text = dwarf_formstring(dwarf_attr_integrate(&entry, name, &attribute));
  return text != nullptr ? text : "";
}

Dwarf_Word number_attribute(Dwarf_Die& entry, unsigned name) {
  Dwarf_Attribute attribute{};
  Dwarf_Word number = 0;
  dwarf_formudata(dwarf_attr(&entry, name, &attribute), &number);
  return number;
}

std::string full_path(Dwarf_Die& unit, const char* path) {
  if (path == nullptr) return {};
  return (std::filesystem::path(text_attribute(unit, DW_AT_comp_dir)) / path).lexically_normal();
}

/// Adds the functions below `parent` that hold the address, from the outermost.
bool find_functions(Dwarf_Die& parent, Dwarf_Addr address, std::vector<Dwarf_Die>& functions) {
  Dwarf_Die entry{};
  for (int status = dwarf_child(&parent, &entry); status == 0; status = dwarf_siblingof(&entry, &entry)) {
    const int tag = dwarf_tag(&entry);
    const bool holds = dwarf_haspc(&entry, address) > 0;
    if (holds && (tag == DW_TAG_subprogram || tag == DW_TAG_inlined_subroutine)) functions.push_back(entry);
    // Namespaces have no addresses, and a lambda's code lies outside the function that declares it.
    if (find_functions(entry, address, functions) || holds) return true;
  }
  return false;
}

}  // namespace

SourceLines::SourceLines(int descriptor) : dwarf_(dwarf_begin(descriptor, DWARF_C_READ)) {
  Dwarf_Die entry{};
  for (Dwarf_CU* unit = nullptr;
       dwarf_get_units(dwarf_, unit, &unit, nullptr, nullptr, &entry, nullptr) == 0;) {
    Dwarf_Addr base = 0;
    Dwarf_Addr begin = 0;
    Dwarf_Addr end = 0;
    for (std::ptrdiff_t next = 0; (next = dwarf_ranges(&entry, next, &base, &begin, &end)) > 0;)
      if (begin != 0 && begin < end) ranges_.try_emplace(begin, end, dwarf_dieoffset(&entry));
  }
}

SourceLines::~SourceLines() { dwarf_end(dwarf_); }

const SourceLines::Range* SourceLines::range_at(std::uint64_t address) const {
  const auto after = ranges_.upper_bound(address);
  return after == ranges_.begin() || address >= std::prev(after)->second.end ? nullptr
                                                                             : &std::prev(after)->second;
}

std::vector<SourceLines::Frame> SourceLines::frames_at(std::uint64_t address) const {
  const Range* const range = range_at(address);
  Dwarf_Die unit{};
  if (range == nullptr || dwarf_offdie(dwarf_, range->unit, &unit) == nullptr) return {};
  Dwarf_Line* const line = dwarf_getsrc_die(&unit, address);
  Dwarf_Files* files = nullptr;
  if (line == nullptr || dwarf_getsrcfiles(&unit, &files, nullptr) != 0) return {};
  std::vector<Frame> frames{{.function = {}, .path = full_path(unit, dwarf_linesrc(line, nullptr, nullptr))}};
  dwarf_lineno(line, &frames.back().line);
  std::vector<Dwarf_Die> functions;
  find_functions(unit, address, functions);
  for (; !functions.empty(); functions.pop_back()) {
    Dwarf_Die& function = functions.back();
    const std::string symbol = text_attribute(function, DW_AT_linkage_name);
    frames.back().function = readable_name(symbol.empty() ? text_attribute(function, DW_AT_name) : symbol);
    if (functions.size() == 1) break;
    const Dwarf_Word file = number_attribute(function, DW_AT_call_file);
    frames.push_back({.function = {},
                      .path = full_path(unit, dwarf_filesrc(files, file, nullptr, nullptr)),
                      .line = static_cast<int>(number_attribute(function, DW_AT_call_line))});
  }
  return frames;
}

std::string SourceLines::path_at(std::uint64_t address) const {
  const Range* const range = range_at(address);
  Dwarf_Die unit{};
  Dwarf_Lines* lines = nullptr;
  std::size_t count = 0;
  if (range == nullptr || dwarf_offdie(dwarf_, range->unit, &unit) == nullptr ||
      dwarf_getsrclines(&unit, &lines, &count) != 0)
    return {};
  // Of several rows for the address, the later ones belong to code that was inlined there.
  const auto rows = std::views::iota(std::size_t{0}, count);
  const std::size_t row = *std::ranges::partition_point(rows, [&](std::size_t index) {
    Dwarf_Addr found = 0;
    bool is_end = false;
    dwarf_lineaddr(dwarf_onesrcline(lines, index), &found);
    dwarf_lineendsequence(dwarf_onesrcline(lines, index), &is_end);
    return found < address || (found == address && is_end);
  });
  return full_path(unit, dwarf_linesrc(dwarf_onesrcline(lines, row), nullptr, nullptr));
}

}  // namespace pawl::sim::external
