#include "sim/programs/faults/fault_mix.h"

#include <google/protobuf/text_format.h>

#include <string>

#include "core/base/check.h"
#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

// A run has about a quarter of the faults, because one fault can hide what another would show. Disks fail,
// but keep what they have acknowledged.
constexpr const char* kSharedFaults = R"(
  title: "all faults"
  faults_min: 0
  disk { sync_us: [{min: 100 max: 1000}, {min: 1000 max: 20000}] }
  fault { kind: PARTITION runs_percent: 30 }
  fault { kind: ONE_WAY runs_percent: 10 }
  fault { kind: ISOLATE_LEADER runs_percent: 25 }
  fault { kind: RESET runs_percent: 20 }
  fault { kind: CRASH runs_percent: 50 }
  fault { kind: KILL_PROCESS runs_percent: 25 }
  fault { kind: KILL_LEADER runs_percent: 15 }
  fault { kind: CRASH_ALL runs_percent: 20 }
  fault { kind: RETIRE runs_percent: 10 }
  fault { kind: PAUSE runs_percent: 25 }
  fault { kind: SLOW_DISK runs_percent: 10 }
  fault { kind: FULL_DISK runs_percent: 25 }
  fault { kind: FAILED_DISK runs_percent: 25 }
  fault { kind: CLOCK_JUMP runs_percent: 15 jump_ms {min: -10000 max: 10000} }

  fault { kind: CRASH aim_at: "site" runs_percent: 15 }
  fault { kind: KILL_PROCESS aim_at: "site" runs_percent: 15 }
  fault { kind: PAUSE aim_at: "site" runs_percent: 5 }
  fault { kind: FULL_DISK aim_at: "site" runs_percent: 5 }
  fault { kind: FAILED_DISK aim_at: "site" runs_percent: 5 }
)";
// Only nodes have messages, which can also get lost or come twice.
constexpr const char* kNodeFaults = R"(
  nodes: [3, 3, 5]
  network {
    delay_us: [{min: 200 max: 2000}, {min: 500 max: 30000}, {min: 1000 max: 150000}]
    loss_permille: [0, 0, 20, 100]
    duplicate_permille: [0, 0, 20, 200]
    straggle_permille: [0, 0, 20, 150]
    straggle_ms: [{min: 10 max: 500}, {min: 50 max: 3000}]
    held_permille: [0, 500, 1000, 1000]
  }
  fault { kind: LOSS_BURST runs_percent: 15 }
  fault { kind: CRASH at_message: "*" runs_percent: 40 }
  fault { kind: KILL_PROCESS at_message: "*" runs_percent: 20 }
  fault { kind: ISOLATE_LEADER at_message: "*" runs_percent: 60 }
  fault { kind: ISOLATE_LEADER at_message: "*" runs_percent: 30 }
  fault { kind: ONE_WAY at_message: "*" runs_percent: 15 }
  fault { kind: PAUSE at_message: "*" runs_percent: 15 }
  fault { kind: HOLD_MESSAGES runs_percent: 40 }
  fault { kind: HOLD_MESSAGES runs_percent: 20 }
)";
// Real servers take longer to start and to elect, so their faults come in bursts. One storm in eight lasts
// beyond the write-back after 30 s.
constexpr const char* kServerRuns = R"(
  span {
    faults_ms: [8000, 4000, 4000, 8000, 8000, 12000, 16000, 40000]
    burst_ms: [2000, 4000]
    quiet_ms: [0, 0, 2000, 5000]
  }
  network {
    delay_us: [{min: 200 max: 2000}, {min: 200 max: 2000}, {min: 500 max: 20000}]
    loss_permille: [0, 0, 0, 10]
    straggle_permille: [0, 0, 0, 5]
    straggle_ms: [{min: 10 max: 500}]
  }
  mix { calm_percent: 15 outage_percent: 25 synced_percent: 60 paced_percent: 75 rule_percent: 50 }
)";
// One such fault disturbs little, and most are harmless, so they come often. A short delay lets other
// requests pass, and a long one outlasts a timeout or a lease.
constexpr const char* kRequestFaults = R"(
  fault { kind: KILL_PROCESS aim_at: "request" runs_percent: 60
          every_ms: [{min: 300 max: 1500}, {min: 100 max: 600}] lasts_ms: [{min: 1 max: 50}, {min: 50 max: 500}] }
  fault { kind: PAUSE aim_at: "request" runs_percent: 25
          every_ms: [{min: 500 max: 3000}] lasts_ms: [{min: 100 max: 1500}, {min: 1000 max: 8000}] }
  fault { kind: RESET aim_at: "request" runs_percent: 60
          every_ms: [{min: 300 max: 1500}, {min: 100 max: 600}] lasts_ms {min: 1 max: 1} }
  fault { kind: HOLD_MESSAGES aim_at: "request" runs_percent: 70
          every_ms: [{min: 300 max: 1500}, {min: 100 max: 600}]
          lasts_ms: [{min: 50 max: 1000}, {min: 500 max: 4000}, {min: 2000 max: 12000}] }
)";

/// Timeouts range from tens of milliseconds to seconds, so times come in several scales. Quick restarts find
/// more, because messages for the old process are still under way.
struct FaultPace {
  const char* every;
  const char* crash_lasts;
  const char* other_lasts;
};
constexpr FaultPace kNodePace{"every_ms: [{min: 500 max: 3000}, {min: 100 max: 1000}]",
                              "lasts_ms: [{min: 1 max: 20}, {min: 20 max: 1500}]",
                              "lasts_ms: [{min: 100 max: 1000}, {min: 500 max: 4000}]"};
constexpr FaultPace kServerPace{"every_ms: [{min: 1000 max: 5000}, {min: 300 max: 1500}]",
                                "lasts_ms: [{min: 1 max: 50}, {min: 50 max: 1000}]",
                                "lasts_ms: [{min: 100 max: 1000}, {min: 500 max: 3000}]"};

void merge_text(const char* text, google::protobuf::Message& message) {
  google::protobuf::TextFormat::Parser parser;
  parser.AllowPartialMessage(true);
  const bool is_valid = parser.MergeFromString(text, &message);
  PAWL_CHECK(is_valid);
}

}  // namespace

proto::PlainScenario all_faults(ProgramKind programs) {
  const bool has_nodes = programs == ProgramKind::Nodes;
  const FaultPace& pace = has_nodes ? kNodePace : kServerPace;
  proto::PlainScenario scenario;
  merge_text(kSharedFaults, scenario);
  merge_text(has_nodes ? kNodeFaults : kServerRuns, scenario);
  for (proto::Fault& fault : *scenario.mutable_fault()) {
    merge_text(pace.every, fault);
    merge_text(is_crash(fault) ? pace.crash_lasts : pace.other_lasts, fault);
  }
  if (programs == ProgramKind::Application) merge_text(kRequestFaults, scenario);
  return scenario;
}

bool is_crash(const proto::Fault& fault) {
  const proto::Fault::Kind kind = fault.kind();
  return kind == proto::Fault::CRASH || kind == proto::Fault::KILL_LEADER ||
         kind == proto::Fault::CRASH_ALL || kind == proto::Fault::KILL_PROCESS;
}

}  // namespace pawl::sim::external
