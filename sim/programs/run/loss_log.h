#pragma once
// What the power cuts and failed syncs of a run have destroyed, as evidence for a violation.

#include <string>
#include <vector>

#include "sim/linux/disk/losses.h"
#include "sim/oracle/findings.h"

namespace pawl::sim::external {

class LossLog {
 public:
  void add(const std::string& host, SimTime at, const std::vector<Loss>& losses);
  /// Ends the violation's text with the likeliest losses before it. It stays the same failure for the
  /// minimiser.
  void explain(Violation& violation) const;

 private:
  /// How likely a loss is to have caused a violation.
  enum class Suspicion : std::uint8_t { WasSyncing, Minor, High };
  struct Entry {
    SimTime at;
    std::string text;
    /// The host and the file that has lost data; empty for a change of a name.
    std::string file;
    Suspicion suspicion = Suspicion::High;
  };
  /// Oldest first.
  std::vector<Entry> entries_;
};

}  // namespace pawl::sim::external
