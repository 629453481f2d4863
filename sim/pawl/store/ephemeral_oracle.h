#pragma once
// Checks ephemeral keys and locks. Each term of each group must behave like a map that starts empty; a
// response must come from an execution after the request arrived, in no term that had been superseded by
// then; an attempt runs at most once; revisions and tokens rise from term to term; and a watch learns of each
// loss.

#include <map>
#include <string>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/ephemeral_locks.h"
#include "sim/pawl/store/ephemeral_model.h"

namespace pawl::sim {

class EphemeralOracle {
 public:
  EphemeralOracle(const Plan& plan, Findings& findings)
      : plan_(&plan),
        options_(&plan.options),
        findings_(&findings),
        locks_(findings),
        terms_(plan.options.groups) {}

  /// Both return false if the request is not ephemeral.
  bool asked(ClientRef client, const node::Ask& ask);
  bool answered(const node::ClientReply& reply);
  void stepped(GroupId id, const node::Group& group, Instant now);

 private:
  struct Execution {
    GroupId group;
    Term term;
    machine::Outcome outcome;
  };
  /// Of all requests with the same content.
  struct Attempts {
    /// Without those that were definitely refused.
    std::size_t count = 0;
    std::vector<Execution> executions;
    SimTime first_asked = kSimNever;
  };
  struct Call {
    node::Ask ask;
    Attempts* attempts;
    // At the arrival.
    std::size_t earlier_executions;
    SimTime lease_start;
    std::vector<Term> newest_terms{};
  };

  struct Leadership {
    /// When the leader took its first step.
    Instant began;
    /// By lock and token: when the claim ends at the latest.
    std::map<std::string, std::map<std::uint64_t, Instant>> claim_ends{};
    /// By lock and token: when a waiter's wait ends, and its lease.
    std::map<std::string, std::map<std::uint64_t, std::pair<Instant, Duration>>> waiters{};
  };

  std::string check_admission(const machine::Request& request, const machine::Outcome& outcome,
                              const EphemeralModel& model, const node::Group& group) const;
  std::string check_lock(Leadership& leadership, const machine::Request& request,
                         const machine::Outcome& outcome, Instant now) const;
  std::string check_loss(GroupId id, Term term, const node::Ask& ask, const machine::Outcome& outcome) const;
  void check_revisions(GroupId id) const;
  void check_count(const node::Ask& ask, const Attempts& attempts) const;
  bool explains(const Call& call, const machine::Outcome& response) const;

  const Plan* plan_;
  const node::Options* options_;
  Findings* findings_;
  EphemeralLockOracle locks_;
  std::map<std::pair<GroupId, Term>, Leadership> leaderships_;
  /// By group.
  std::vector<std::map<Term, EphemeralModel>> terms_;
  std::map<std::string, Attempts> attempts_;
  std::map<ClientRef, Call> calls_;
};

}  // namespace pawl::sim
