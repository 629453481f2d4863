#pragma once
// The leases that nodes have promised in their responses, in true time. A lease counts from the arrival of
// the request's first attempt, and nothing but a release shortens it (docs/locks.md).

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class ToldLeases {
 public:
  explicit ToldLeases(Findings& findings) : findings_(&findings) {}

  void asked(ClientRef client, const machine::Request& request);
  /// Reports a write to ephemeral keys that is fenced during the lease of its guard. The model of the
  /// replicated state judges all other guards.
  void answered(const node::ClientReply& reply);

  /// By lock: until when a holder may count on what it had been told by `told_by`.
  std::map<std::string, SimTime> promised_until(SimTime told_by) const;

 private:
  using Claim = std::pair<std::string, std::uint64_t>;

  struct Promise {
    SimTime told;
    SimTime until;
  };

  struct Pending {
    SimTime from;
    Duration lease{};
    std::optional<machine::Guard> guard{};
  };

  SimTime end_of(const Claim& claim, SimTime told_by) const;

  Findings* findings_;
  std::map<ClientRef, Pending> pending_;
  /// By idempotency key.
  std::map<std::string, SimTime> first_attempts_;
  std::map<Claim, std::vector<Promise>> promises_;
  std::set<Claim> released_;
};

}  // namespace pawl::sim
