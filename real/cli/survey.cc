#include "real/cli/survey.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <thread>
#include <tuple>
#include <utility>

#include "real/cli/discovery.h"

namespace pawl::real::cli {
namespace {

constexpr int kResamplesMax = 4;
constexpr std::chrono::milliseconds kResampleInterval{100};

/// The response with the newest view of the membership; null if no node of a bootstrapped cluster responded.
const v1::StatusReply* best_informed(const std::vector<NodeAnswer>& answers) {
  const auto rank = [](const v1::StatusReply& it) {
    return std::tuple(it.term(), it.role() == v1::LEADER, it.commit_index());
  };
  const v1::StatusReply* best = nullptr;
  for (const NodeAnswer& answer : answers) {
    if (answer.status.cluster_name().empty() || answer.status.groups().empty()) continue;
    if (best == nullptr || rank(answer.status) > rank(*best)) best = &answer.status;
  }
  return best;
}

std::string problem_of(const v1::StatusReply& status, const v1::StatusReply& cluster) {
  if (status.waiting().starts_with("this node was restored")) return "yields to its source cluster";
  if (status.waiting().starts_with("this cluster was replaced")) return "replaced";
  if (status.awaits_init() && !status.cluster_name().empty()) return "unconfirmed copy";
  if (!status.waiting().empty() || status.groups_size() != cluster.groups_size()) return "joining";
  if (status.retiring()) return "shutting down";
  if (status.disk_stalled()) return "disk stalled";
  return status.disk_full() ? "disk full" : "";
}

NodeSurvey survey_node(std::uint64_t id, const std::vector<NodeAnswer>& answers,
                       const v1::StatusReply& cluster) {
  NodeSurvey node;
  node.problem = "unreachable";
  for (const NodeAnswer& answer : answers) {
    if (!answer.has_answered || answer.status.node_id() != id) continue;
    if (node.responds && node.status.life() != answer.status.life()) {
      node.problem = "duplicate node ID";
      break;
    }
    node.responds = true;
    node.status = answer.status;
    node.problem = problem_of(answer.status, cluster);
  }
  return node;
}

const v1::Group& replica_in(const v1::StatusReply& status, int group) {
  return group < status.groups_size() ? status.groups(group) : v1::Group::default_instance();
}

/// The leader's own view of the group if it responded, otherwise the newest one.
const v1::Group& find_leader(int id, const Survey& survey, std::uint64_t& leader) {
  const v1::Group* best = &v1::Group::default_instance();
  for (const auto& [node_id, node] : survey.nodes) {
    const v1::Group& view = replica_in(node.status, id);
    const bool leads = view.leader_id() == node_id;
    if (view.nodes().empty() || std::tuple(view.term(), leads, view.applied_index()) <
                                    std::tuple(best->term(), leader != 0, best->applied_index()))
      continue;
    best = &view;
    leader = leads ? node_id : 0;
  }
  return *best;
}

GroupSurvey survey_group(int id, std::uint64_t baseline, const v1::StatusReply& cluster, Survey& survey) {
  GroupSurvey group;
  const v1::Group& view = find_leader(id, survey, group.leader);
  group.voters = NodeSet(view.nodes().begin(), view.nodes().end());
  group.is_changing = cluster.changing() || view.voters() != group.voters.size();
  for (const v1::Member& member : cluster.members()) {
    const bool votes = group.voters.contains(member.id());
    const bool is_wanted = id == 0 || std::ranges::count(view.wanted_nodes(), member.id()) > 0;
    if (!votes && !is_wanted) continue;
    const bool should_vote = is_wanted && member.standing() == v1::VOTER;
    group.is_changing = group.is_changing || votes != should_vote;

    NodeSurvey& node = survey.nodes.at(member.id());
    const v1::Group& own = replica_in(node.status, id);
    const std::uint64_t lag = baseline - std::min(baseline, own.applied_index());
    const bool follows = own.leader_id() != 0 && own.term() == view.term() && !own.elsewhere();
    const bool is_current = node.problem.empty() && follows && lag == 0 && !own.catching_up();
    if (is_current && votes && group.leader != 0) group.in_sync.insert(member.id());
    const bool awaits_vote = should_vote && (!votes || std::ranges::count(own.nodes(), member.id()) == 0);
    ++node.groups;
    if (is_current && !awaits_vote) continue;
    ++node.groups_behind;
    node.lag += std::max<std::uint64_t>(lag, 1);
  }
  return group;
}

}  // namespace

std::int64_t GroupSurvey::margin(const NodeSet& stopped) const {
  const auto left = std::ranges::count_if(in_sync, [&](std::uint64_t it) { return !stopped.contains(it); });
  return left - (std::ssize(voters) / 2 + 1);
}

Survey evaluate_survey(const std::vector<NodeAnswer>& first, const std::vector<NodeAnswer>& latest) {
  Survey survey;
  const v1::StatusReply* cluster = best_informed(latest);
  if (cluster == nullptr) {
    survey.error = "no node of a bootstrapped cluster responds; `pawl status` shows why";
    return survey;
  }
  for (const NodeAnswer& answer : latest) {
    if (answer.status.cluster_name().empty() || answer.status.cluster_name() == cluster->cluster_name())
      continue;
    survey.error = "the endpoints belong to different clusters; `pawl status` lists them";
    return survey;
  }
  for (const v1::Member& member : cluster->members())
    survey.nodes[member.id()] = survey_node(member.id(), latest, *cluster);
  for (int id = 0; id < cluster->groups_size(); ++id) {
    std::uint64_t baseline = 0;
    for (const NodeAnswer& answer : first)
      baseline = std::max(baseline, replica_in(answer.status, id).applied_index());
    survey.groups.push_back(survey_group(id, baseline, *cluster, survey));
  }
  return survey;
}

Survey survey_cluster(const Flags& flags) {
  v1::StatusRequest request;
  request.set_with_groups(true);
  const Duration timeout = std::min(flags.timeout, seconds(2));
  std::vector<NodeAnswer> first =
      Discovery(flags.endpoints).collect(Discovery::Goal::AllMembers, timeout, request);

  std::vector<NodeAnswer> latest = first;
  for (int sample = 0;; ++sample) {
    Survey survey = evaluate_survey(first, latest);
    const auto may_catch_up = [](const auto& it) {
      return it.second.problem.empty() && it.second.groups_behind > 0;
    };
    if (sample == kResamplesMax || std::ranges::none_of(survey.nodes, may_catch_up)) return survey;
    std::this_thread::sleep_for(kResampleInterval);
    std::vector<Route> responsive;
    for (const NodeAnswer& answer : latest)
      if (answer.has_answered) responsive.push_back(answer.route_to(answer.status.node_id()));
    latest = ask_status(responsive, timeout, request);
  }
}

}  // namespace pawl::real::cli
