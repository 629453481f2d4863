#include "sim/programs/faults/run_holds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sim/base/strings.h"
#include "sim/choice/hold_choices.h"
#include "sim/isolation/second_attempt.h"
#include "sim/linux/base/text.h"
#include "sim/programs/host/thread_choices.h"
#include "sim/programs/verdict/causes.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kBusyLoopLabel = "busy_loop.";
/// CPython's GIL changes hands after 5 ms, and Go's scheduler acts after 10.
constexpr std::array<std::int64_t, 4> kMeanHoldMs{1, 4, 16, 64};
/// A list may ask for any length up to this.
constexpr std::uint64_t kHoldMicrosecondsMax = 1'000'000;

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

std::string cause_text(const Hold& hold, const std::string& host, std::span<const Story::Call> calls,
                       bool is_only_server) {
  std::string text =
      fmt::format("on {}, thread {} was held for {} in {}{}", host, hold.thread, length_text(hold.length),
                  hold.where(true), meanwhile_text(hold, calls, is_only_server));
  if (const auto& access = hold.other_access)
    text += fmt::format("; thread {} {} the memory that it was about to use, in {}", access->thread,
                        access->is_write ? "wrote" : "read", access->where(true));
  return single_line(text);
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

void RunHolds::record(const Cluster& cluster, std::span<const Story::Call> calls,
                      const std::optional<Violation>& violation, RunRecord& record) const {
  std::vector<std::pair<const Hold*, std::size_t>> earlier;
  for (std::size_t host = 0; host < hosts_.size(); ++host)
    for (const Hold& hold : hosts_[host] ? std::span(hosts_[host]->holds()) : std::span<const Hold>())
      if (!violation || hold.at <= violation->at.ns) earlier.emplace_back(&hold, host);
  for (const auto& [hold, host] : earlier) {
    // Finding the place in the source takes time.
    const bool needs_text = violation && earlier.size() <= kHoldsExplainedMax;
    record.add(StruckFault{
        StruckFault::Source::Hold, SimTime{hold->at}, kHoldFaultName,
        needs_text ? cause_text(*hold, cluster.hosts[host].name, calls, cluster.server_count == 1) : "",
        (hold->other_access ? 4 : 0) + (hold->senders.empty() ? 0 : 2) + (hold->others.empty() ? 0 : 1)});
  }
}

void RunHolds::add_counts(std::vector<Count>& counts) const {
  for (std::size_t host = 0; host < hosts_.size(); ++host)
    if (hosts_[host] && hosts_[host]->holds().empty() && settings_[host].mode == HoldSettings::Mode::Drawn &&
        !settings_[host].patterns.empty())
      counts.push_back(
          {Counted::AimlessFaults, kHoldFaultName, 1,
           fmt::format("holds cannot strike, because no function that matches {} runs beside another thread",
                       fmt::join(settings_[host].patterns, " or "))});
}

std::string hold_text(const Hold& hold) {
  return single_line(
      fmt::format("thread {} for {} in {}", hold.thread, length_text(hold.length), hold.where(false)));
}

}  // namespace pawl::sim::external
