#pragma once
// The faults that have struck at sites, for the verdict of a run.

#include <memory>
#include <string>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

class StrikeLog {
 public:
  struct Strike {
    SimTime at;
    /// Names the host, the fault and the site.
    std::string text;
    /// Null at a site of the disk.
    std::shared_ptr<const Exchange> request{};
    /// What else its host had just sent.
    std::vector<std::shared_ptr<const Exchange>> recent{};
    /// False for a kill or a stop that was not aimed. A verdict shows that only if it is about its value.
    bool is_at_site = true;
  };
  void add(Strike strike) { strikes_.push_back(std::move(strike)); }

  /// Ends the violation's text with the faults at requests that carry a value which it names, and then
  /// returns true. Otherwise the last faults before it follow. It stays the same failure for the minimiser.
  bool explain(Violation& violation) const;

 private:
  std::vector<const Strike*> strikes_about(const Violation& violation) const;

  std::vector<Strike> strikes_;
};

}  // namespace pawl::sim::external
