#pragma once
// Tells the run of the sites that one host passes, and carries out the faults that strike it there.
// The Role does the kills, because it knows the commands.

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sim/programs/host/host.h"
#include "sim/programs/roles/request_sites.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

class HostFaults final : public SiteObserver {
 public:
  HostFaults(RunParts& run, std::uint32_t index, Host& host)
      : run_(run), index_(index), host_(host), requests_(run, index, host) {}

  /// Null if the run does not watch its sites.
  SiteObserver* observer() { return watches_disk() || watches_sends() ? this : nullptr; }
  /// The host sends these, which get their labels.
  void on_sent(std::span<Segment> segments) { requests_.on_sent(segments); }
  /// Returns true if the segment's connection is held. The segment is then kept for take_released().
  bool holds(Segment& segment);
  /// Returns the kept segments whose time has come, in the order of their arrival.
  std::vector<Segment> take_released();
  /// These two frame the turns of the programs in each step, in which a thread may stop.
  void before_turns();
  void after_turns();
  /// Returns whether the segment is to reach the host's sockets.
  bool before_arrival(const Segment& segment);
  /// The faults that have struck since the last call.
  std::vector<SiteHit> take_hits() { return std::exchange(hits_, {}); }
  /// Whether one has struck a request of the host since the last call, which may have failed therefore.
  bool take_struck_request() { return std::exchange(has_struck_request_, false); }
  /// The action of the host `tool` has ended. That is a site too, and it ends the faults of the disk.
  void end_action(bool has_succeeded);
  /// Ends the faults whose time is over. Returns when the next one is; kSimNever if none stands.
  SimTime heal();
  /// For a fault that strikes by time.
  void set_disk_full(bool is_full);
  /// Something other than a fault at a site ends the programs. `what` follows the host's name in a verdict.
  /// False if they had sent no request.
  bool on_interruption(std::string_view what);

  /// No program may run.
  bool is_halted() const {
    return kill_ || power_cut_ || paused_until_ != kSimNever || is_stopped() ||
           (run_.cluster.nodes && run_.stops.keeps_down(index_));
  }
  /// Its processes are stopped, but its kernel runs.
  bool is_stopped() const { return run_.faults.partial().stops_processes(index_); }
  void end_pause() { paused_until_ = kSimNever; }
  /// If the programs are to be killed: the time until they start again.
  std::optional<Duration> take_kill() { return std::exchange(kill_, std::nullopt); }
  /// Set if the host is to lose its power.
  const std::optional<SiteHit>& power_cut() const { return power_cut_; }
  /// Says what the power cut keeps.
  void decide_survivors(UnsyncedChanges& changes) const;

 private:
  bool watches_disk() const override { return run_.faults.watches_disks(); }
  bool watches_sends() const override { return run_.faults.watches_requests(); }
  SiteAnswer before_call(const SiteCall& call) override;
  SiteAnswer before_send(const SiteSend& send) override;
  bool is_in_action() const { return run_.hosts[index_].action_command == HostState::ActionCommand::Running; }
  std::optional<SiteHit> visit_request(const std::optional<RequestVisit>& request);
  /// `connection` is that of a request.
  void suffer(const SiteHit& hit, std::uint64_t connection);
  void update_disk_space();

  RunParts& run_;
  std::uint32_t index_;
  Host& host_;
  RequestSites requests_;
  std::vector<SiteHit> hits_;
  std::vector<Segment> held_;
  bool offers_stall_ = false;
  bool has_struck_request_ = false;
  std::optional<Duration> kill_;
  std::optional<SiteHit> power_cut_;
  /// Each is kSimNever unless its fault stands.
  SimTime paused_until_ = kSimNever;
  SimTime full_until_ = kSimNever;
  SimTime failed_until_ = kSimNever;
  bool is_full_by_time_ = false;
};

}  // namespace pawl::sim::external
