#include "sim/programs/faults/run_holds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "sim/base/strings.h"
#include "sim/choice/hold_choices.h"
#include "sim/isolation/second_attempt.h"
#include "sim/linux/base/text.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/programs/host/thread_choices.h"
#include "sim/search/failure.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kHoldFaultName = "hold";
constexpr std::string_view kBusyLoopLabel = "busy_loop.";
/// CPython's GIL changes hands after 5 ms, and Go's scheduler acts after 10.
constexpr std::array<std::int64_t, 4> kMeanHoldMs{1, 4, 16, 64};
/// A list may ask for any length up to this.
constexpr std::uint64_t kHoldMicrosecondsMax = 1'000'000;
/// A verdict names a few holds, unless there are so many that they probably do not matter.
constexpr std::size_t kHoldsNamedMax = 3;
constexpr std::size_t kHoldsExplainedMax = 8;

/// The entries of one stream of a list whose labels are the prefix and a place.
struct ListedPlace {
  CodePlace place;
  std::uint64_t number = 0;
  std::uint64_t value = 0;
};

std::vector<ListedPlace> places_in(const ChoiceList* list, const std::string& stream,
                                   std::string_view prefix) {
  std::vector<ListedPlace> found;
  if (list == nullptr || !list->streams.contains(stream)) return found;
  for (const auto& [where, made] : list->streams.at(stream))
    if (where.label.starts_with(prefix) && made.value > 0)
      if (const auto place = parse_code_place(std::string_view(where.label).substr(prefix.size())))
        found.push_back({*place, where.number, made.value});
  return found;
}

const char* label_of(std::string_view prefix, const CodePlace& place) {
  return intern(std::string(prefix) + code_place_text(place)).data();
}

std::vector<CodePlace> draw_busy_loops(const ChoiceList* list, Stream& knobs) {
  std::vector<CodePlace> loops;
  for (const ListedPlace& each : places_in(list, kHoldPlaceStream, kBusyLoopLabel))
    loops.push_back(each.place);
  for (const std::string& remedy : remedies())
    if (const auto place = parse_code_place(remedy); place && std::ranges::count(loops, *place) == 0)
      loops.push_back(*place);
  loops.resize(std::min(loops.size(), kBusyLoopsMax));
  for (const CodePlace& place : loops) knobs.choose_at(label_of(kBusyLoopLabel, place), 0, 2, 1);
  return loops;
}

std::set<HoldName> listed_holds(const ChoiceList* list, std::uint32_t host) {
  std::set<HoldName> names;
  for (const bool is_timed : {false, true})
    for (const ListedPlace& each :
         places_in(list, fmt::format("node.{}", host + 1), is_timed ? kTimedHoldLabel : kCountedHoldLabel))
      names.insert({each.place, is_timed, each.number});
  return names;
}

std::string length_text(std::int64_t ns) {
  const std::int64_t us = ns / microseconds(1).ns;
  return us < 1'000 ? fmt::format("{} us", us) : fmt::format("{} ms", (us + 500) / 1'000);
}

std::string threads_text(const std::set<int>& threads) {
  constexpr std::size_t kNamedMax = 3;
  if (threads.size() > kNamedMax) return fmt::format("{} other threads", threads.size());
  return fmt::format("thread{} {}", threads.size() == 1 ? "" : "s", fmt::join(threads, ", "));
}

/// Only with one server is it certain who has answered a call.
std::string meanwhile_text(const Hold& hold, std::span<const Story::Call> calls, bool is_only_server) {
  if (hold.senders.empty())
    return hold.others.empty() ? "" : fmt::format(", while {} ran", threads_text(hold.others));
  std::vector<std::string> served;
  for (const Story::Call& call : calls)
    if (is_only_server && call.end == CallEnd::Done && hold.at < call.to.ns &&
        call.to.ns <= hold.at + hold.length)
      served.push_back(fmt::format("`{}`", excerpt(call.request, 60)));
  // Its response was still on the way when the hold ended.
  if (served.empty() && is_only_server && !calls.empty()) served = {"a request"};
  if (served.size() > 2) served = {fmt::format("{} calls", served.size())};
  return fmt::format(", while {} {}", threads_text(hold.senders),
                     served.empty() ? "sent messages" : fmt::format("served {}", fmt::join(served, " and ")));
}

}  // namespace

void RunHolds::draw(const Source& source, Stream& knobs) {
  using Mode = HoldSettings::Mode;
  const ChoiceList* const list = source.choices;
  const HoldSetup& setup = source.cluster.holds;
  busy_loops_ = draw_busy_loops(list, knobs);
  const std::uint32_t percent = source.has_given_sites ? 0 : setup.runs_percent;
  HoldSettings common{.patterns = setup.patterns, .coverage = source.coverage};
  common.host_count = source.cluster.server_count;
  // Even a short campaign gets its share: of 50 %, the even seeds.
  const bool is_due = source.seed % 100 * percent % 100 < percent;
  if (percent > 0 && knobs.choose_at("holds", 0, 2, is_due ? 1 : 0) != 0) common.mode = Mode::Drawn;
  const bool is_listed = list != nullptr && list->rule != ChoiceList::Rule::Partial;
  for (const ListedPlace& each : places_in(is_listed ? nullptr : list, kHoldPlaceStream, kHoldPlaceLabel)) {
    common.mode = Mode::DrawnAtPlaces;
    common.places.push_back(each.place);
    common.mean_length =
        microseconds(static_cast<std::int64_t>(std::min(each.value, kHoldMicrosecondsMax / 2))).ns;
  }
  for (std::uint32_t host = 0; host < source.cluster.server_count; ++host) {
    HoldSettings& own = settings_.emplace_back(common);
    own.seed = mix(mix(source.seed) + host);
    if (own.mean_length == 0)
      own.mean_length = milliseconds(kMeanHoldMs[mix(own.seed) % kMeanHoldMs.size()]).ns;
    if (is_listed) own.listed = listed_holds(list, host);
    if (is_listed) own.mode = own.listed.empty() ? Mode::None : Mode::Listed;
    if (percent == 0) own.mode = Mode::None;
    if (source.script == nullptr) continue;
    own.coverage = nullptr;
    own.repeated = source.script->at(host);
    if (own.mode != Mode::None) own.mode = Mode::Repeated;
  }
  hosts_.resize(settings_.size());
}

HostHolds* RunHolds::of_host(std::uint32_t index, Stream& choices) {
  if (index >= hosts_.size()) return nullptr;
  HoldSettings settings = hosts_[index] ? HoldSettings{} : settings_[index];
  if (settings.mode == HoldSettings::Mode::None && settings.coverage == nullptr) return hosts_[index].get();
  settings.decide = [&choices](const HoldName& name, std::int64_t length) {
    const std::uint64_t chosen = choices.choose_at(
        label_of(name.is_timed ? kTimedHoldLabel : kCountedHoldLabel, name.place), name.visit,
        kHoldMicrosecondsMax + 1, static_cast<std::uint64_t>(length / microseconds(1).ns));
    return microseconds(static_cast<std::int64_t>(chosen)).ns;
  };
  return (hosts_[index] = make_host_holds(std::move(settings))).get();
}

Duration RunHolds::held_time() const {
  Duration longest;
  for (const auto& host : hosts_) {
    Duration total;
    for (const Hold& hold : host ? std::span(host->holds()) : std::span<const Hold>())
      total.ns += hold.length;
    longest = std::max(longest, total);
  }
  return longest;
}

bool RunHolds::has_changed_code() const {
  return std::ranges::any_of(hosts_, [](const auto& host) { return host && host->has_changed_code(); });
}

RunHolds::Script RunHolds::script() const {
  Script script;
  for (const auto& host : hosts_) script.push_back(host ? host->holds() : std::vector<Hold>());
  return script;
}

void RunHolds::explain(const Cluster& cluster, std::span<const Story::Call> calls,
                       Violation& violation) const {
  std::vector<std::pair<const Hold*, std::size_t>> earlier;
  for (std::size_t host = 0; host < hosts_.size(); ++host)
    for (const Hold& hold : hosts_[host] ? std::span(hosts_[host]->holds()) : std::span<const Hold>())
      if (hold.at <= violation.at.ns) earlier.emplace_back(&hold, host);
  if (earlier.empty()) return;
  violation.about = failure_of(violation).about;
  if (earlier.size() > kHoldsExplainedMax) {
    violation.detail += fmt::format(
        ". Threads were held {} times before that; `minimize` shows whether it is a race", earlier.size());
    return;
  }
  // The likeliest cause comes last, and is left out last.
  std::ranges::sort(earlier, {}, [](const auto& each) {
    const Hold& hold = *each.first;
    return std::tuple(hold.other_access.has_value(), !hold.senders.empty(), !hold.others.empty(), hold.at,
                      each.second, hold.turn);
  });
  const std::size_t omitted = earlier.size() - std::min(earlier.size(), kHoldsNamedMax);
  if (omitted > 0) violation.detail += fmt::format(". The trace has all {} holds", earlier.size());
  for (const auto& [hold, host] : std::span(earlier).subspan(omitted)) {
    const std::int64_t ms = hold->at / milliseconds(1).ns;
    std::string text =
        fmt::format(". At {}.{:03} s on {}, thread {} was held for {} in {}{}", ms / 1'000, ms % 1'000,
                    cluster.hosts[host].name, hold->thread, length_text(hold->length), hold->where(true),
                    meanwhile_text(*hold, calls, cluster.server_count == 1));
    if (const auto& access = hold->other_access)
      text += fmt::format("; thread {} {} the memory that it was about to use, in {}", access->thread,
                          access->is_write ? "wrote" : "read", access->where(true));
    violation.detail += single_line(text);
  }
}

void RunHolds::add_counts(std::vector<Floor>& floors) const {
  for (std::size_t host = 0; host < hosts_.size(); ++host) {
    if (!hosts_[host]) continue;
    if (const std::size_t count = hosts_[host]->holds().size(); count > 0)
      floors.push_back(campaign_count(Counted::Faults, kHoldFaultName, count));
    else if (settings_[host].mode == HoldSettings::Mode::Drawn && !settings_[host].patterns.empty())
      floors.push_back(campaign_count(
          Counted::AimlessFaults,
          fmt::format(
              "{}: holds cannot strike, because no function that matches {} runs beside another thread",
              kHoldFaultName, fmt::join(settings_[host].patterns, " or ")),
          1));
  }
}

void tell_hold(Trace& trace, HostId host, const Hold& hold) {
  if (!trace.is_told()) return;
  // The nemesis counts its faults from 0, and a hold is told whole.
  constexpr std::uint64_t kFaultNumber = UINT64_MAX;
  const std::string text = single_line(
      fmt::format("thread {} for {} in {}", hold.thread, length_text(hold.length), hold.where(false)));
  trace.line(SimTime{hold.at}, host, fmt::format("HOLD {} at {}", text, code_place_text(hold.name.place)));
  Story* const story = trace.story();
  if (story == nullptr) return;
  story->fault_began(SimTime{hold.at}, kFaultNumber, number_of(host), kHoldFaultName);
  story->fault_explained(kFaultNumber, text, {});
  story->fault_ended(SimTime{hold.at + hold.length}, kFaultNumber);
}

}  // namespace pawl::sim::external
