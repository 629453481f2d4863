#include "sim/programs/service/service_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace pawl::sim::external {
namespace {

/// A kind of call is judged once it has failed so often.
constexpr std::uint64_t kFailuresToJudge = 3;
/// A sound service may refuse a condition several times in a row by chance.
constexpr std::uint64_t kRefusalsToJudge = 15;
/// After the first answer, drivers have this long to try the other kinds of call.
constexpr Duration kOtherKindsTime = seconds(3);
/// With fewer successful calls, the drivers may not have come to every kind of call yet.
constexpr std::uint64_t kFewSuccesses = 20;
/// A shorter wait for an answer is no outage.
constexpr Duration kOutageMin = milliseconds(500);
/// After so long a wait, the clock of a paced storm stands still.
constexpr Duration kStormPatience = seconds(1);
/// An answer that comes so soon after a fault may have left before it.
constexpr Duration kAnswerInFlight = milliseconds(100);

/// A sound service may refuse these calls again and again.
bool is_conditional(std::string_view function) {
  constexpr std::array<std::string_view, 15> kFunctions{
      "cas",  "compare-and-set", "create",  "delete", "remove",   "dequeue", "pop", "poll", "acquire",
      "lock", "renew",           "release", "unlock", "transfer", "dec"};
  return std::ranges::count(kFunctions, function) > 0;
}

bool takes_lock(std::string_view function) { return function == "acquire" || function == "lock"; }

std::string last_error_text(const std::string& error) {
  return error.empty() ? "" : ", the last with " + error;
}

}  // namespace

void ServiceWatch::on_call(const std::string& driver, const CallEvent& event, SimTime now) {
  if (event.end != CallEnd::Open) {
    if (const auto call = open_calls_.extract(event.call)) end_call(call.mapped(), event, now);
    return;
  }
  open_calls_[event.call] = {driver, event.function, now};
  kinds_[event.function].attempts += now >= serving_begin_ ? 1 : 0;
  last_call_ = now;
  call_waits_.since = std::min(call_waits_.since, now);
}

void ServiceWatch::end_call(const OpenCall& call, const CallEvent& event, SimTime now) {
  Kind& kind = kinds_[call.function];
  kind.has_succeeded = kind.has_succeeded || event.end == CallEnd::Done;
  successes_ += event.end == CallEnd::Done ? 1 : 0;
  // A call also fails if its connection is refused, which is no answer.
  const bool is_refusal = event.end == CallEnd::Refused && is_conditional(call.function) &&
                          event.is_condition_refused.value_or(has_replied_to(call.driver, call.began));
  const bool is_answer = event.end == CallEnd::Done || is_refusal;
  tell_members(call, event, is_answer, now);
  track_lock(call, event.end);
  if (event.end != CallEnd::Done) kind.last_error = event.error;
  if (!is_answer) {
    kind.failures += call.began >= serving_begin_ ? 1 : 0;
    kind.demand_failures += call.began >= demand_begin_ ? 1 : 0;
    kind.unanswered += call.began < faults_end_ ? 1 : 0;
    return;
  }
  ++kind.answered;
  kind.last_answered_call = std::max(kind.last_answered_call, call.began);
  end_wait(call_waits_, now);
  if (call.began < faults_end_) return;
  kind.is_answered_again = true;
  kind.has_succeeded_again = kind.has_succeeded_again || !is_refusal;
  kind.refusals += is_refusal && call.began >= serving_begin_ ? 1 : 0;
  first_answer_ = std::min(first_answer_, now);
  if (call.began < demand_begin_) return;
  kind.has_met_demand = true;
  first_demanded_answer_ = std::min(first_demanded_answer_, now);
}

bool ServiceWatch::has_answered_each_kind_since(SimTime since) const {
  return std::ranges::all_of(kinds_, [&](const auto& each) {
    return !each.second.has_succeeded || each.second.last_answered_call > since;
  });
}

void ServiceWatch::begin_demand(SimTime now) {
  demand_begin_ = now;
  first_demanded_answer_ = kSimNever;
  for (auto& [function, kind] : kinds_) {
    kind.has_met_demand = false;
    kind.demand_failures = 0;
  }
}

bool ServiceWatch::is_demand_met(SimTime now) const {
  if (first_demanded_answer_ == kSimNever) return false;
  const bool had_time = now - first_demanded_answer_ >= kOtherKindsTime;
  return std::ranges::all_of(kinds_, [&](const auto& each) {
    const Kind& kind = each.second;
    return kind.has_met_demand || !kind.is_answered_again || (had_time && kind.demand_failures == 0);
  });
}

std::string ServiceWatch::unmet_demand() const {
  for (const auto& [function, kind] : kinds_)
    if (kind.is_answered_again && !kind.has_met_demand && kind.demand_failures >= kFailuresToJudge)
      return fmt::format("all {} tries of {} timed out or failed{}", kind.demand_failures, function,
                         last_error_text(kind.last_error));
  return {};
}

/// A driver's own history names no server, so the network must show which one a call went to.
void ServiceWatch::tell_members(const OpenCall& call, const CallEvent& event, bool is_answer, SimTime now) {
  using Outcome = MemberCall::Outcome;
  std::set<std::uint32_t> servers = is_answer ? call.replied : call.asked;
  if (has_workload_) servers = event.member ? std::set{*event.member} : std::set<std::uint32_t>{};
  // A client that fails over by itself has tried these members in vain.
  if (is_answer && !call.replied.empty() && call.began >= serving_begin_)
    for (const std::uint32_t server : call.asked) {
      if (heard_again_.contains(server)) continue;
      bypassed_.insert(server);
      members_.on_call({server, call.function, Outcome::Unanswered, "an answer only from another member",
                        call.began, now});
    }
  std::erase_if(servers, [&](std::uint32_t server) { return is_answer && bypassed_.contains(server); });
  // In doubt, a member is credited with a call, but neither bound by it nor blamed for it.
  if (servers.size() > 1 && !(is_answer && call.began >= faults_end_)) return;
  for (const std::uint32_t server : servers) {
    const Outcome outcome = is_answer                       ? Outcome::Served
                            : call.replied.contains(server) ? Outcome::Declined
                                                            : Outcome::Unanswered;
    members_.on_call({server, call.function, outcome, event.error, call.began, now});
  }
}

void ServiceWatch::track_lock(const OpenCall& call, CallEnd end) {
  if (takes_lock(call.function) && end != CallEnd::Refused) ++held_locks_[call.driver];
  if (end != CallEnd::Done || (call.function != "release" && call.function != "unlock")) return;
  if (const auto held = held_locks_.find(call.driver); held != held_locks_.end() && --held->second == 0)
    held_locks_.erase(held);
}

void ServiceWatch::on_request(const std::string& driver, std::uint32_t server, SimTime now) {
  last_request_ = now;
  byte_waits_.since = std::min(byte_waits_.since, now);
  for (auto& [number, call] : open_calls_)
    if (call.driver == driver) call.asked.insert(server);
}

void ServiceWatch::on_reply(const std::string& driver, std::uint32_t server, SimTime now) {
  last_reply_ = last_replies_[driver] = now;
  end_wait(byte_waits_, now);
  if (now >= faults_end_) heard_again_.insert(server);
  bypassed_.erase(server);
  for (auto& [number, call] : open_calls_)
    if (call.driver == driver) call.replied.insert(server);
}

bool ServiceWatch::has_replied_to(const std::string& driver, SimTime since) const {
  const auto last = last_replies_.find(driver);
  return last != last_replies_.end() && last->second > since;
}

void ServiceWatch::on_driver_end(const std::string& driver) {
  for (const auto& [number, call] : open_calls_)
    if (call.driver == driver) track_lock(call, CallEnd::Unknown);
  std::erase_if(open_calls_, [&](const auto& each) { return each.second.driver == driver; });
}

void ServiceWatch::end_faults(SimTime first_fault, SimTime now) {
  end_wait(call_waits_, now);
  end_wait(byte_waits_, now);
  faults_end_ = now;
  members_.end_faults(first_fault, now);
}

void ServiceWatch::add_counts(std::vector<Count>& counts) const {
  for (const auto& [function, kind] : kinds_) {
    counts.push_back({Counted::AnsweredCalls, function, kind.answered});
    counts.push_back({Counted::UnansweredCalls, function, kind.unanswered});
  }
}

void ServiceWatch::end_wait(Waits& waits, SimTime now) const {
  const SimTime since = std::max(std::exchange(waits.since, kSimNever), faults_begin_);
  waits.last_answer = now;
  if (now >= faults_end_ || since >= now || now - since <= kOutageMin) return;
  waits.last_resumption = now;
  waits.total = waits.total + (now - since);
  waits.beyond_patience = waits.beyond_patience + (std::max(now - since, kStormPatience) - kStormPatience);
}

bool ServiceWatch::is_recovering(SimTime last_fault, SimTime now) const {
  const bool is_waiting = waits().since != kSimNever;
  // Drivers that ask for nothing must not hold the faults back for ever.
  if (waits().last_answer < last_fault + kAnswerInFlight && (is_waiting || now < last_fault + kOutageMin))
    return true;
  return (is_waiting && now - waits().since > kOutageMin) || unavailable_time() * 3 > fault_time(now);
}

Duration ServiceWatch::fault_time(SimTime now) const {
  const SimTime end = std::min(now, faults_end_);
  if (end <= faults_begin_) return {};
  const SimTime since = std::max(waits().since, faults_begin_);
  const bool is_stopped = now < faults_end_ && since < now && now - since > kStormPatience;
  return end - faults_begin_ -
         stopped_time(waits().beyond_patience + (is_stopped ? now - since - kStormPatience : Duration{}));
}

bool ServiceWatch::was_tried_again() const {
  if (!has_history()) return last_request_ > last_start_;
  return last_call_ >= faults_end_ || !open_calls_.empty();
}

bool ServiceWatch::is_slow(SimTime now) const {
  return now >= serving_begin_ && now - serving_begin_ >= kOtherKindsTime;
}

bool ServiceWatch::has_seen_enough(SimTime now) const {
  const Duration waited = now - serving_begin_;
  if (waited < times_.recovery && !are_kinds_answered(now)) return false;
  if (waited >= times_.call()) return true;
  // A driver of the user's may never call some member again.
  const bool had_time = waited >= kOtherKindsTime;
  return !members_.is_waiting(has_workload_ || !had_time) &&
         std::ranges::none_of(kinds_, [&](const auto& each) {
           return owes_success(each.first, each.second) && (each.second.attempts > 0 || !had_time);
         });
}

bool ServiceWatch::owes_success(const std::string& function, const Kind& kind) const {
  const bool is_lock_free = has_workload_ || held_locks_.empty();
  return kind.has_succeeded && !kind.has_succeeded_again &&
         (function == "transfer" || (takes_lock(function) && is_lock_free));
}

bool ServiceWatch::are_kinds_answered(SimTime now) const {
  // A run without any reply is unknown anyway.
  if (!has_history()) return !last_reply_ || has_replied_again();
  if (first_answer_ == kSimNever) return false;
  // If the faults have defeated every write or every read, only calls after them can provide evidence.
  const bool had_time = now - first_answer_ >= kOtherKindsTime;
  if (successes_ < kFewSuccesses && !had_time) return false;
  return std::ranges::all_of(kinds_, [&](const auto& each) {
    const Kind& kind = each.second;
    return kind.is_answered_again || (had_time && (!kind.has_succeeded || kind.attempts == 0));
  });
}

std::optional<ServiceWatch::Failure> ServiceWatch::failure(SimTime now) const {
  const Duration waited = now - serving_begin_;
  if (auto missing = waited >= times_.recovery ? missing_answer() : std::nullopt) return missing;
  return waited >= times_.call() ? missing_success(now) : std::nullopt;
}

std::optional<ServiceWatch::Failure> ServiceWatch::missing_success(SimTime now) const {
  const Duration time = times_.call();
  for (const auto& [function, kind] : kinds_)
    if (owes_success(function, kind) && kind.refusals + kind.failures >= kRefusalsToJudge)
      return Failure{
          fmt::format("{} succeeded before, but none of {} tries did in the {} ms after the faults{}",
                      function, kind.refusals + kind.failures, in_ms(time), last_error_text(kind.last_error)),
          "no success after the faults"};
  // A driver that gave up on a member early has not given it its time.
  const auto absent = members_.absent(now - nanoseconds(time.ns / 4));
  if (!absent) return std::nullopt;
  return Failure{fmt::format("served none of {} calls in the {} ms after the faults{}, although it served "
                             "before them",
                             absent->failures, in_ms(time), last_error_text(absent->last_error)),
                 "a member does not serve again", absent->member};
}

std::optional<ServiceWatch::Failure> ServiceWatch::missing_answer() const {
  if (!has_history() && last_reply_ && !has_replied_again() && was_tried_again())
    return Failure{
        fmt::format("no server has sent a driver anything since the last restart, although drivers "
                    "have tried for {} ms after the faults",
                    in_ms(times_.recovery)),
        "no reply after the last restart"};
  for (const auto& [function, kind] : kinds_) {
    if (!kind.has_succeeded || kind.is_answered_again || kind.failures < kFailuresToJudge) continue;
    return Failure{
        fmt::format("{} succeeded before, but all {} tries in the {} ms after the faults timed out or "
                    "failed{}",
                    function, kind.failures, in_ms(times_.recovery), last_error_text(kind.last_error)),
        "no answer after the faults"};
  }
  return std::nullopt;
}

std::string ServiceWatch::doubt(const std::string& drivers, SimTime first_fault) const {
  constexpr const char* kAdvice =
      "so the run proves nothing; give the driver's calls a timeout, and go on after it";
  if (!has_history()) {
    if (!last_reply_ || has_replied_again()) return {};
    return fmt::format("{} sent nothing after the last restart of a server, {}", drivers, kAdvice);
  }
  if (first_fault != kSimNever && last_call_ < first_fault)
    return fmt::format("{} began no call after the first fault, {}", drivers, kAdvice);
  if (first_answer_ != kSimNever || open_calls_.empty()) return {};
  const OpenCall& call = open_calls_.begin()->second;
  return fmt::format("no call was answered after the faults, and {} has waited for its {} since {} ms, {}",
                     call.driver, call.function, in_ms(call.began - SimTime{}), kAdvice);
}

}  // namespace pawl::sim::external
