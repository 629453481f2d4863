#pragma once
// The breakpoints that all processes of one host should have. Each process catches up before it runs, so a
// point that has fired in one of them costs the others nothing.

#include <cstdint>
#include <map>
#include <vector>

#include "sim/linux/code/code_file.h"

namespace pawl::sim::external {

class Breakpoints {
 public:
  /// Bits. An instruction has a breakpoint while it has any of them.
  enum Reason : std::uint8_t { kCoverage = 1, kEntry = 2, kPoint = 4 };

  void add(CodeAddress where, Reason reason) { change(where, reasons_at(where) | reason); }
  void remove(CodeAddress where, Reason reason) { change(where, reasons_at(where) & ~unsigned{reason}); }
  void remove_all(Reason reason);
  unsigned reasons_at(CodeAddress where) const;
  /// Each instruction that has a breakpoint in this file.
  std::vector<CodeAddress> all_in(CodeFile* file) const;
  /// Oldest first.
  const std::vector<CodeAddress>& changes() const { return changes_; }

 private:
  void change(CodeAddress where, unsigned reasons);

  std::map<CodeAddress, unsigned> reasons_;
  std::vector<CodeAddress> changes_;
};

}  // namespace pawl::sim::external
