#pragma once
// What the clients of a run asked and were told: kept for the judgement at its end, and judged as far as
// possible while it grows.

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "sim/oracle/findings.h"
#include "sim/pawl/client/chronicle.h"
#include "sim/pawl/oracle/guarded.h"
#include "sim/pawl/oracle/live_history.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

class ClientHistory {
 public:
  ClientHistory(const Plan& plan, Findings& findings)
      : plan_(&plan), live_(plan, findings), guarded_(findings) {}

  /// A call begins; returns its number.
  std::size_t begin(std::int64_t process, node::Ask ask, SimTime now) {
    const std::size_t call = chronicle_.begin(process, std::move(ask), now);
    live_.began(call, chronicle_.calls()[call]);
    return call;
  }
  void end(std::size_t call, machine::Outcome outcome, std::uint32_t attempts, SimTime now) {
    chronicle_.end(call, std::move(outcome), attempts, now);
    live_.ended(call, chronicle_.calls()[call]);
  }
  std::int64_t fresh_process() { return next_process_++; }

  /// What the clients' locks protect.
  Guarded& guarded() { return guarded_; }

  const Chronicle& chronicle() const { return chronicle_; }
  /// Without the sequences that only the model can judge: keys that carry no time of their own come again
  /// long after they were forgotten and are new requests then; transactions change several names at once.
  std::string to_edn() const {
    std::set<std::string> left_out;
    // Operations on keys can change any sequence.
    if (plan_->uses_store())
      for (const CallRecord& call : chronicle_.calls()) left_out.insert(call.name());
    for (std::uint32_t group = 0; group < plan_->clients.size(); ++group)
      if (is_for_the_model(plan_->clients[group].script))
        for (std::uint64_t i = 0; i < plan_->clients[group].sequences; ++i)
          left_out.insert(sequence_name(group, i));
    return chronicle_.to_edn(left_out, {plan_->beginning.sequences, next_process_});
  }

 private:
  const Plan* plan_;
  Chronicle chronicle_;
  LiveHistory live_;
  Guarded guarded_;
  std::int64_t next_process_ = 0;
};

}  // namespace pawl::sim
