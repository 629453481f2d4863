#pragma once
// Holds all faults of a run, decides whether and whom each strikes when its trigger fires, and records those
// that do. The world's timers ask it as their FaultGuide, and the hosts ask it at each site and for their
// actions. Hosts are given by their indexes, except to the world.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/programs/faults/fault.h"
#include "sim/programs/faults/fault_load.h"
#include "sim/programs/faults/partial_faults.h"
#include "sim/programs/faults/signals.h"
#include "sim/programs/faults/site_table.h"
#include "sim/programs/plan/phase.h"
#include "sim/programs/plan/run_style.h"
#include "sim/programs/service/leader_watch.h"
#include "sim/programs/service/members.h"
#include "sim/programs/service/service_watch.h"
#include "sim/programs/verdict/run_record.h"
#include "sim/world/fault_guide.h"

namespace pawl::sim::external {

/// Returns nothing if a fault of this kind cannot strike at such sites.
std::optional<SiteFaultKind> site_fault_kind_of(FaultKind kind, bool is_at_requests);

/// The summary counts all faults at sites under this name.
inline constexpr const char* kSiteFaultName = "at a site";

/// A fault that strikes at a site, for the host to carry out.
struct SiteHit {
  SiteFaultKind kind = SiteFaultKind::KillProcess;
  Duration lasts;
  /// Decides what survives CrashKeepSome. Without it, the disk's own choices do.
  std::optional<std::uint64_t> survival_seed{};
  /// Such as "kill-process@1a2b3c4d.2".
  std::string name{};
  /// Such as "before the fsync of log by db".
  std::string place{};
};

class FaultScheduler final : public FaultGuide {
 public:
  /// All must outlive the scheduler.
  struct Parts {
    const Cluster& cluster;
    const RunStyle& style;
    RunRecord& record;
    Members& members;
    const ServiceWatch& service;
    const LeaderWatch& leaders;
    Stream& choices;
  };
  FaultScheduler(const Parts& parts, std::span<const PlannedAction> actions);

  // These come before the run. If two faults would strike the same visit, the one that was added first does.
  void add(Fault fault) { faults_.push_back(std::move(fault)); }
  /// Adds the faults of at_site. The run then watches all sites, even if the list is empty.
  void add_given(std::span<const SiteFault> faults);
  /// The sites are to be listed.
  void list_sites();
  /// Returns the faults for the world's timers.
  std::vector<FaultPlan> timed_plans();

  // The phases tell these.
  void enter(Phase phase);
  void begin_at(SimTime time) { begin_ = time; }

  // The world asks these.
  /// If several clusters have a leader, the faults take them in turn.
  HostId leader() const override;
  /// Returns each server in turn, unless the servers print hints.
  HostId stand_in(Stream& choices) override;
  bool spares(HostId host) const override;
  bool delays_faults() const override;
  bool needs_both_directions_cut() const override { return !parts_.cluster.nodes; }
  bool is_quiet() const override { return is_healing() || stopped_at_ != kSimNever; }
  void set_controls(FaultControls& controls) override { controls_ = &controls; }
  void on_planned(std::uint32_t fault, SimTime at) override { load_.on_planned(fault, at); }
  void on_fault(const Occurrence& fault, Duration lasts, const std::string& signal) override;
  void on_healed(const Occurrence& fault) override;

  // The hosts tell these signals, and ask which of their parts are struck.
  void on_log(std::uint32_t host, std::span<const std::string> lines);
  void on_connect(std::uint32_t host, std::uint32_t peer, std::uint16_t port);
  PartialFaults& partial() { return partial_; }
  /// A thread of this host has stopped, as PartialFaults::thread_stop() asked.
  void on_thread_stop(std::uint32_t host);
  /// Lets the rule with this number among the world's faults strike. `what` follows the name of the host.
  /// Returns false if the rule is not ready to strike.
  bool trigger(std::uint32_t rule, std::uint32_t host, const std::string& what);
  void end_early(std::uint32_t rule) { controls_->end_early(rule, {}); }
  /// Another server has taken the lead.
  void on_failover();

  // The clients of a workload ask these.
  const FaultLoad& load() const { return load_; }
  /// Returns the time between the calls of a client whose usual one is `dense`.
  Duration call_interval(Duration dense);

  // The hosts ask these at their sites. `is_of_action` says that the command of an action is running.
  bool watches_disks() const { return has_given_ || has_drawn_sites(false) || parts_.style.watches_sites; }
  bool watches_requests() const;
  std::optional<SiteHit> visit(std::uint32_t host, bool is_of_action, const SiteCall& call);
  std::optional<SiteHit> visit(std::uint32_t host, bool is_of_action, const RequestVisit& request);
  /// A timer has ended the programs of this host.
  void on_kill(std::uint32_t host);

  /// A program asks for this time without faults. Those that stand end now, and all hosts must take a step.
  void keep_quiet(Duration time);
  bool is_healing() const { return now() < quiet_until_; }
  /// No fault or action begins from now on. Those that stand last their time.
  void stop_new_faults() { stopped_at_ = now(); }
  bool take_news() { return std::exchange(has_news_, false); }

  // The hosts ask these for their actions.
  /// Returns null if the host has no action left.
  const OperatorAction* next_action(std::uint32_t host) const;
  /// When that action is due. It is kSimNever if that is not known yet, or if the action will never run.
  SimTime time_of_action(std::uint32_t host) const;
  /// The host of the first action that takes turns and is not complete.
  std::optional<std::uint32_t> host_in_turn() const;
  /// Only the first call for an action counts.
  void begin_action(std::uint32_t host);
  void complete_action(std::uint32_t host);
  /// How many actions have stopped the server of this host.
  std::size_t stop_count(std::uint32_t host) const;
  bool has_begun_action() const { return has_begun_action_; }
  bool has_actions_left() const { return actions_left_ > 0; }

  /// The end of the warm-up. It is kSimNever before the drivers start.
  SimTime begin() const { return begin_; }
  /// When a timer first struck, and when any fault first interrupted a server that had drivers.
  SimTime first_timed() const { return first_timed_; }
  SimTime first_interruption() const { return std::min(first_timed_, first_stop_); }
  std::optional<SimTime> last_fault() const { return last_fault_; }
  /// When the last fault at a site so far is over, and when the last action that takes turns ended.
  SimTime sites_end() const { return sites_end_; }
  SimTime actions_end() const { return actions_end_; }
  /// Whether this is the middle of a long outage, in which clients need only show that they are still there.
  bool is_middle_of_outage() const;
  /// A fault at a site has struck while `setup` ran. Nothing but the servers runs any more.
  bool was_setup_interrupted() const { return was_setup_interrupted_; }
  /// One has struck a server since then, which excuses a command that talks to it.
  bool was_service_interrupted() const { return was_service_interrupted_; }
  /// The run has at_site, even if that says "none".
  bool has_given() const { return has_given_; }
  bool has_given_faults() const { return has_given_faults_; }
  /// The first fault at a given visit that has not struck.
  std::optional<SiteFault> pending() const;
  const SiteTable& sites() const { return sites_; }
  /// As RunResult::kills_by_site.
  std::string kills_by_site() const;
  /// Whether the run was meant to have a fault that a timer, a drawn site or an action on a server brings.
  bool has_plans() const;
  /// Whether the run was meant to be able to cut the power of this server.
  bool plans_power_cuts(std::uint32_t server) const;
  /// Adds the faults that were planned, and those that had nothing to strike.
  void add_counts(std::vector<Count>& counts) const;

 private:
  struct Rule {
    /// Its number among the world's faults.
    std::uint32_t number = 0;
    std::vector<std::string> patterns;
    /// This is set if the rule follows a drawn signal.
    std::optional<std::uint64_t> salt;
    /// A line has fitted one of its patterns.
    bool was_shown = false;
  };

  void add_rule(std::uint32_t number, const FaultPlan& plan);
  /// Counts a showing of the signal, and returns whether a rule may draw it now.
  bool is_rare_signal(std::uint32_t host, std::uint64_t signal);
  void follow_signal(std::uint32_t host, std::uint64_t signal, const std::string& what);
  void record_timed(FaultKind kind, HostId host, const std::string& signal);
  bool has_drawn_sites(bool is_at_requests) const;
  bool is_named_as_spared(std::uint32_t server) const;
  SiteOwner owner_of(std::uint32_t host, bool is_of_action) const;
  /// `request` is null at a site of the disk.
  std::optional<SiteHit> find_hit(std::uint32_t host, const FaultSite& site, const RequestVisit* request);
  std::optional<SiteHit> hit_at_visit(Fault& fault, FaultSite site);
  bool may_strike(const Fault& fault, std::uint32_t host, FaultSite site, const RequestVisit* request) const;
  bool is_drawn(Fault& fault, std::uint32_t host, const FaultSite& site, const RequestVisit* request);
  std::optional<SiteHit> choose_hit(const SiteFault& fault, Duration drawn);
  void record_hit(std::uint32_t host, SiteHit& hit, SiteTable::Entry& entry, StruckFault struck);
  void on_server_stop();
  /// Returns the size of the list if the host has no action left.
  std::size_t index_of_action(std::uint32_t host) const;
  SimTime now() const { return parts_.record.now(); }

  Parts parts_;
  /// The actions are in the order of their times.
  std::vector<Fault> faults_;
  /// The number of actions in `faults_` that are not over.
  std::size_t actions_left_ = 0;
  Phase phase_ = Phase::Starting;
  SimTime begin_ = kSimNever;
  SimTime first_timed_ = kSimNever;
  SimTime first_stop_ = kSimNever;
  std::optional<SimTime> last_fault_;
  SimTime sites_end_;
  SimTime actions_end_;
  SimTime quiet_until_;
  SimTime stopped_at_ = kSimNever;
  /// This is null if the world has no faults.
  FaultControls* controls_ = nullptr;
  PartialFaults partial_{parts_.cluster.server_count, parts_.choices};
  FaultLoad load_{parts_.style, parts_.choices};
  std::vector<Rule> rules_;
  SignalCensus signals_{parts_.cluster.server_count};
  bool draws_signals_ = false;
  /// The numbers of the world's faults that end soon after a failover.
  std::vector<std::uint32_t> short_outages_;
  /// By host, the signal that its latest StopThread has followed.
  std::map<std::uint32_t, std::string> thread_signals_;
  /// Of the world's faults that have ended.
  Duration longest_fault_{};
  bool has_news_ = false;
  std::uint64_t timed_count_ = 0;
  std::optional<std::uint64_t> stand_in_turn_;
  SiteTable sites_;
  bool has_begun_action_ = false;
  bool has_given_ = false;
  bool has_given_faults_ = false;
  bool is_listing_ = false;
  bool was_setup_interrupted_ = false;
  bool was_service_interrupted_ = false;
  /// By host, a kill at the reply to its latest request.
  std::map<std::uint32_t, SiteFault> latest_kills_;
  std::vector<std::string> kills_by_site_;
};

}  // namespace pawl::sim::external
