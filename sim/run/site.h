#pragma once
// A site is a place at which a real program changes its disk, sends a kind of request, or gets the reply
// (docs/simulator/sites.md).

#include <cstdint>
#include <string>

namespace pawl::sim {

struct FaultSite {
  enum class Kind : std::uint8_t { Disk, Request, Reply };
  /// The same in all runs of the same programs.
  std::uint32_t id = 0;
  Kind kind = Kind::Disk;
  /// How often the run has passed it.
  std::uint64_t visits = 0;
  /// Its call can fail on a full disk.
  bool needs_space = false;
  /// It is no call, but the end of a command.
  bool is_end = false;
  /// No fault may stop its program, which is a driver or a spared server.
  bool is_spared = false;
  /// The program, the call and the file; or the hosts and the kind of request.
  std::string text{};
  /// Innermost first; empty if the program has no symbols.
  std::string functions{};
};

}  // namespace pawl::sim
