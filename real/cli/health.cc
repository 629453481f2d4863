#include "real/cli/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <nlohmann/json.hpp>
#include <ranges>
#include <string_view>
#include <utility>

#include "core/base/feature_level.h"
#include "core/base/limits.h"
#include "core/base/utc_text.h"
#include "real/base/clock.h"
#include "real/base/clock_offset.h"
#include "real/base/failure.h"
#include "real/base/store_limits.h"
#include "real/cli/member_checks.h"
#include "real/cli/takeover_command.h"
#include "real/cli/zone_health.h"

namespace pawl::real::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kExitDegraded = 1;
constexpr int kExitNotServing = 2;

std::string state_of_node(const NodeSurvey& node) {
  if (!node.problem.empty()) return node.problem;
  if (node.status.rejected_peers_size() > 0) return "rejects messages";
  return node.groups_behind > 0 ? "not in sync" : "ok";
}

std::string_view state_of_group(const GroupSurvey& group) {
  if (group.leader == 0) return "no leader responds";
  if (group.margin() < 0) return "no majority in sync";
  if (group.is_changing) return "voters are changing";
  return group.in_sync == group.voters ? "ok" : "under-replicated";
}

struct HealthSummary {
  std::string_view state = "healthy";
  int exit_code = 0;
  std::size_t serving = 0;
  std::int64_t tolerated = INT64_MAX;
  NodeSet stoppable;
};

HealthSummary summarize(const Survey& survey) {
  HealthSummary summary;
  bool is_degraded = false;
  for (const GroupSurvey& group : survey.groups) {
    if (group.margin() >= 0) ++summary.serving;
    summary.tolerated =
        std::clamp<std::int64_t>(group.is_changing ? 0 : group.margin(), 0, summary.tolerated);
    is_degraded = is_degraded || state_of_group(group) != "ok";
  }
  for (const auto& [id, node] : survey.nodes) {
    if (can_stop(survey, {id})) summary.stoppable.insert(id);
    // Only the second node of two remains a learner.
    const bool awaits_promotion = survey.nodes.size() > 2 && !survey.groups.front().voters.contains(id);
    is_degraded =
        is_degraded || node.groups_behind > 0 || awaits_promotion || node.status.rejected_peers_size() > 0;
  }
  if (summary.serving < survey.groups.size()) {
    summary.state = "unavailable";
    summary.exit_code = kExitNotServing;
  } else if (is_degraded) {
    summary.state = "degraded";
    summary.exit_code = kExitDegraded;
  }
  return summary;
}

/// The leader of group 0 is the one node that always hears every clock.
void add_clock_warnings(const Survey& survey, std::vector<std::string>& warnings) {
  const auto leader = survey.nodes.find(survey.groups.front().leader);
  if (leader == survey.nodes.end()) return;
  const v1::StatusReply& status = leader->second.status;
  for (const v1::Member& member : status.members())
    if (const std::int64_t ms = member.clock_offset_ms(); is_large_clock_offset(ms))
      warnings.push_back(fmt::format("the clock of node {} is {} s {} the voters' median; correct it",
                                     member.id(), std::abs(ms / 1000), ms > 0 ? "ahead of" : "behind"));
  if (is_large_clock_offset(static_cast<std::int64_t>(status.timestamps_ahead_ms())))
    warnings.push_back(
        fmt::format("timestamps are {} s ahead of the voters' clocks, which were ahead or are behind now; "
                    "check the clocks. Timestamps never go back",
                    status.timestamps_ahead_ms() / 1000));
}

/// Clients date their keys by their own clocks, so this machine's counts as well as the voters'.
void add_expired_keys_warning(const Survey& survey, std::vector<std::string>& warnings) {
  constexpr std::uint64_t kLatestMs = INT64_MAX / milliseconds(1).ns;
  std::uint64_t expired_to_ms = 0;
  for (const auto& [id, node] : survey.nodes)
    expired_to_ms = std::max(expired_to_ms, std::min(node.status.keys_expired_to_ms(), kLatestMs));
  const WallTime expired_to = WallTime{} + milliseconds(static_cast<std::int64_t>(expired_to_ms));
  const auto leader = survey.nodes.find(survey.groups.front().leader);
  const std::uint64_t voters_ms = leader == survey.nodes.end() ? 0 : leader->second.status.voters_clock_ms();
  const bool is_ahead_of_voters = voters_ms != 0 && expired_to_ms > voters_ms;
  if (!is_ahead_of_voters && expired_to <= read_wall()) return;
  warnings.push_back(
      fmt::format("writes with UUIDv7 idempotency keys fail until {}: the cluster was restored or recovered "
                  "on a clock that was ahead{}",
                  utc_second_after(expired_to), is_ahead_of_voters ? "" : " of this machine's"));
}

/// They do not affect the exit code.
std::vector<std::string> health_warnings(const Survey& survey) {
  std::vector<std::string> warnings = survey.warnings;
  std::ranges::move(rejection_warnings(survey), std::back_inserter(warnings));
  for (const auto& [id, node] : survey.nodes)
    for (const v1::Fill& limit : node.status.fills())
      if (refuses_keys(limit.name(), limit.used(), limit.max()))
        warnings.push_back(
            fmt::format("node {} refuses writes to keys: {}", id,
                        limit.name() == kDiskQuotaLimit ? kDiskQuotaReached : kMemoryQuotaReached));
  for (const auto& [id, node] : survey.nodes)
    if (node.status.insecure())
      warnings.push_back(
          fmt::format("node {} runs with --insecure: without TLS and access control, anyone who reaches it "
                      "has every right",
                      id));
  for (const auto& [id, node] : survey.nodes)
    if (node.status.slow_write_ms() > 0)
      warnings.push_back(fmt::format("the disk of node {} is slow: a write took {} ms in the last minute", id,
                                     node.status.slow_write_ms()));
  std::uint64_t oldest_hold_ms = 0;
  for (const auto& [id, node] : survey.nodes)
    oldest_hold_ms = std::max(oldest_hold_ms, node.status.oldest_hold_ms());
  if (std::cmp_greater_equal(oldest_hold_ms, kOldHold.ns / milliseconds(1).ns))
    warnings.push_back(fmt::format(
        "a transaction has held its keys for {} s; the log names them. If every group has a quorum, "
        "run `pawl upgrade finalize`",
        oldest_hold_ms / 1000));
  std::ranges::move(zone_warnings(survey), std::back_inserter(warnings));
  for (const auto& [id, node] : survey.nodes) {
    if (!node.status.awaits_takeover() || !node.status.waiting().empty()) continue;
    warnings.push_back(takeover_warning(node.status));
    break;
  }
  for (const auto& [id, node] : survey.nodes) {
    if (!node.status.awaits_init()) continue;
    warnings.push_back(fmt::format("node {} waits for an operator: {}", id, node.status.waiting()));
    break;
  }
  add_clock_warnings(survey, warnings);
  add_expired_keys_warning(survey, warnings);
  return warnings;
}

std::string health_text(const Survey& survey, const HealthSummary& summary) {
  constexpr std::string_view kRow = "{:<6}{:<19}{:>14}{:>10}  {}\n";
  constexpr std::ptrdiff_t kListedMax = 32;
  std::string text = fmt::format(kRow, "node", "state", "groups in sync", "lag", "safe to stop");
  for (const auto& [id, node] : survey.nodes) {
    text += fmt::format(
        kRow, id, state_of_node(node), fmt::format("{}/{}", node.groups - node.groups_behind, node.groups),
        node.responds ? std::to_string(node.lag) : "-", summary.stoppable.contains(id) ? "yes" : "no");
  }
  for (const auto& [zone, nodes] : zones_in(survey))
    text += fmt::format("zone {}: node{} {}; {} to stop\n", zone, nodes.size() > 1 ? "s" : "",
                        fmt::join(nodes, ", "), can_stop(survey, nodes) ? "safe" : "not safe");
  std::map<std::string_view, std::vector<std::size_t>> by_state;
  for (std::size_t id = 0; id < survey.groups.size(); ++id)
    by_state[state_of_group(survey.groups[id])].push_back(id);
  by_state.erase("ok");
  for (const auto& [state, ids] : by_state) {
    const std::ptrdiff_t listed = std::min(std::ssize(ids), kListedMax);
    text +=
        fmt::format("{}: group{} {}{}\n", state, listed > 1 ? "s" : "",
                    fmt::join(ids.begin(), ids.begin() + listed, ", "),
                    listed < std::ssize(ids) ? fmt::format(" and {} more", std::ssize(ids) - listed) : "");
  }
  for (const std::string& warning : health_warnings(survey)) text += fmt::format("warning: {}\n", warning);
  return text + fmt::format("{}: {} of {} groups serve; further node failures tolerated: {}\n", summary.state,
                            summary.serving, survey.groups.size(), summary.tolerated);
}

Json health_json(const Survey& survey, const HealthSummary& summary) {
  Json json{{"health", summary.state},
            {"groups_serving", summary.serving},
            {"failures_tolerated", summary.tolerated},
            {"safe_to_stop", summary.stoppable},
            {"warnings", health_warnings(survey)}};
  for (const auto& [id, node] : survey.nodes) {
    json["nodes"].push_back({{"id", id},
                             {"state", state_of_node(node)},
                             {"groups", node.groups},
                             {"groups_behind", node.groups_behind},
                             {"lag", node.responds ? Json(node.lag) : Json(nullptr)}});
  }
  for (const auto& [zone, nodes] : zones_in(survey))
    json["zones"].push_back({{"name", zone}, {"nodes", nodes}, {"safe_to_stop", can_stop(survey, nodes)}});
  for (std::size_t id = 0; id < survey.groups.size(); ++id) {
    const GroupSurvey& group = survey.groups[id];
    json["groups"].push_back({{"id", id},
                              {"state", state_of_group(group)},
                              {"leader", group.leader},
                              {"voters", group.voters},
                              {"in_sync", group.in_sync}});
  }
  return json;
}

struct UpgradeSummary {
  FeatureLevel level = 0;
  std::string_view state;
  std::string_view advice;
};

UpgradeSummary summarize_upgrade(const Survey& survey) {
  FeatureLevel level = 0;
  FeatureLevel directory = 0;
  std::set<FeatureLevel> supported;
  bool all_respond = true;
  for (const auto& [id, node] : survey.nodes) {
    all_respond = all_respond && node.responds;
    if (!node.responds) continue;
    level = std::max(level, node.status.feature_level());
    directory = std::max(directory, node.status.directory_level());
    supported.insert(node.status.supported_level());
  }
  if (directory > level)
    return {level, "finalizing", "it completes once every member runs the new version; do not roll back"};
  if (!all_respond) return {level, "unknown", "some members do not respond"};
  if (supported.size() != 1) return {level, "mixed", "upgrade the remaining nodes, or roll back"};
  if (*supported.begin() > level) return {level, "ready", "run `pawl upgrade finalize`, or roll back"};
  return {level, "finalized", "no node supports a higher level"};
}

}  // namespace

bool can_stop(const Survey& survey, const NodeSet& nodes) {
  return std::ranges::all_of(survey.groups,
                             [&](const GroupSurvey& it) { return !it.is_changing && it.margin(nodes) >= 0; });
}

MemberAnswer report_health(Format format, const Survey& survey, NodeSet to_stop,
                           const std::string& zone_to_stop) {
  if (!survey.error.empty()) return answer_of(format, kExitUnavailable, survey.error);
  if (!zone_to_stop.empty()) {
    auto nodes = nodes_in_zone(survey, zone_to_stop);
    if (!nodes) return answer_of(format, kExitUsage, nodes.error());
    to_stop.merge(*nodes);
  }
  for (const std::uint64_t id : to_stop) {
    if (survey.nodes.contains(id)) continue;
    return answer_of(format, kExitUsage,
                     fmt::format("node {} is not a member; the members are {}", id,
                                 fmt::join(std::views::keys(survey.nodes), ", ")));
  }
  const HealthSummary summary = summarize(survey);
  const bool is_safe = can_stop(survey, to_stop);
  int exit_code = summary.exit_code;
  if (!to_stop.empty()) exit_code = is_safe ? 0 : std::max(exit_code, kExitDegraded);
  if (format == Format::Json) {
    Json json = health_json(survey, summary);
    if (!to_stop.empty()) json["can_stop"] = is_safe;
    return {exit_code, json.dump() + "\n"};
  }
  std::string text = health_text(survey, summary);
  if (!to_stop.empty()) {
    text += fmt::format("stopping node{} {} is {}\n", to_stop.size() > 1 ? "s" : "", fmt::join(to_stop, ", "),
                        is_safe ? "safe" : "not safe");
  }
  return {exit_code, text};
}

MemberAnswer report_upgrade(Format format, const Survey& survey) {
  if (!survey.error.empty()) return answer_of(format, kExitUnavailable, survey.error);
  const UpgradeSummary summary = summarize_upgrade(survey);
  constexpr std::string_view kRow = "{:<6}{:>10}{:>16}{:>12}\n";
  std::string text = fmt::format(kRow, "node", "supports", "data directory", "all groups");
  Json json{{"state", summary.state}, {"feature_level", summary.level}};
  for (const auto& [id, node] : survey.nodes) {
    Json& entry = json["nodes"].emplace_back(Json{{"id", id}, {"responds", node.responds}});
    if (!node.responds) {
      text += fmt::format("{:<6}unreachable\n", id);
      continue;
    }
    const FeatureLevel supported = node.status.supported_level();
    const FeatureLevel directory = node.status.directory_level();
    const FeatureLevel active = node.status.feature_level();
    text += fmt::format(kRow, id, supported, directory, active);
    entry["supported_level"] = supported;
    entry["directory_level"] = directory;
    entry["feature_level"] = active;
  }
  if (format == Format::Json) return {0, json.dump() + "\n"};
  return {0, text + fmt::format("feature level {}; {}: {}\n", summary.level, summary.state, summary.advice)};
}

}  // namespace pawl::real::cli
