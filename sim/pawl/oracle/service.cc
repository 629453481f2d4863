#include "sim/pawl/oracle/service.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "sim/pawl/oracle/lock_service.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// From the end of a fault until the cluster counts as quiet again.
constexpr Duration kSettling = seconds(2);
/// The nodes of a CRASH_ALL come back one after another, within this after its end.
constexpr Duration kAllBack = milliseconds(300);

std::int64_t in_ms(Duration duration) { return duration.ns / 1'000'000; }

/// How long after `begin` the first call was acknowledged that began since; none: no such call was.
std::optional<Duration> first_ack_after(const Chronicle& chronicle, SimTime begin) {
  std::optional<Duration> first;
  for (const CallRecord& call : chronicle.calls()) {
    if (!call.is_ok() || call.started < begin) continue;
    if (!first || call.ended - begin < *first) first = call.ended - begin;
  }
  return first;
}

void judge_first_acks(const ServiceSeen& seen, Findings& findings) {
  constexpr std::uint64_t kSeveral = 4;
  const ServiceLevels& expect = seen.plan.service;
  const Duration timeout = seen.plan.options.raft.election_timeout;
  std::uint64_t kills = 0;
  Duration quickest{INT64_MAX};
  for (const Occurrence& fault : seen.faults) {
    if (fault.ended >= seen.faults_ended) continue;
    const SimTime begin = fault.kind == FaultKind::CrashAll ? fault.ended + kAllBack : fault.began;
    const auto first = first_ack_after(seen.chronicle, begin);
    if (expect.first_ack_timeouts != 0 && (!first || *first > timeout * expect.first_ack_timeouts))
      findings.violated(oracle::kService,
                        fmt::format("{} at {} ms: the first acknowledgement came after {} ms; the limit is "
                                    "{} election timeouts ({} ms)",
                                    name_of(fault.kind), in_ms(begin - SimTime{}), first ? in_ms(*first) : -1,
                                    expect.first_ack_timeouts, in_ms(timeout * expect.first_ack_timeouts)));
    if (fault.kind != FaultKind::KillLeader || !first) continue;
    ++kills;
    quickest = std::min(quickest, *first);
  }
  const Duration most = nanoseconds(timeout.ns / 100 * expect.quickest_ack_percent);
  if (expect.quickest_ack_percent != 0 && kills >= kSeveral && quickest > most)
    findings.violated(oracle::kService, fmt::format("the leader crashed {} times with closed connections, "
                                                    "and the fastest failover took {} ms; the limit is {} ms",
                                                    kills, in_ms(quickest), in_ms(most)));
}

void judge_hand_overs(const ServiceSeen& seen, Findings& findings) {
  const Duration timeout = seen.plan.options.raft.election_timeout;
  const Duration most = nanoseconds(timeout.ns / 100 * seen.plan.service.hand_over_percent);
  for (const Occurrence& fault : seen.faults) {
    if (fault.kind != FaultKind::Retire || fault.ended >= seen.faults_ended) continue;
    const auto next = std::find_if(seen.elections.begin(), seen.elections.end(),
                                   [&](const Election& election) { return election.at >= fault.began; });
    // Only a leader has something to hand over.
    if (next == seen.elections.begin() || (next - 1)->node.value != fault.host.value) continue;
    // Its successor may miss its chance; then the leaving node itself may lead once more, and hand over
    // again.
    const auto other = std::find_if(next, seen.elections.end(), [&](const Election& election) {
      return election.node.value != fault.host.value;
    });
    if (other == seen.elections.end() || other->at - fault.began > most)
      findings.violated(
          oracle::kService,
          fmt::format(
              "leader {} was asked to shut down at {} ms, and no other node became leader within {} ms",
              fault.host.value, in_ms(fault.began - SimTime{}), in_ms(most)));
  }
}

/// Whether no fault stands, stood lately, or comes while the call is under way.
bool is_quiet(const ServiceSeen& seen, const CallRecord& call) {
  if (call.started < SimTime{} + seen.plan.span.warmup || call.ended > seen.faults_ended) return false;
  return std::none_of(seen.faults.begin(), seen.faults.end(), [&](const Occurrence& fault) {
    return call.ended >= fault.began && (fault.ended == kSimNever || call.started <= fault.ended + kSettling);
  });
}

/// 99 of 100 of these times are at most this part of a heartbeat, if there are enough to tell.
void judge_p99(const ServiceSeen& seen, std::string_view what, std::vector<Duration>& times,
               std::int64_t percent, Findings& findings) {
  constexpr std::size_t kEnough = 100;
  if (times.size() < kEnough) return;
  const Duration most = nanoseconds(seen.plan.options.raft.heartbeat_interval.ns / 100 * percent);
  std::sort(times.begin(), times.end());
  const Duration p99 = times[(times.size() * 99 + 99) / 100 - 1];
  if (p99 > most)
    findings.violated(oracle::kService, fmt::format("the p99 latency of {} is {} us; the limit is {} us",
                                                    what, p99.ns / 1000, most.ns / 1000));
}

void judge_quiet(const ServiceSeen& seen, Findings& findings) {
  std::vector<Duration> requests;
  std::vector<Duration> reads;
  for (const CallRecord& call : seen.chronicle.calls())
    if (call.is_ok() && is_quiet(seen, call))
      (call.request() != nullptr ? requests : reads).push_back(call.ended - call.started);
  judge_p99(seen, "requests in fault-free periods", requests, seen.plan.service.quiet_p99_percent, findings);
  judge_p99(seen, "reads in fault-free periods", reads, seen.plan.service.quiet_p99_percent, findings);
}

/// The calls that were acknowledged between the first fault and the last.
std::vector<const CallRecord*> served_under_faults(const ServiceSeen& seen) {
  std::vector<const CallRecord*> served;
  for (const CallRecord& call : seen.chronicle.calls())
    if (call.is_ok() && call.started >= SimTime{} + seen.plan.span.warmup && call.ended <= seen.faults_ended)
      served.push_back(&call);
  return served;
}

void judge_reads(const ServiceSeen& seen, Findings& findings) {
  std::vector<Duration> reads;
  for (const CallRecord* call : served_under_faults(seen))
    if (call->request() == nullptr) reads.push_back(call->ended - call->started);
  judge_p99(seen, "reads", reads, seen.plan.service.reads_p99_percent, findings);
}

void judge_silence(const ServiceSeen& seen, Findings& findings) {
  const Duration most = seen.plan.options.raft.election_timeout * seen.plan.service.longest_silence_timeouts;
  std::vector<SimTime> ends;
  for (const CallRecord* call : served_under_faults(seen)) ends.push_back(call->ended);
  ends.push_back(seen.faults_ended);
  std::sort(ends.begin(), ends.end());
  SimTime before = SimTime{} + seen.plan.span.warmup;
  for (const SimTime end : ends) {
    if (end - before > most)
      return findings.violated(
          oracle::kService,
          fmt::format("starting at {} ms, no client was served for {} ms; the limit is {} ms",
                      in_ms(before - SimTime{}), in_ms(end - before), in_ms(most)));
    before = end;
  }
}

bool is_of_a_disk(FaultKind kind) {
  return kind == FaultKind::SlowDisk || kind == FaultKind::HungDisk || kind == FaultKind::FullDisk ||
         kind == FaultKind::FailedDisk;
}

/// Reads need no disk, so changes alone show what a bad one costs.
void judge_bad_disks(const ServiceSeen& seen, Findings& findings) {
  const Duration timeout = seen.plan.options.raft.election_timeout;
  const Duration most = nanoseconds(timeout.ns / 100 * seen.plan.service.bad_disk_percent);
  std::vector<SimTime> changes;
  for (const CallRecord& call : seen.chronicle.calls())
    if (call.is_ok() && call.request() != nullptr) changes.push_back(call.ended);
  std::sort(changes.begin(), changes.end());
  for (const Occurrence& fault : seen.faults) {
    if (!is_of_a_disk(fault.kind) || fault.host == kNoHost || fault.ended >= seen.faults_ended) continue;
    std::vector<SimTime> ends(std::lower_bound(changes.begin(), changes.end(), fault.began),
                              std::lower_bound(changes.begin(), changes.end(), fault.ended));
    ends.push_back(fault.ended);
    SimTime before = fault.began;
    for (const SimTime end : ends) {
      if (end - before > most)
        return findings.violated(
            oracle::kService,
            fmt::format("{} of node {} at {} ms: no write was acknowledged for {} ms; the limit is {} ms",
                        name_of(fault.kind), fault.host.value, in_ms(fault.began - SimTime{}),
                        in_ms(end - before), in_ms(most)));
      before = end;
    }
  }
}

}  // namespace

void judge_service(const ServiceSeen& seen, Findings& findings) {
  const ServiceLevels& expect = seen.plan.service;
  if (!findings.is_clean()) return;
  if (expect.first_ack_timeouts != 0 || expect.quickest_ack_percent != 0) judge_first_acks(seen, findings);
  if (expect.hand_over_percent != 0) judge_hand_overs(seen, findings);
  if (expect.quiet_p99_percent != 0) judge_quiet(seen, findings);
  if (expect.reads_p99_percent != 0) judge_reads(seen, findings);
  if (expect.longest_silence_timeouts != 0) judge_silence(seen, findings);
  if (expect.bad_disk_percent != 0) judge_bad_disks(seen, findings);
  if (expect.lock_turn_percent != 0 || expect.lock_news_percent != 0) judge_locks(seen, findings);
}

}  // namespace pawl::sim
