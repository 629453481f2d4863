#pragma once
// What runs count for their campaign. The counts of runs and of shards add up.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace pawl::sim {

/// The comments say what the name of each count is. counted_names() has the same order.
enum class Counted : std::uint8_t {
  // These are by kind of call.
  SuccessfulCalls,
  AnsweredCalls,
  UnansweredCalls,
  /// The requests that have succeeded, of drivers without a history. The example is the last answer to one
  /// that has not.
  SuccessfulRequests,
  /// By host, the commands that ran to their end and were judged by their exit status.
  EndedCommands,
  /// By kind of fault, those that struck.
  Faults,
  Holds,
  /// By host, the exits of a server that no fault has forced, after which it was started again.
  Restarts,
  /// By host, the runs in which a driver was stopped before its end.
  UnfinishedDrivers,
  /// Only runs in which some server was known to lead count this.
  Failovers,
  /// By the first host of a block with `leader`, the runs in which one of its servers showed that sign.
  ShownLeaders,
  /// By the first pattern of a fault with `at_log`, the runs in which a line fitted during the faults.
  ShownLines,
  /// By kind of fault, the runs in which it had nothing to strike. The example says why.
  AimlessFaults,
  /// By volume or bind mount, the runs in which several hosts shared it.
  SharedDirectories,
  /// By kind of run.
  Runs,
  /// By kind of outage, the runs in which a member had it for its whole length. The group is the member.
  PlannedOutages,
  /// By site, the faults that struck it.
  SiteFaults,
  /// By function of a program, the runs in which it ran. The group is its package or directory.
  Functions,
  RunsWithoutFaults,
  RunsMeantToHaveFaults,
  FaultMs,
  UnavailableMs,
  // The rest are by property. All but the last count runs.
  PropertyHeld,
  PropertyFailed,
  /// Some run of the campaign must judge the property. The example says why this one did not.
  PropertyRequired,
  /// The user has named the property, in the scenario or in a program.
  PropertyNamed,
  /// The scenario marks the property as a known failure.
  PropertyKnown,
  /// How often the property's command or query gave an answer.
  PropertyAnswers,
};

struct Count {
  Counted what = Counted::Runs;
  std::string name{};
  std::uint64_t total = 0;
  /// A sum keeps the first example that is not empty.
  std::string example{};
  std::string group{};

  bool is_of_property() const { return what >= Counted::PropertyHeld; }
};

class CountSum {
 public:
  void add(std::span<const Count> counts);
  /// The lists are sorted by kind, group and name. They include what was only counted as 0.
  std::vector<Count> all() const;
  std::vector<Count> of(Counted what) const;
  std::uint64_t total(Counted what) const;
  std::uint64_t total(Counted what, const std::string& name) const;

 private:
  std::map<std::tuple<Counted, std::string, std::string>, Count> counts_;
};

/// The names of Counted in result files.
std::span<const std::string_view> counted_names();

}  // namespace pawl::sim
