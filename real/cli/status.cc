#include "real/cli/status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "core/wire/pawl.grpc.pb.h"
#include "real/base/clock.h"
#include "real/base/store_limits.h"
#include "real/clients/cpp/internal/host_name.h"
#include "real/grpc/channel.h"

namespace pawl::real::cli {
namespace {

using Json = nlohmann::ordered_json;

/// One question under way.
struct Question {
  std::unique_ptr<v1::Cluster::Stub> stub;
  grpc::ClientContext context;
  grpc::Status status;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::StatusReply>> reader;
};

std::string_view role_text(v1::Role role) {
  switch (role) {
    case v1::FOLLOWER: return "follower";
    case v1::PRE_CANDIDATE: return "pre-candidate";
    case v1::CANDIDATE: return "candidate";
    case v1::LEADER: return "leader";
    default: return "unknown";
  }
}

/// Who says that it leads; else whom those follow that are furthest. 0: nobody.
std::uint64_t known_leader(const std::vector<NodeAnswer>& answers) {
  if (const std::uint64_t leader = leader_of(answers)) return leader;
  const auto newest = std::ranges::max_element(
      answers, {}, [](const NodeAnswer& it) { return std::pair(it.status.term(), it.status.leader_id()); });
  return newest == answers.end() ? 0 : newest->status.leader_id();
}

/// How many committed entries, as far as any of `all` knows, the node has not applied in its groups.
std::uint64_t lag_of(const v1::StatusReply& node, const std::vector<NodeAnswer>& all) {
  std::uint64_t commit = node.applied_index();
  for (const NodeAnswer& other : all)
    if (other.status.cluster_name() == node.cluster_name())
      commit = std::max(commit, other.status.commit_index());
  std::uint64_t lag = commit - node.applied_index();
  for (int id = 1; id < node.groups_size(); ++id) {
    if (node.groups(id).elsewhere()) continue;
    std::uint64_t applied = 0;
    for (const NodeAnswer& other : all)
      if (other.status.cluster_name() == node.cluster_name() && id < other.status.groups_size())
        applied = std::max(applied, other.status.groups(id).applied_index());
    lag += applied - node.groups(id).applied_index();
  }
  return lag;
}

std::int64_t count_leaderless(const v1::StatusReply& status) {
  return std::ranges::count(status.groups(), 0U, &v1::Group::leader_id);
}

std::int64_t count_catching_up(const v1::StatusReply& status) {
  return std::ranges::count_if(status.groups(), &v1::Group::catching_up);
}

std::string group_warnings(const v1::StatusReply& status) {
  std::string text;
  if (const auto count = count_leaderless(status); count > 0 && status.group_count() > 1)
    text += fmt::format("node {}: {} of {} groups are leaderless\n", status.node_id(), count,
                        status.group_count());
  if (const auto count = count_catching_up(status); count > 0)
    text += fmt::format("node {}: catching up in {} of {} groups\n", status.node_id(), count,
                        status.group_count());
  return text;
}

std::string disk_text(const v1::StatusReply& status) {
  const auto volume = std::ranges::find(status.fills(), kVolumeLimit, &v1::Fill::name);
  const auto quota = std::ranges::find(status.fills(), kDiskQuotaLimit, &v1::Fill::name);
  if (volume == status.fills().end() || quota == status.fills().end()) return {};
  return fmt::format(
      "node {} has {} MiB on disk and {} MiB free; its data takes {} of {} MiB of the disk quota\n",
      status.node_id(), volume->used() >> 20U, (volume->max() - volume->used()) >> 20U, quota->used() >> 20U,
      quota->max() >> 20U);
}

std::string hexadecimal(std::uint64_t number) { return fmt::format("{:016x}", number); }

/// The limit that is nearest to being reached.
std::string fullest_text(const v1::StatusReply& status) {
  const auto percent = [](const v1::Fill& it) {
    return 100 * it.used() / std::max<std::uint64_t>(it.max(), 1);
  };
  const auto fullest = std::ranges::max_element(status.fills(), {}, percent);
  return fullest == status.fills().end() || percent(*fullest) == 0
             ? "-"
             : fmt::format("{} {} %", fullest->name(), percent(*fullest));
}

Json node_json(const NodeAnswer& answer, const std::vector<NodeAnswer>& all) {
  Json json;
  json["endpoint"] = answer.endpoint;
  if (!answer.target.empty()) json["address"] = answer.target;
  json["answers"] = answer.has_answered;
  if (!answer.has_answered) {
    json["trouble"] = answer.trouble;
    return json;
  }
  const v1::StatusReply& status = answer.status;
  json["id"] = status.node_id();
  json["cluster"] = status.cluster_id();
  json["cluster_name"] = status.cluster_name();
  json["incarnation"] = hexadecimal(status.incarnation());
  json["life"] = hexadecimal(status.life());
  if (!status.waiting().empty()) json["waiting"] = status.waiting();
  json["role"] = role_text(status.role());
  json["term"] = status.term();
  json["leader"] = status.leader_id();
  json["groups"] = status.group_count();
  json["groups_led"] = status.groups_led();
  json["groups_leaderless"] = count_leaderless(status);
  json["groups_catching_up"] = count_catching_up(status);
  json["ready"] = status.ready();
  json["last"] = status.last_index();
  json["durable"] = status.durable_index();
  json["commit"] = status.commit_index();
  json["applied"] = status.applied_index();
  json["lag"] = lag_of(status, all);
  json["sequences"] = status.sequences();
  json["waiting_requests"] = status.waiting_requests();
  json["waiting_bytes"] = status.waiting_bytes();
  json["write_us"] = status.write_us();
  json["digest"] = status.digest();
  json["retiring"] = status.retiring();
  for (const v1::Fill& fill : status.fills())
    json["limits"][fill.name()] = {{"used", fill.used()}, {"max", fill.max()}};
  json["members"] = Json::array();
  for (const v1::Member& member : status.members()) {
    json["members"].push_back({{"id", member.id()},
                               {"peer", member.peer_address()},
                               {"grpc", member.grpc_address()},
                               {"resp", member.resp_address()},
                               {"connected", member.connected()}});
  }
  return json;
}

std::string status_json(const std::vector<NodeAnswer>& answers) {
  Json json;
  const std::uint64_t leader = known_leader(answers);
  json["leader"] = leader == 0 ? Json(nullptr) : Json(leader);
  json["nodes"] = Json::array();
  for (const NodeAnswer& answer : answers) json["nodes"].push_back(node_json(answer, answers));
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

/// A line for each cluster that answered: more than one is what somebody must know.
std::string clusters_text(const std::vector<NodeAnswer>& answers) {
  std::map<std::string, std::vector<std::string>> endpoints;
  for (const NodeAnswer& answer : answers)
    if (!answer.status.cluster_name().empty())
      endpoints[answer.status.cluster_name()].push_back(answer.endpoint);
  std::string text =
      endpoints.size() > 1 ? "these are different clusters, which can issue the same numbers:\n" : "";
  for (const auto& [name, those] : endpoints)
    text += fmt::format("cluster: {}{}\n", name,
                        endpoints.size() > 1 ? fmt::format(" at {}", fmt::join(those, ", ")) : "");
  return text;
}

std::string status_text(const std::vector<NodeAnswer>& answers) {
  std::string text = fmt::format("{:<24}{:<6}{:<15}{:>6}{:>12}{:>8}{:>12}{:>10}{:>7}  {:<10}{:<10}{}\n",
                                 "endpoint", "node", "role", "term", "applied", "lag", "sequences",
                                 "write ms", "peers", "storage", "boot", "fullest limit");
  std::string waiting;
  for (const NodeAnswer& answer : answers) {
    const std::string& address = answer.target.empty() ? answer.endpoint : answer.target;
    if (!answer.has_answered) {
      text += fmt::format("{:<24}does not respond: {}\n", address, answer.trouble);
      continue;
    }
    const v1::StatusReply& status = answer.status;
    const std::string peers = fmt::format(
        "{}/{}", std::ranges::count_if(status.members(), &v1::Member::connected), status.members_size());
    text += fmt::format("{:<24}{:<6}{:<15}{:>6}{:>12}{:>8}{:>12}{:>10.1f}{:>7}  {:<10.8}{:<10.8}{}\n",
                        address, status.node_id(), role_text(status.role()), status.term(),
                        status.applied_index(), lag_of(status, answers), status.sequences(),
                        static_cast<double>(status.write_us()) / 1000, peers,
                        hexadecimal(status.incarnation()), hexadecimal(status.life()), fullest_text(status));
    if (status.group_count() > 1)
      waiting += fmt::format("node {} leads {} of {} groups\n", status.node_id(), status.groups_led(),
                             status.group_count());
    waiting += disk_text(status) + group_warnings(status);
    if (!status.waiting().empty())
      waiting += fmt::format("node {}: {}\n", status.node_id(), status.waiting());
  }
  const std::uint64_t leader = known_leader(answers);
  return text + waiting + clusters_text(answers) +
         (leader == 0 ? "no leader\n" : fmt::format("leader: node {}\n", leader));
}

}  // namespace

std::vector<NodeAnswer> ask_status(const std::vector<std::string>& endpoints, Duration timeout,
                                   const v1::StatusRequest& request) {
  std::vector<client::HostName> names(endpoints.begin(), endpoints.end());
  const Instant until = read_monotonic() + client::kFirstLookupWait;
  std::vector<Route> routes;
  for (client::HostName& name : names) {
    const std::vector<std::string> targets = name.take_targets(until);
    if (targets.empty()) routes.push_back({name.address()});
    for (const std::string& target : targets) routes.push_back({name.address(), 0, target});
  }
  return ask_status(routes, timeout, request);
}

std::shared_ptr<grpc::Channel> open_route(const Route& route, Duration patience) {
  return api::make_channel(route.endpoint, patience,
                           route.target.empty() ? route.endpoint : client::grpc_uri_of(route.target));
}

std::vector<NodeAnswer> ask_status(const std::vector<Route>& routes, Duration timeout,
                                   const v1::StatusRequest& request) {
  grpc::CompletionQueue queue;
  std::vector<NodeAnswer> answers(routes.size());
  std::vector<std::unique_ptr<Question>> questions;
  const auto deadline = std::chrono::system_clock::now() + std::chrono::nanoseconds(timeout.ns);
  for (std::size_t i = 0; i < routes.size(); ++i) {
    auto question = std::make_unique<Question>();
    question->stub = v1::Cluster::NewStub(open_route(routes[i], timeout));
    question->context.set_deadline(deadline);
    if (routes[i].member != 0)
      question->context.AddMetadata(api::kMemberHeader, std::to_string(routes[i].member));
    question->reader = question->stub->AsyncStatus(&question->context, request, &queue);
    answers[i].endpoint = routes[i].endpoint;
    answers[i].target = routes[i].target;
    question->reader->Finish(&answers[i].status, &question->status, question.get());
    questions.push_back(std::move(question));
  }
  for (std::size_t i = 0; i < routes.size(); ++i) {
    void* done = nullptr;
    bool ok = false;
    queue.Next(&done, &ok);  // every question ends, at the latest at its deadline
  }
  queue.Shutdown();
  for (std::size_t i = 0; i < routes.size(); ++i) {
    answers[i].has_answered = questions[i]->status.ok();
    answers[i].trouble = questions[i]->status.error_message();
  }
  return answers;
}

std::uint64_t leader_of(const std::vector<NodeAnswer>& answers) {
  const NodeAnswer* leader = nullptr;
  for (const NodeAnswer& answer : answers) {
    if (!answer.has_answered || answer.status.role() != v1::LEADER) continue;
    if (leader == nullptr || answer.status.term() > leader->status.term()) leader = &answer;
  }
  return leader == nullptr ? 0 : leader->status.node_id();
}

std::string render_status(Format format, const std::vector<NodeAnswer>& answers) {
  return format == Format::Json ? status_json(answers) : status_text(answers);
}

}  // namespace pawl::real::cli
