#include "sim/linux/holds/function_coverage.h"

#include <fmt/format.h>

#include "sim/linux/code/frame_rules.h"

namespace pawl::sim::external {
namespace {

Coverage::Function named_function(CodeFile& file, std::uint64_t address) {
  const std::string symbol(file.names().symbol_at(address));
  const std::string package(is_go_program(file.elf()) ? go_package_of(symbol) : "");
  if (!package.empty()) return {package, symbol.substr(package.size() + 1)};
  const std::string path = file.source().path_at(address);
  std::string name = symbol.empty() ? fmt::format("{}+{:#x}", file.name(), address) : readable_name(symbol);
  // The compiler adds such suffixes to the parts and copies of a function.
  if (!symbol.empty()) name.erase(std::min(name.find('.'), name.size()));
  return {path.contains('/') ? path.substr(0, path.rfind('/')) : file.name(), name};
}

}  // namespace

const std::vector<Coverage::Function>& FunctionCoverage::functions() {
  for (const auto& [file, entered] : entered_) {
    if (!named_.insert(file).second) continue;
    for (const CodeFile::Function& function : file->functions()) {
      if (function.is_runtime) continue;
      functions_.push_back(named_function(*file, function.begin));
      addresses_.push_back({file, function.begin});
    }
  }
  for (std::size_t i = 0; i < functions_.size(); ++i)
    functions_[i].has_run = entered_[addresses_[i].file].contains(addresses_[i].address);
  return functions_;
}

void FunctionCoverage::watch(CodeFile& file, Breakpoints& breakpoints) {
  const std::set<std::uint64_t>& entered = entered_[&file];
  for (const CodeFile::Function& function : file.functions())
    if (!function.is_runtime && !entered.contains(function.begin))
      breakpoints.add({&file, function.begin}, Breakpoints::kCoverage);
}

std::unique_ptr<Coverage> make_coverage() { return std::make_unique<FunctionCoverage>(); }

}  // namespace pawl::sim::external
