#pragma once
// Moves a run through its phases, and records what a phase has waited for in vain.
//
// Invariants:
// - The phase only moves forward. The world begins Recovering and Finishing, and advance() begins the others.
// - Each phase that waits for programs has a deadline, so every run ends.
// - A missed deadline is recorded before the next phase begins. That matters if the oracle is disabled.

#include <cstddef>
#include <optional>
#include <string>

#include "sim/programs/host/host_setup.h"
#include "sim/programs/plan/phase.h"
#include "sim/programs/verdict/events.h"

namespace pawl::sim::external {

struct RunParts;

class RunPhases {
 public:
  explicit RunPhases(RunParts& run);

  /// `warmup` is the time from the start of the drivers to the faults, and `length` is that of the faults.
  /// Returns how long the faults may take: the clock of a paced storm stands still in outages.
  Duration plan(Duration warmup, Duration length);
  Phase current() const { return phase_; }

  /// After each step of a host, enters the next phase, or records that this one takes too long.
  void advance();
  /// From now on, advance() does nothing, and the run has no end.
  void freeze() { is_frozen_ = true; }
  void begin_recovery();
  /// Lets the drivers reach their end, and then stops those that are left.
  void end_drivers();
  /// The clients of a calm run have made all their calls.
  void end_load() { has_load_ended_ = true; }
  /// The minimiser has removed operations after the faults, which must not pass for a lack of service.
  void excuse_service() { is_service_excused_ = true; }
  bool is_service_excused() const { return is_service_excused_; }
  /// A Compose service has become unhealthy in its first start, and another one waits for it.
  void fail_unhealthy(std::uint32_t server);
  /// A Compose service has finished after a fault, which it does not do without faults.
  void fail_gone(std::uint32_t server);
  /// After the run, records what it should have shown and has not.
  void record_gaps();

  /// Whether all drivers and actions have ended, or need not go on after the given faults at sites.
  bool has_nothing_to_drive() const;
  /// Whether the phase or the members have changed since the last call. All hosts must then take a step.
  bool take_news();
  /// Whether only such news or a host's own programs can give an idle host something to do.
  bool is_steady() const;
  /// How long a client that waits for a later phase may sleep.
  Duration time_to_next_look() const;
  /// Since when all servers have been ready, with no fault, action, restart or recovery under way. It is
  /// kSimNever if that is not so now.
  SimTime calm_since() const;

 private:
  void enter(Phase phase);
  std::optional<std::size_t> first_unfinished_host(HostSetup::Role role) const;
  /// How long this phase waits for the host.
  Duration time_of(const HostSetup& host) const;
  /// Whether some driver has not ended by itself.
  bool is_driven() const;
  void await(HostSetup::Role role, Phase next);
  void fail_late_server(std::uint32_t server);
  void fail_member(std::uint32_t server, Violation violation);
  void record_unprotected_data(std::uint32_t server);
  void await_actions(std::uint32_t host);
  void await_service();
  void await_ends_of_drivers();
  /// Both return true once the phase need no longer wait for the test template.
  bool await_setup_complete();
  bool await_test_command();
  /// Returns the violation of a host that has missed its deadline.
  Violation lateness(std::size_t host, std::string_view oracle, const std::string& what, Duration time) const;
  void leave_unjudged(Obligation obligation, const std::string& reason);

  RunParts& run_;
  Phase phase_ = Phase::Starting;
  SimTime phase_began_;
  /// When all servers were first ready.
  SimTime started_at_ = kSimNever;
  SimTime recovered_at_ = kSimNever;
  Duration warmup_;
  /// This is set only in a paced storm.
  std::optional<Duration> paced_length_;
  /// The names of the drivers that were still running when the service was judged.
  std::string judged_drivers_;
  bool has_news_ = false;
  bool is_frozen_ = false;
  bool has_load_ended_ = false;
  bool is_service_excused_ = false;
};

}  // namespace pawl::sim::external
