#pragma once
// Which functions have been entered. One that has run gets no breakpoint in later runs, so only a worker's
// first run pays for this.

#include <map>
#include <vector>

#include "sim/linux/holds/breakpoints.h"
#include "sim/linux/host_holds.h"

namespace pawl::sim::external {

class FunctionCoverage final : public Coverage {
 public:
  const std::vector<Function>& functions() override;
  /// Sets a breakpoint on each function of the file that has not run.
  void watch(CodeFile& file, Breakpoints& breakpoints);
  void on_entry(CodeAddress where) { entered_[where.file].insert(where.address); }

 private:
  /// Their first addresses.
  std::map<CodeFile*, std::set<std::uint64_t>> entered_;
  /// Of the files in `named_`, with the address of each.
  std::vector<Function> functions_;
  std::vector<CodeAddress> addresses_;
  std::set<const CodeFile*> named_;
};

}  // namespace pawl::sim::external
