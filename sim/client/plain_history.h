#pragma once
// What clients asked and were told, for systems that keep it in no form of their own.

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/oracle/findings.h"
#include "sim/trace/story.h"

namespace pawl::sim {

/// The start (`end` is Open) or the end of a call.
struct CallEvent {
  std::size_t call = 0;
  CallEnd end = CallEnd::Open;
  SimTime at;
};

template <class S>
class PlainHistory {
 public:
  struct Call {
    std::uint32_t client = 0;
    typename S::Request request;
    SimTime began;
    /// Nothing and never: its client does not know what came of it.
    std::optional<typename S::Reply> reply{};
    SimTime ended = kSimNever;
  };

  PlainHistory(const typename S::Plan&, Findings&) {}

  /// Returns the call's number.
  std::size_t begin(std::uint32_t client, const typename S::Request& request, SimTime now) {
    events_.push_back({calls_.size(), CallEnd::Open, now});
    calls_.push_back({client, request, now});
    return calls_.size() - 1;
  }
  void end(std::size_t call, const typename S::Reply& reply, SimTime now) {
    calls_[call].reply = reply;
    calls_[call].ended = now;
    events_.push_back({call, CallEnd::Done, now});
  }
  /// The call did not take effect and never will.
  void fail(std::size_t call, SimTime now) { events_.push_back({call, CallEnd::Refused, now}); }
  /// The client stopped waiting; the call may take effect at any later time, or never.
  void time_out(std::size_t call, SimTime now) { events_.push_back({call, CallEnd::Unknown, now}); }
  const std::vector<CallEvent>& call_events() const { return events_; }
  /// As they began.
  const std::vector<Call>& calls() const { return calls_; }

  /// For the story.
  std::vector<Story::Call> told() const {
    std::vector<Story::Call> told;
    for (const Call& call : calls_)
      told.push_back({.process = call.client,
                      .request = S::words_of(call.request),
                      .answer = call.reply ? S::words_of(*call.reply) : "",
                      .from = call.began,
                      .to = call.ended,
                      .end = call.reply ? CallEnd::Done : CallEnd::Open});
    for (const CallEvent& event : events_) {
      if (event.end == CallEnd::Open || calls_[event.call].reply) continue;
      told[event.call].answer = event.end == CallEnd::Refused ? "failed" : "timed out";
      told[event.call].to = event.at;
      told[event.call].end = event.end;
    }
    return told;
  }

  /// The history for the checker. `fields(request, reply)` returns text such as ":f :read, :value 3"; `reply`
  /// is null except at the end of a successful call.
  template <class Fields>
  std::string edn_with(const Fields& fields) const {
    constexpr std::array kTypes{"ok", "fail", "info", "invoke"};
    // A process of the checker ends with its first call of unknown outcome; the client continues as a new
    // one.
    constexpr std::uint64_t kProcessStride = 10'000;
    std::map<std::uint32_t, std::uint64_t> unresolved;
    std::vector<std::uint64_t> generation(calls_.size());
    std::string text;
    for (const CallEvent& event : events_) {
      const Call& call = calls_[event.call];
      std::uint64_t& next = unresolved[call.client];
      if (event.end == CallEnd::Open)
        generation[event.call] = next++;
      else if (event.end != CallEnd::Unknown && generation[event.call] + 1 == next)
        --next;
      text += fmt::format(
          "{{:process {}, :type :{}, {}, :time {}}}\n", call.client + generation[event.call] * kProcessStride,
          kTypes[static_cast<std::size_t>(event.end)],
          fields(call.request, event.end == CallEnd::Done ? &*call.reply : nullptr), event.at.ns);
    }
    return text;
  }

 private:
  std::vector<Call> calls_;
  std::vector<CallEvent> events_;
};

}  // namespace pawl::sim
