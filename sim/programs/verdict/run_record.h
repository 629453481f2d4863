#pragma once
// Collects the events of a run while it is under way, and stops the world at the first violation.

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/programs/verdict/events.h"

namespace pawl::sim::external {

class RunRecord {
 public:
  /// `findings` tells the time from now on.
  void report_to(Findings& findings) { findings_ = &findings; }
  const Findings& findings() const { return *findings_; }
  SimTime now() const { return findings_->now(); }
  const RunEvents& events() const { return events_; }

  /// Before a failure stops the run, `passes` gets the events of the run that would end there. If it says so,
  /// the run goes on with that property disabled.
  void let_pass(std::function<bool(RunEvents&)> passes) { passes_ = std::move(passes); }
  /// Those events, for each failure that the run has passed.
  const std::vector<RunEvents>& passed() const { return passed_; }

  /// A failure after the one that has stopped the run is dropped.
  void add(Observation observation);
  void add(StruckFault fault) { events_.faults.push_back(std::move(fault)); }
  void fail(Obligation obligation, Violation violation) {
    add({.type = Observation::Type::Broken,
         .obligation = std::move(obligation),
         .violation = std::move(violation)});
  }
  /// Ends the run without a verdict, for a reason that is not the programs' fault. The first reason counts.
  void give_up(const std::string& reason) {
    if (events_.end.unsupported.empty()) events_.end.unsupported = reason;
  }

 private:
  bool passes(Observation failure);

  Findings* findings_ = nullptr;
  RunEvents events_;
  std::set<std::pair<Observation::Type, Obligation>> seen_;
  std::function<bool(RunEvents&)> passes_;
  std::vector<RunEvents> passed_;
  std::set<std::string> passed_oracles_;
};

}  // namespace pawl::sim::external
