#pragma once
// The client history of a ready-made workload, and the checker model that judges it.

#include <string>

#include "sim/client/plain_history.h"
#include "sim/scenario/plain_plan.h"
#include "sim/workload/operation.h"

namespace pawl::sim {

struct WorkloadTypes {
  using Plan = PlainPlan;
  using Request = Operation;
  using Reply = Response;
  static std::string words_of(const auto& value) { return to_text(value); }
};

std::string checker_model_of(Workload workload);
std::string edn_of(Workload workload, const PlainHistory<WorkloadTypes>& history);
/// Adds the figures "calls", "acknowledged", "failed" and "timed out".
void count_calls(const PlainHistory<WorkloadTypes>& history, std::vector<Figure>& figures);

template <Workload kWorkload>
struct WorkloadHistory : PlainHistory<WorkloadTypes> {
  using PlainHistory::PlainHistory;
  std::string to_edn() const { return edn_of(kWorkload, *this); }
};

}  // namespace pawl::sim
