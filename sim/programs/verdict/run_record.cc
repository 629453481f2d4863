#include "sim/programs/verdict/run_record.h"

#include "sim/oracle/property_counts.h"

namespace pawl::sim::external {

void RunRecord::add(Observation observation) {
  if (observation.type == Observation::Type::Broken && !observation.is_allowed) {
    if (!findings_->is_clean()) return;
    if (findings_->is_enabled(property_oracle(property_name(observation.obligation))))
      findings_->violated(observation.violation);
    observation.has_stopped_run = !findings_->is_clean();
  }
  if (seen_.emplace(observation.type, observation.obligation).second || observation.has_stopped_run)
    events_.observations.push_back(std::move(observation));
}

}  // namespace pawl::sim::external
