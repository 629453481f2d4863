#pragma once
// Decides at which visits of a run's sites a fault strikes: those that at_site or a list of choices names,
// and those that the faults with `aim_at: "site"` or `aim_at: "request"` draw.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/programs/faults/site_table.h"
#include "sim/programs/verdict/causes.h"
#include "sim/run/site_faults.h"
#include "sim/scenario/plan.h"

namespace pawl::sim::external {

inline constexpr std::string_view kSiteAim = "site";
inline constexpr std::string_view kRequestAim = "request";

/// Nothing if a fault of this kind cannot have this aim, which is one of those two.
std::optional<SiteFaultKind> site_fault_kind_of(FaultKind kind, std::string_view aim);

struct SiteHit {
  SiteFaultKind kind = SiteFaultKind::KillProcess;
  Duration lasts;
  /// Decides what survives CrashKeepSome. Nothing: the disk's own choices do.
  std::optional<std::uint64_t> survival_seed{};
  /// Such as "kill-process@1a2b3c4d.2".
  std::string name{};
  /// Such as "before the fsync of log by db".
  std::string place{};
};

class SiteNemesis {
 public:
  // Before the run.
  void set_given(const std::vector<SiteFault>& faults);
  /// Its kind must have a site_fault_kind_of(). Unless it names its hosts, it spares those with these
  /// indexes.
  void add_aimed(const FaultPlan& plan, std::string_view aim, const std::vector<std::uint32_t>& spared);
  /// `list` may be null.
  void draw_from(Stream& choices, const ChoiceList* list);
  /// The sites are to be listed.
  void name_functions();

  bool watches_disks() const { return has_given_ || has_aim(false); }
  bool watches_requests() const { return has_given_ || is_listing_ || !named_.empty() || has_aim(true); }
  /// It has at_site, even if that says "none".
  bool has_given() const { return has_given_; }
  bool has_given_faults() const { return !given_.empty(); }

  struct Visit {
    SiteOwner owner;
    /// As in FaultPlan::hosts.
    std::uint32_t host_number = 0;
    const std::string& host_name;
    SimTime now;
    /// kSimNever until it is known.
    SimTime faults_begin;
    /// No aimed fault may strike.
    bool is_spared = false;
    /// Only a first visit may be struck, because it may be the only one.
    bool are_faults_delayed = false;
  };
  std::optional<SiteHit> visit(const Visit& visit, const SiteCall& call);
  std::optional<SiteHit> visit(const Visit& visit, const RequestVisit& request);
  /// A fault that strikes by time has ended the programs of this host.
  void on_kill(std::uint32_t host_number);
  /// A host was killed or stopped, as `what` says. `recent` has its last requests, at least one.
  void add_interruption(SimTime now, std::string_view what,
                        std::vector<std::shared_ptr<const Exchange>> recent);

  /// When the last fault so far is over.
  SimTime quiet_from() const { return quiet_from_; }
  /// The first of the given or named faults that has not struck.
  std::optional<SiteFault> pending() const;
  const StrikeLog& strikes() const { return strikes_; }
  const SiteTable& table() const { return table_; }
  /// As RunResult::kills_by_site.
  std::string kills_by_site() const;

 private:
  struct Given {
    SiteFault fault;
    bool has_struck = false;
  };
  struct Aimed {
    FaultPlan plan;
    SiteFaultKind kind;
    bool is_at_requests = false;
    std::vector<std::uint32_t> spared;
    /// When it next draws a site.
    SimTime draws_at = kSimNever;
    /// The sites that were passed since it last did, in the order of their first visits, and each as often as
    /// its weight says.
    std::vector<std::uint32_t> candidates{};
    std::optional<std::uint32_t> target{};
    /// By host, how many sites of requests it has seen for the first time.
    std::map<std::uint32_t, std::uint64_t> new_site_counts{};
  };

  bool has_aim(bool is_at_requests) const;
  std::optional<SiteHit> given_hit(const FaultSite& site);
  std::optional<SiteHit> named_hit(const FaultSite& site);
  std::optional<SiteHit> choose_hit(const SiteFault& fault, Duration drawn);
  bool strikes_call(Aimed& aimed, const FaultSite& site, const Visit& visit);
  bool strikes_request(Aimed& aimed, FaultSite site, const Visit& visit, const RequestVisit& request);
  bool is_target(Aimed& aimed, std::uint32_t site, std::size_t weight, const Visit& visit);
  void count(SiteHit& hit, SiteTable::Entry& entry, SimTime now);

  bool has_given_ = false;
  bool is_listing_ = false;
  SiteTable table_;
  std::vector<Given> given_;
  /// By the list of choices.
  std::vector<Given> named_;
  std::vector<Aimed> aimed_;
  Stream* choices_ = nullptr;
  SimTime quiet_from_;
  StrikeLog strikes_;
  /// By host: a kill at the reply to its latest request.
  std::map<std::uint32_t, SiteFault> latest_kills_;
  std::vector<std::string> kills_by_site_;
};

}  // namespace pawl::sim::external
