#pragma once
// Whether the servers serve their drivers: for how long the faults kept them from it, and whether they do
// again afterwards. It goes by the drivers' history if they write one, and otherwise by the bytes on the
// network.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/oracle/counts.h"
#include "sim/programs/plan/waiting_times.h"
#include "sim/programs/service/driver_history.h"
#include "sim/programs/service/member_watch.h"

namespace pawl::sim::external {

class ServiceWatch {
 public:
  /// With `has_workload`, the clients are known to go on calling each member, and their leases to end.
  ServiceWatch(WaitingTimes times, bool has_workload) : times_(times), has_workload_(has_workload) {}

  /// Nothing is required of the server with this index.
  void excuse(std::uint32_t server) { members_.excuse(server); }

  // What happens. Servers are given by their indexes.
  void on_call(const std::string& driver, const CallEvent& event, SimTime now);
  /// A driver has sent a server bytes or a request to connect.
  void on_request(const std::string& driver, std::uint32_t server, SimTime now);
  /// A driver has got bytes or a message from a server.
  void on_reply(const std::string& driver, std::uint32_t server, SimTime now);
  void on_server_start(SimTime now) { last_start_ = now; }
  void on_driver_end(const std::string& driver);
  void begin_faults(SimTime at) { faults_begin_ = at; }
  /// `first_fault` is kSimNever if there was none.
  void end_faults(SimTime first_fault, SimTime now);
  /// All servers are ready again. From now on they have their times to answer.
  void begin_serving(SimTime now) { serving_begin_ = now; }

  bool has_history() const { return !kinds_.empty(); }
  /// Each kind of call that has ever succeeded was answered for a call that began after this time.
  bool has_answered_each_kind_since(SimTime since) const;
  /// When an answer last ended a long wait of the drivers.
  SimTime last_resumption() const { return waits().last_resumption; }
  bool has_replied() const { return last_reply_.has_value(); }
  /// Some server has sent the driver something after this time.
  bool has_replied_to(const std::string& driver, SimTime since) const;
  /// During the faults: nothing was answered since this one, or drivers have waited for a third of the time.
  bool is_recovering(SimTime last_fault, SimTime now) const;
  /// The servers have been ready again for a while.
  bool is_slow(SimTime now) const;
  /// Even so, some kind of call is not answered.
  bool is_overdue(SimTime now) const { return is_slow(now) && !are_kinds_answered(now); }
  /// After begin_serving(): whether more time would not change the verdict.
  bool has_seen_enough(SimTime now) const;
  struct Failure {
    /// With `member`, it follows the name of that server.
    std::string detail;
    /// As Violation::about.
    std::string about;
    std::optional<std::uint32_t> member{};
  };
  /// What the service has failed to do in its time.
  std::optional<Failure> failure(SimTime now) const;
  /// Why the run proves nothing although there is no failure; empty if it does. `drivers` names those that
  /// were still running.
  std::string doubt(const std::string& drivers, SimTime first_fault) const;

  /// From now on, each kind of call that was answered after the faults must be answered once more.
  void begin_demand(SimTime now);
  bool is_demand_met(SimTime now) const;
  /// Describes a kind of call that has failed often since then, and was never answered. It is empty if there
  /// is none.
  std::string unmet_demand() const;

  /// The clock of the faults then stands still once the drivers have waited for a second, for at most `most`
  /// in all.
  void stop_clock_in_outages(Duration most) { stopped_time_max_ = most; }
  /// By that clock, and at most until end_faults().
  Duration fault_time(SimTime now) const;
  /// 0 if the faults have not ended.
  Duration fault_time() const { return faults_end_ == kSimNever ? Duration{} : fault_time(faults_end_); }
  /// The part of fault_time() in which drivers waited for an answer.
  Duration unavailable_time() const { return waits().total - stopped_time(waits().beyond_patience); }
  /// Adds for each kind of call how many were answered and how many were not.
  void add_counts(std::vector<Count>& counts) const;

 private:
  /// The calls with one value of `f`.
  struct Kind {
    bool has_succeeded = false;
    // By a call that began after the faults.
    bool is_answered_again = false;
    bool has_succeeded_again = false;
    // Of those that began after begin_serving().
    std::uint64_t attempts = 0;
    std::uint64_t failures = 0;
    std::uint64_t refusals = 0;
    std::string last_error{};
    std::uint64_t answered = 0;
    /// When the latest of those calls began.
    SimTime last_answered_call{};
    /// Without those that began after the faults, when the servers have their time for recovery.
    std::uint64_t unanswered = 0;
    // These two are about the calls that began after begin_demand().
    bool has_met_demand = false;
    std::uint64_t demand_failures = 0;
  };
  struct OpenCall {
    std::string driver;
    std::string function;
    SimTime began;
    /// The servers that its driver has sent something since then, and those that have sent it something.
    std::set<std::uint32_t> asked{};
    std::set<std::uint32_t> replied{};
  };
  struct Waits {
    /// Of the first request since the last answer.
    SimTime since = kSimNever;
    Duration total{};
    /// What each of them has lasted beyond a second.
    Duration beyond_patience{};
    SimTime last_answer{};
    SimTime last_resumption{};
  };

  const Waits& waits() const { return has_history() ? call_waits_ : byte_waits_; }
  Duration stopped_time(Duration wanted) const { return std::min(wanted, stopped_time_max_); }
  bool has_replied_again() const { return last_reply_ && *last_reply_ > last_start_; }
  bool was_tried_again() const;
  bool are_kinds_answered(SimTime now) const;
  /// Whether this is a transfer, or an acquire of a free lock, that succeeded only before the faults ended.
  bool owes_success(const std::string& function, const Kind& kind) const;
  std::optional<Failure> missing_answer() const;
  std::optional<Failure> missing_success(SimTime now) const;
  void end_call(const OpenCall& call, const CallEvent& event, SimTime now);
  void tell_members(const OpenCall& call, const CallEvent& event, bool is_answer, SimTime now);
  void track_lock(const OpenCall& call, CallEnd end);
  void end_wait(Waits& waits, SimTime now) const;

  WaitingTimes times_;
  bool has_workload_;
  MemberWatch members_;
  /// The servers that have sent a driver something since the faults.
  std::set<std::uint32_t> heard_again_;
  /// Those of the others that were tried in a call which was answered without them.
  std::set<std::uint32_t> bypassed_;
  std::map<std::string, Kind> kinds_;
  std::uint64_t successes_ = 0;
  std::map<std::size_t, OpenCall> open_calls_;
  std::map<std::string, SimTime> last_replies_;
  /// By driver, how many locks it may hold.
  std::map<std::string, std::uint64_t> held_locks_;
  std::optional<SimTime> last_reply_;
  SimTime last_request_;
  SimTime last_call_;
  SimTime last_start_;
  /// To a call that began after the faults.
  SimTime first_answer_ = kSimNever;
  SimTime faults_begin_ = kSimNever;
  SimTime faults_end_ = kSimNever;
  SimTime serving_begin_ = kSimNever;
  SimTime demand_begin_ = kSimNever;
  SimTime first_demanded_answer_ = kSimNever;
  Waits call_waits_;
  Waits byte_waits_;
  Duration stopped_time_max_{};
};

}  // namespace pawl::sim::external
