#pragma once
// pawl as the system under test: the very node that production runs, between the simulator's inputs and
// effects and its own. Nothing is decided here.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/node/node.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/client/history.h"
#include "sim/pawl/folder.h"
#include "sim/pawl/node.h"
#include "sim/pawl/oracle/between_groups.h"
#include "sim/pawl/oracle/disk_growth.h"
#include "sim/pawl/oracle/oracles.h"
#include "sim/pawl/oracle/precedence.h"
#include "sim/pawl/oracle/probation.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/oracle/zone_spread.h"
#include "sim/pawl/phases.h"
#include "sim/pawl/plan.h"
#include "sim/system/system.h"
#include "sim/trace/trace.h"
#include "sim/world/occurrence.h"

namespace pawl::sim {

class Cost;
class NodeAudit;
class OldCluster;
class ReplyOrder;
class Responses;
class StoreOracle;

/// Hands what happens to the oracles of pawl.
class PawlOracles {
 public:
  PawlOracles(const Plan& plan, Findings& findings);

  void booted(HostId host, std::uint64_t life, const PawlNode& node, const Folder& folder);
  void stepped(const StepSeen<Pawl>& step);
  void leaving(HostId host, const Send<Pawl>& sent, const Folder& folder);
  /// A client's request reaches a host, and a host answers it.
  void became_durable(HostId host, std::uint64_t number);
  void died(HostId host);
  void asked(HostId host, RequestId request, const PawlRequest& content);
  void answered(HostId host, const Answer<Pawl>& answer);
  /// The run is over.
  void judge_end() const;

  /// By group.
  std::span<const Oracles> groups() const { return groups_; }
  const StoreOracle& store() const { return *store_; }
  /// Null unless a script loses the cluster.
  OldCluster* old_cluster() const { return old_cluster_.get(); }
  Responses& responses() const { return *responses_; }
  /// Null unless the plan limits it.
  const Cost* cost() const { return cost_.get(); }
  std::uint64_t compactions() const { return compactions_; }
  /// States of a leader that took the place of a follower's.
  std::uint64_t snapshots() const { return snapshots_; }
  std::uint64_t changes() const { return changes_; }

 private:
  template <class Look>
  void in_group(GroupId group, const Look& look);
  void look_at(GroupId group, const StepSeen<Pawl>& step);
  void look_at_groups(const StepSeen<Pawl>& step);

  Findings* findings_;
  std::vector<Oracles> groups_;
  /// None: there is one group.
  std::optional<BetweenGroups> between_;
  /// None: nobody says who is to lead.
  std::optional<Precedence> precedence_;
  std::optional<Probation> probation_;
  std::optional<ZoneSpread> zone_spread_;
  std::shared_ptr<StoreOracle> store_;
  std::shared_ptr<ReplyOrder> reply_order_;
  std::shared_ptr<OldCluster> old_cluster_;
  std::shared_ptr<Responses> responses_;
  std::shared_ptr<Cost> cost_;
  std::shared_ptr<NodeAudit> audit_;
  std::optional<DiskGrowth> disk_growth_;
  DiskImage empty_;
  /// By group and node: what its folder holds.
  std::vector<std::vector<const DiskImage*>> disks_;
  /// Of group 0.
  Phases phases_;
  /// Kept to spare an allocation.
  std::vector<const node::ClientReply*> replies_;
  std::uint64_t compactions_ = 0;
  std::uint64_t snapshots_ = 0;
  std::uint64_t changes_ = 0;
};

struct Pawl {
  using Node = PawlNode;
  using Message = PawlMessage;
  using Write = HostWrite;
  using Image = Folder;
  using Lookup = DiskLookup;
  using Found = node::Input;
  using Request = PawlRequest;
  using Reply = node::ClientReply;
  using Plan = sim::Plan;
  using ClientPlan = sim::ClientPlan;
  using Session = PawlSession;
  using History = ClientHistory;
  using Oracles = PawlOracles;

  /// What the hosts of the plan find where the run begins.
  static Folder first_folder(const Plan& plan);
  /// What a node finds that lost its folder at the end of life `life`.
  static Folder empty_folder(const Plan& plan, HostId host, std::uint64_t life);
  /// Whether the cluster, as the leader of group 0 sees it, serves on without any one of these folders.
  static bool bears_a_loss(const PawlNode& leader, std::span<const Folder* const> folders);
  /// Whether no harm comes of a request that arrives twice. Of a change it would, even under a key: its
  /// client takes the refusal of the one that it sent for the end of it.
  static bool may_come_twice(const PawlRequest& request) {
    return std::holds_alternative<machine::Query>(request.content);
  }
  static PawlNode boot(const Boot<Pawl>& boot, Choices& choices);
  static std::optional<Effects<Pawl>> while_busy(PawlNode& node, Instant now) { return node.while_busy(now); }
  /// In group 0.
  static Standing standing(const PawlNode& node);
  static std::optional<Digest> settled(const PawlNode& node);
  static Digest fingerprint(const PawlNode& node);
  static Digest fingerprint(const Message& message);
  static Digest fingerprint(const Folder& folder);
  static std::span<const AimRule<Pawl>> aims();
  static std::string checker_model() { return "sequencer"; }
  static constexpr bool kChecksOwnHistory = true;
  static std::span<const OracleRule> rules() { return rules_of_pawl(); }
  static Message over_the_wire(HostId from, HostId to, const Message& message);
  /// For links with a bandwidth: the size of the message, and what its receiver sees of it while it is
  /// arriving.
  static std::uint64_t bytes_of(const Message& message);
  static Message beginning_of(const Message& message) {
    return {.from = message.from, .to = message.to, .life = message.life, .is_incomplete = true};
  }

  static std::function<void(PawlSession&)> script(const ClientPlan& plan);
  /// Who asks after the faults, and at the end.
  static ClientPlan prober();
  static void probe(PawlSession& me);
  static void read_all(PawlSession& me);

  /// Judges the whole run and adds its figures; what could not be decided, and why.
  static std::string judge(const History& history, const Oracles& oracles, const Plan& plan,
                           Findings& findings, std::vector<Figure>& figures);

  /// Judges how well the clients were served, given the faults that happened and when they were over.
  static void judge_service(const History& history, const Oracles& oracles, const Plan& plan,
                            const std::vector<Occurrence>& faults, SimTime faults_ended, Findings& findings);

  // For those who listen to the trace: the words of the story, and what is told with them.
  static Vocabulary vocabulary();
  static std::uint64_t tell_sent(Trace& trace, SimTime at, HostId from, HostId to, const Message& message);
  static void tell_step(Trace& trace, SimTime at, HostId host, const PawlNode& node,
                        const Effects<Pawl>& effects);
  static std::string words_of(const Request& request);
  static std::string words_of(const Reply& reply);
  static std::vector<Story::Call> calls_of(const History& history);
};

}  // namespace pawl::sim
