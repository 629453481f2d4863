#include "sim/programs/verdict/run_record.h"

#include "sim/oracle/property_counts.h"

namespace pawl::sim::external {

void RunRecord::add(Observation observation) {
  if (observation.type == Observation::Type::Broken && !observation.is_allowed) {
    if (!findings_->is_clean()) return;
    std::string oracle = property_oracle(property_name(observation.obligation));
    if (findings_->is_enabled(oracle) && !passed_oracles_.contains(oracle)) {
      if (passes(observation))
        passed_oracles_.insert(std::move(oracle));
      else
        findings_->violated(observation.violation);
    }
    observation.has_stopped_run = !findings_->is_clean();
  }
  if (seen_.emplace(observation.type, observation.obligation).second || observation.has_stopped_run)
    events_.observations.push_back(std::move(observation));
}

bool RunRecord::passes(Observation failure) {
  if (!passes_) return false;
  Findings stopped = *findings_;
  stopped.violated(failure.violation);
  if (stopped.is_clean()) return false;
  RunEvents events = events_;
  events.end.violation = stopped.violation();
  failure.has_stopped_run = true;
  events.observations.push_back(std::move(failure));
  if (!passes_(events)) return false;
  passed_.push_back(std::move(events));
  return true;
}

}  // namespace pawl::sim::external
