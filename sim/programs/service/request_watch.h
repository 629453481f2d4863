// Whether each kind of request that succeeded before the faults succeeds again. It goes by the requests that
// the simulator reads on the network, from drivers and between services.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/oracle/counts.h"
#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {

class RequestWatch {
  struct Kind;

 public:
  /// Blocks are known by their first hosts.
  struct Route {
    std::string caller_block;
    std::string called_block;
    bool is_of_driver = false;
    std::string caller;
    /// The index of the server.
    std::uint32_t called = 0;
  };
  struct Call {
    Kind* kind = nullptr;
    SimTime began;
    std::string caller;
    std::uint32_t called = 0;
  };
  struct Failure {
    std::string detail;
    /// As Violation::about.
    std::string about;
    std::uint32_t called = 0;
  };

  /// `recovery` is the time that the servers have after the faults.
  explicit RequestWatch(Duration recovery) : recovery_(recovery) {}

  Call begin_call(const Route& route, const RequestKind& kind, SimTime now);
  /// `result` is Open if the caller has got no whole reply.
  void end_call(const Call& call, const Exchange& exchange, CallResult result, SimTime now);
  /// `first_fault` is kSimNever if there was none.
  void end_faults(SimTime first_fault, SimTime now);
  /// All servers are ready again.
  void begin_serving(SimTime now) { serving_begin_ = now; }

  /// After begin_serving(): whether more time would not change the verdict.
  bool has_seen_enough(SimTime now) const;
  std::optional<Failure> failure(SimTime now) const;
  /// Adds the requests of the drivers.
  void add_counts(std::vector<Count>& counts) const;

 private:
  struct Kind {
    bool is_of_driver = false;
    bool may_block = false;
    std::uint64_t attempts = 0;
    SimTime first_attempt = kSimNever;
    SimTime last_attempt;
    Duration last_gap{};
    /// When a call last began or ended.
    SimTime last_activity;
    /// When each open call began.
    std::multiset<SimTime> open;

    std::uint64_t served = 0;
    std::uint64_t successes = 0;
    SimTime first_success = kSimNever;
    bool was_prompt = false;
    /// When a call had first waited for longer than a prompt one does.
    SimTime first_wait = kSimNever;
    /// By a call that began after the faults.
    bool is_served_again = false;

    // Of those that began after begin_serving().
    std::uint64_t failures = 0;
    /// They were given up after a long wait.
    std::uint64_t timeouts = 0;

    // Of the last call that did not succeed.
    std::string caller;
    std::uint32_t called = 0;
    std::string request;
    std::string answer;
  };
  /// The caller's block, the name of the kind, and the called block.
  using Key = std::tuple<std::string, std::string, std::string>;

  bool is_prompt(const Kind& kind) const;
  bool is_owed(const Key& key, const Kind& kind) const;
  /// Those that began after begin_serving(), and have waited for long.
  std::uint64_t count_overdue(const Kind& kind, SimTime now) const;
  std::uint64_t count_failed(const Kind& kind, SimTime now) const;

  Duration recovery_;
  KindNames names_;
  std::map<Key, Kind> kinds_;
  SimTime first_fault_ = kSimNever;
  SimTime faults_end_ = kSimNever;
  SimTime serving_begin_ = kSimNever;
};

}  // namespace pawl::sim::external
