#include "real/edges/http/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "real/base/memory.h"
#include "real/net/descriptors.h"

namespace pawl::real::http {
namespace {

constexpr double kSecond = 1e9;

/// One figure without labels.
struct Figure {
  std::string_view name;
  std::string_view type;
  std::string_view help;
  std::uint64_t (*value)(const NodeStatus& status, const Meter& meter);
};

constexpr std::array kFigures = std::to_array<Figure>({
    {"pawl_is_leader", "gauge", "1 on the node that leads.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t {
       return it.node.raft.role == raft::Role::Leader;
     }},
    {"pawl_groups", "gauge",
     "How many groups the cluster has. Leader, term and log here are those of group 0.",
     [](const NodeStatus& it, const Meter&) -> std::uint64_t { return it.groups.size(); }},
    {"pawl_groups_led", "gauge", "Of those, the ones that this node leads.",
     [](const NodeStatus& it, const Meter&) { return count_led(it); }},
    {"pawl_groups_leaderless", "gauge", "The ones of which it knows no leader.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(std::ranges::count(it.groups, kNobody, &GroupStatus::leader));
     }},
    {"pawl_groups_resting", "gauge", "The ones that have no work and cost nothing.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(std::ranges::count_if(it.groups, &GroupStatus::rests));
     }},
    {"pawl_term", "gauge", "The term that the node is in.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.term.value; }},
    {"pawl_leader_changes_total", "counter", "How often the node came to follow or to be a leader.",
     [](const NodeStatus&, const Meter& it) { return it.leaders(); }},
    {"pawl_log_last_index", "gauge", "The last entry of the log.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.last.value; }},
    {"pawl_log_durable_index", "gauge", "The last entry on this node's disk.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.durable.value; }},
    {"pawl_log_commit_index", "gauge", "The last entry that cannot be lost any more.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.commit.value; }},
    {"pawl_log_applied_index", "gauge", "The last entry that this node's answers know of.",
     [](const NodeStatus& it, const Meter&) { return it.node.applied.value; }},
    {"pawl_log_first_index", "gauge", "The first entry that this node still holds.",
     [](const NodeStatus& it, const Meter&) { return it.node.raft.base.index.value + 1; }},
    {"pawl_requests_applied_total", "counter", "Changes that were made, whoever asked for them.",
     [](const NodeStatus&, const Meter& it) { return it.applied(); }},
    {"pawl_requests_waiting", "gauge", "Requests that wait for their answer.",
     [](const NodeStatus& it, const Meter&) { return it.node.waiting_requests; }},
    {"pawl_requests_waiting_bytes", "gauge", "Their size.",
     [](const NodeStatus& it, const Meter&) { return it.node.waiting_bytes; }},
    {"pawl_sequences", "gauge", "How many sequences there are.",
     [](const NodeStatus& it, const Meter&) { return it.node.sequences; }},
    {"pawl_remembered_requests", "gauge",
     "Answered requests that are remembered, under keys that tell their time.",
     [](const NodeStatus& it, const Meter&) { return it.node.timed_keys; }},
    {"pawl_remembered_requests_max", "gauge",
     "How many there may be: then each new one takes the place of the oldest.",
     [](const NodeStatus& it, const Meter&) { return it.node.timed_keys_max; }},
    {"pawl_remembered_seconds", "gauge", "For how long the oldest of them has been remembered.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.node.oldest_key.ns) / static_cast<std::uint64_t>(kSecond);
     }},
    {"pawl_remembered_free_form_requests", "gauge", "The same under all other keys, each for its whole time.",
     [](const NodeStatus& it, const Meter&) { return it.node.free_form_keys; }},
    {"pawl_remembered_free_form_seconds", "gauge", "For how long the oldest of these has been remembered.",
     [](const NodeStatus& it, const Meter&) {
       return static_cast<std::uint64_t>(it.node.oldest_free_form_key.ns) /
              static_cast<std::uint64_t>(kSecond);
     }},
    {"pawl_resident_memory_bytes", "gauge", "What the process holds in memory.",
     [](const NodeStatus&, const Meter&) { return resident_bytes(); }},
    {"pawl_open_files", "gauge", "Files and connections that the process has open.",
     [](const NodeStatus&, const Meter&) -> std::uint64_t { return count_descriptors().open; }},
    {"pawl_open_files_max", "gauge", "How many it may have.",
     [](const NodeStatus&, const Meter&) -> std::uint64_t { return count_descriptors().max; }},
    {"pawl_peers_refused_total", "counter",
     "Connections on the members' port that were ended for what they said.",
     [](const NodeStatus& it, const Meter&) { return it.peers_refused; }},
});

void add_head(std::string& text, std::string_view name, std::string_view type, std::string_view help) {
  text += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

void add_answers(std::string& text, const Meter& meter) {
  constexpr std::string_view kName = "pawl_answers_total";
  add_head(text, kName, "counter", "Answers to this node's clients: done, or why not.");
  text += fmt::format("{}{{outcome=\"done\"}} {}\n", kName, meter.done());
  for (int i = 0; i < kErrorCodeCount; ++i) {
    const auto code = static_cast<ErrorCode>(i);
    text += fmt::format("{}{{outcome=\"{}\"}} {}\n", kName, name(code), meter.refused(code));
  }
}

void add_asks(std::string& text, const Meter& meter) {
  constexpr std::string_view kName = "pawl_requests_total";
  add_head(text, kName, "counter",
           "What this node's clients asked; INCRs or GETs of one name that come together are one.");
  for (std::size_t kind = 0; kind < Meter::kKinds.size(); ++kind)
    text += fmt::format("{}{{kind=\"{}\"}} {}\n", kName, Meter::kKinds[kind], meter.asked(kind));
}

void add_fills(std::string& text, const NodeStatus& status, std::string_view name, std::string_view help,
               std::uint64_t Fill::* figure) {
  add_head(text, name, "gauge", help);
  for (const Fill& fill : status.fills)
    text += fmt::format("{}{{limit=\"{}\"}} {}\n", name, fill.name, fill.*figure);
}

void add_lags(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_member_lag_entries";
  add_head(text, kName, "gauge",
           "Entries of the log that a member is not known to have; only a leader says it.");
  if (status.node.raft.role != raft::Role::Leader) return;
  for (const MemberStatus& member : status.members)
    text += fmt::format("{}{{member=\"{}\"}} {}\n", kName, member.id.value,
                        status.node.raft.last.value - member.match.value);
}

void add_members(std::string& text, const NodeStatus& status) {
  constexpr std::string_view kName = "pawl_member_connected";
  add_head(text, kName, "gauge", "1 if this node has a connection to the member.");
  for (const MemberStatus& member : status.members)
    text += fmt::format("{}{{member=\"{}\"}} {}\n", kName, member.id.value, member.is_connected ? 1 : 0);
}

void add_histogram(std::string& text, std::string_view name, std::string_view help,
                   const Histogram& histogram) {
  add_head(text, name, "histogram", help);
  std::uint64_t sum = 0;
  for (std::size_t place = 0; place < Histogram::kPlaces; ++place) {
    sum += histogram.count(place);
    const bool is_last = place + 1 == Histogram::kPlaces;
    const auto below = static_cast<double>(Histogram::below(place).ns) / kSecond;
    text +=
        fmt::format("{}_bucket{{le=\"{}\"}} {}\n", name, is_last ? "+Inf" : fmt::format("{}", below), sum);
  }
  text += fmt::format("{}_sum {}\n{}_count {}\n", name, static_cast<double>(histogram.sum().ns) / kSecond,
                      name, sum);
}

std::string metrics_text(const NodeStatus& status, const Meter& meter) {
  std::string text;
  for (const Figure& figure : kFigures) {
    add_head(text, figure.name, figure.type, figure.help);
    text += fmt::format("{} {}\n", figure.name, figure.value(status, meter));
  }
  add_asks(text, meter);
  add_answers(text, meter);
  add_members(text, status);
  add_lags(text, status);
  add_fills(text, status, "pawl_limit_used", "How much of each limit is used.", &Fill::used);
  add_fills(text, status, "pawl_limit_max", "The limits.", &Fill::max);
  add_histogram(text, "pawl_request_seconds",
                "From a request to its answer: for a change to append, commit and apply it.", meter.waits());
  add_histogram(text, "pawl_step_seconds",
                "How long the node took for what came in one turn: mostly to apply entries.", meter.steps());
  add_histogram(text, "pawl_append_step_seconds",
                "Those of the steps that appended entries, whatever else they did.", meter.appends());
  add_histogram(text, "pawl_apply_step_seconds",
                "Those that applied entries; one that did both counts in both.", meter.applies());
  add_histogram(text, "pawl_log_write_seconds", "How long writes to the log took to become durable.",
                meter.writes());
  return text;
}

Page readiness(const NodeStatus& status, const Meter& meter, Instant now) {
  if (status.node.is_retiring) return {.status = 503, .body = "this node is leaving\n"};
  if (meter.can_serve(now)) return {.body = "ready\n"};
  if (!status.lineage.waiting.empty()) return {.status = 503, .body = status.lineage.waiting + "\n"};
  const auto is_there = [](const MemberStatus& member) { return member.is_connected; };
  const std::string of_groups =
      status.groups.size() > 1 ? fmt::format(" in {} of {} groups",
                                             std::ranges::count(status.groups, kNobody, &GroupStatus::leader),
                                             status.groups.size())
                               : "";
  return {.status = 503,
          .body = fmt::format("no leader{}: this node hears {} of {} members, itself included\n", of_groups,
                              std::ranges::count_if(status.members, is_there), status.members.size())};
}

}  // namespace

Page page_at(std::string_view target, const NodeStatus& status, const Meter& meter, Instant now) {
  const std::string_view path = target.substr(0, target.find('?'));
  if (path == "/livez") return {.body = "alive\n"};
  if (path == "/readyz") return readiness(status, meter, now);
  if (path == "/metrics") {
    return {.type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics_text(status, meter)};
  }
  return {.status = 404, .body = "there are /livez, /readyz and /metrics\n"};
}

}  // namespace pawl::real::http
