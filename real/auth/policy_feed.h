#pragma once
// Derives the policy from the local replica of group 0, and tells Access how long to trust it. Belongs to the
// loop's thread.
//
// A probe is a linearizable read of the space's revision. A disabled policy needs one after the start, and
// then costs no requests. An enabled policy is a lease, which probes renew.
//
// A cluster that `pawl init` created with an administrator admits nobody until it has logged that policy.

#include "real/auth/access.h"
#include "real/host/host.h"

namespace pawl::real::auth {

class PolicyFeed final : public TurnHook, private Asker {
 public:
  /// Adds itself to the host. Construct it before the front ends, so that it runs first in each turn. `known`
  /// may change, and must outlive this.
  PolicyFeed(Host& host, Access& access, const identity::KnownCluster& known,
             const std::string& data_directory, const Log& log);

  void before_step() override;
  void after_step(Instant now) override;
  Instant wake_at() const override { return wake_at_; }
  bool is_drained() const override { return true; }
  void add_status(NodeStatus& status) const override {
    status.refused_logins = access_.audit().refused_logins();
    status.denied_requests = access_.audit().denied_requests();
  }

 private:
  /// The policy had at most this revision at that time.
  struct Confirmation {
    std::uint64_t revision = 0;
    Instant at;
  };

  void answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) override;
  void load_recovery_token(const std::string& path);
  /// True if the policy has changed.
  bool reload();
  /// `pawl init` has named an administrator, whom the local replica does not have yet.
  bool lacks_first_admin() const;
  void propose_first_admin(Instant now);
  bool is_member() const;
  bool trusts_disabled_policy() const;
  bool is_confirmed() const { return confirmation_ && policy_->revision >= confirmation_->revision; }
  void probe_if_due(Instant now);
  void limit_waits(Instant now);

  Host& host_;
  Access& access_;
  const identity::KnownCluster& known_;
  Log log_;
  std::shared_ptr<const Policy> policy_;
  /// The last entry that enables the policy and was not applied at the start; zero once that is settled.
  LogIndex unapplied_enable_;
  Instant valid_until_;
  bool is_current_ = false;
  Instant next_probe_;
  Instant next_proposal_;
  std::optional<Confirmation> confirmation_;
  /// kNever unless requests wait for an election.
  Instant leaderless_since_ = kNever;
  Instant wake_at_;
};

}  // namespace pawl::real::auth
