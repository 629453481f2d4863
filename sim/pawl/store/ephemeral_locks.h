#pragma once
// Checks in-memory locks as their clients see them: no lock has more holders than each of them allows while
// their leases run, whichever leaders granted them.

#include <map>
#include <string>

#include "core/node/ask.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class EphemeralLockOracle {
 public:
  explicit EphemeralLockOracle(Findings& findings) : findings_(&findings) {}

  /// A client stops using a lock before it sends the release.
  void asked(const machine::Request& request);
  /// `first_asked` is when the first copy of the request reached any node.
  void answered(const machine::Request& request, SimTime first_asked, const machine::Outcome& outcome);

 private:
  struct Holding {
    SimTime until;
    std::uint64_t holders_max = 1;
    bool is_released = false;
  };

  Findings* findings_;
  /// By lock and token.
  std::map<std::string, std::map<std::uint64_t, Holding>> holdings_;
};

}  // namespace pawl::sim
