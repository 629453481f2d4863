#pragma once
// A site is a place in the code of a real program at which it changes its disk (docs/simulator/sites.md).

#include <cstdint>
#include <string>

namespace pawl::sim {

struct DiskSite {
  /// The same in all runs of the same programs.
  std::uint32_t id = 0;
  /// How often the run has passed it.
  std::uint64_t visits = 0;
  /// Its call can fail on a full disk.
  bool needs_space = false;
  /// It is no call, but the end of a command.
  bool is_end = false;
  /// The program, the call and the file.
  std::string text{};
  /// Innermost first; empty if the program has no symbols.
  std::string functions{};
};

}  // namespace pawl::sim
