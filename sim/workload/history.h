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
  /// Shows a read that returned nothing as "empty" instead of "ok".
  std::vector<Story::Call> told() const {
    std::vector<Story::Call> shown = PlainHistory::told();
    for (std::size_t i = 0; i < shown.size(); ++i)
      if (calls()[i].request.op == Op::Read && shown[i].answer == to_text(Response{}))
        shown[i].answer = "empty";
    return shown;
  }
};

}  // namespace pawl::sim
