#pragma once
// When an idempotency key may be refused for its time or for lack of room (docs/guarantees.md, "Retention").
// It knows only the keys that clients have sent, and what the nodes' clocks have shown.

#include <map>
#include <set>
#include <string>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/store/idempotency_records.h"

namespace pawl::sim {

class KeyAges {
 public:
  KeyAges(const Plan& plan, Findings& findings) : plan_(&plan), findings_(&findings) {}

  void clock_shows(WallTime wall);
  void asked(ClientRef client, const machine::Request& request);
  void answered(const node::ClientReply& reply);

 private:
  struct Key {
    /// None for a free-form key.
    std::optional<WallTime> time;
    SimTime first_asked;
    bool is_ephemeral = false;
    bool is_from_port = false;
  };

  bool may_be_full(const Key& key) const;
  bool may_have_expired(const Key& key) const;
  bool may_be_ahead_by(const Key& key, Duration margin) const;

  const Plan* plan_;
  Findings* findings_;
  std::map<std::string, Key> keys_;
  std::map<ClientRef, Key> pending_;
  std::set<model::RecordId> records_;
  std::uint64_t attempts_ = 0;
  /// An upper bound on what all records count against the capacity.
  std::uint64_t places_ = 0;
  /// The most that a node's clock has been behind true time.
  Duration clock_lag_;
};

}  // namespace pawl::sim
