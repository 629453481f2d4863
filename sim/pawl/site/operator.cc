#include "sim/pawl/site/operator.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "core/base/marks.h"

namespace pawl::sim {
namespace {

using identity::CommandLine;

constexpr std::uint16_t kPort = 7421;
constexpr NodeId kNeverComes{99};

CommandLine right_line(const PlainPlan& plan, NodeId id) {
  CommandLine line{.id = id, .peer = address_of(HostId{id.value}), .groups = plan.knob("groups")};
  for (HostId host{1}; !is_spare(plan, host); host = host.next())
    line.members.emplace(NodeId{host.value}, address_of(host));
  return line;
}

void join_instead(CommandLine& line) {
  for (const auto& [node, address] : std::exchange(line.members, {}))
    if (node != line.id) line.join.push_back(address);
  line.is_peer_given = true;
}

/// What a mistake must not meet. Founders who all make the same one have made none, and so has who begins a
/// cluster of his own.
enum class Needs : std::uint8_t { Nothing, OneFounderAlone, SettledFolder };

struct Mistake {
  std::string_view name;
  Needs needs;
  void (*make)(CommandLine&);
};

constexpr std::array<Mistake, 7> kMistakes{{
    {"--members is missing", Needs::Nothing, [](CommandLine& line) { line.members.clear(); }},
    {"--join instead of --members", Needs::Nothing, join_instead},
    {"--join with a wildcard listen address", Needs::Nothing,
     [](CommandLine& line) {
       join_instead(line);
       line.peer.host = "0.0.0.0";
     }},
    {"one member too many", Needs::OneFounderAlone,
     [](CommandLine& line) { line.members.emplace(kNeverComes, address_of(HostId{kNeverComes.value})); }},
    {"one member too few", Needs::OneFounderAlone,
     [](CommandLine& line) { line.members.erase(NodeId{line.id.value % line.members.size() + 1}); }},
    {"one group too many", Needs::OneFounderAlone, [](CommandLine& line) { line.groups = *line.groups + 1; }},
    {"--members lists only this node", Needs::SettledFolder,
     [](CommandLine& line) { line.members = {{line.id, line.peer}}; }},
}};

bool by_percent(const char* knob, const PlainPlan& plan, Choices& choices) {
  return choices.chance(knob, static_cast<std::uint64_t>(plan.knob(knob)) * 10'000);
}

Duration draw_patience(Choices& choices) {
  return milliseconds(100 + static_cast<std::int64_t>(choices.choose("operator.patience", 1000)));
}

/// A copy of somebody's folder is started as it is; else the machine may get a command line that was copied.
Start start_of_spare(const PlainPlan& plan, HostId host, const SiteFolder& folder, Choices& choices) {
  Start start;
  if (folder.known) {
    start.line = {.id = folder.known->self.node, .peer = address_of(host), .is_peer_given = true};
    start.mistake = "this data directory's node is running elsewhere";
  } else if (by_percent("strangers_percent", plan, choices)) {
    CommandLine line = right_line(plan, NodeId{1 + choices.choose("operator.number", plan.hosts - 1)});
    line.members[line.id] = line.peer = address_of(host);
    if (choices.chance("operator.joins", 500'000)) join_instead(line);
    start = {.line = std::move(line), .mistake = "this node ID is already in use"};
    PAWL_SOMETIMES("site.new-machine-gets-a-number-that-is-taken");
  }
  if (!start.line || !choices.chance("operator.never_looks", 300'000))
    start.patience = draw_patience(choices) * 3;
  return start;
}

}  // namespace

Address address_of(HostId host) { return {fmt::format("m{}", host.value), kPort}; }

HostId host_at(const Address& address, const PlainPlan& plan) {
  for (HostId host{1}; host.value <= plan.hosts; host = host.next())
    if (address_of(host) == address) return host;
  return kNoHost;
}

Start draw_start(const PlainPlan& plan, HostId host, std::uint64_t life, const SiteFolder& folder,
                 Choices& choices) {
  if (is_spare(plan, host)) return start_of_spare(plan, host, folder, choices);
  CommandLine line = right_line(plan, NodeId{host.value});
  Start right{.line = line,
              .patience = !folder.known || folder.place == host ? std::nullopt : std::optional(seconds(3))};
  if (life % 2 == 0 || !by_percent("mistakes_percent", plan, choices)) return right;
  const Mistake& mistake = kMistakes[choices.choose("operator.mistake", kMistakes.size())];
  const bool is_settled = folder.known && identity::is_settled(folder.known->record);
  const bool is_careless =
      host.value == 1 + static_cast<std::uint64_t>(plan.knob("careless")) % line.members.size();
  if (!is_settled && mistake.needs > (is_careless ? Needs::OneFounderAlone : Needs::Nothing)) return right;
  mistake.make(line);
  PAWL_SOMETIMES("site.wrong-flag-meets-a-new-folder", !folder.known);
  PAWL_SOMETIMES("site.wrong-flag-meets-a-member", is_settled);
  return {.line = std::move(line), .mistake = mistake.name, .patience = draw_patience(choices)};
}

std::optional<Duration> draw_init_delay(HostId host, Choices& choices) {
  if (host.value != 1 && !choices.chance("operator.inits_elsewhere", 200'000)) return std::nullopt;
  const bool is_late = choices.chance("operator.inits_late", 200'000);
  return milliseconds(static_cast<std::int64_t>(choices.choose("operator.init_ms", is_late ? 800 : 100)));
}

}  // namespace pawl::sim
