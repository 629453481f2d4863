#include "real/cli/members.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grpcpp/client_context.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "core/wire/api.h"
#include "core/wire/pawl.grpc.pb.h"
#include "real/base/clock.h"
#include "real/base/failure.h"
#include "real/cli/discovery.h"
#include "real/cli/groups.h"
#include "real/cli/member_checks.h"
#include "real/cli/member_list.h"
#include "real/cli/output.h"
#include "real/cli/status.h"
#include "real/grpc/channel.h"
#include "real/grpc/credentials.h"

namespace pawl::real::cli {
namespace {

using Json = nlohmann::ordered_json;

/// A look connects to every node, which its clients feel. So who has waited for long looks less often.
constexpr Duration between_looks(Duration waited) {
  return std::clamp(Duration{waited.ns / 4}, milliseconds(100), seconds(1));
}
constexpr Duration kAnswerMax = seconds(2);
/// The last look gets so long, too: its answer says how far it came.
constexpr Duration kAnswerMin = milliseconds(500);
/// Who lacks no more entries has as good as all.
constexpr std::uint64_t kNearlyAll = 1000;

/// What the leader says of the cluster.
struct View {
  Route route;
  v1::StatusReply status;

  const v1::Member* find(std::uint64_t id) const {
    const auto found = std::ranges::find(status.members(), id, &v1::Member::id);
    return found == status.members().end() ? nullptr : &*found;
  }
  bool votes(std::uint64_t id) const {
    const v1::Member* member = find(id);
    return member != nullptr && member->standing() == v1::VOTER && !status.changing();
  }
  bool learns(std::uint64_t id) const {
    const v1::Member* member = find(id);
    return member != nullptr && member->standing() == v1::LEARNER;
  }
  std::uint64_t lag(std::uint64_t id) const {
    const v1::Member* member = find(id);
    return member == nullptr ? 0 : status.last_index() - std::min(status.last_index(), member->match_index());
  }
  bool has_log(std::uint64_t id) const {
    const v1::Member* member = find(id);
    return member != nullptr && member->match_index() > 0 && lag(id) <= kNearlyAll;
  }
};

/// What is to be done next: nothing but wait, if all are empty.
struct Step {
  std::string done;
  std::string refusal;
  std::optional<v1::ChangeMembersRequest> change;
  std::optional<v1::TransferLeadershipRequest> transfer{};
  std::optional<v1::SetPriorityRequest> priority{};
  std::optional<v1::MoveGroupRequest> move{};
  std::optional<v1::SetReplicasRequest> replicas{};
  std::optional<v1::FinalizeUpgradeRequest> finalize{};
  /// For whom the time runs out.
  std::string state;
};

Step ask_for(v1::MemberChange change, const MemberCommand& command) {
  Step step;
  step.change.emplace();
  step.change->set_change(change);
  step.change->set_id(command.node);
  step.change->set_successor(command.successor);
  step.change->set_address(command.address);
  return step;
}

Step done(std::string text) { return {.done = std::move(text), .refusal = {}, .change = {}, .state = {}}; }
Step wait(std::string state) { return {.done = {}, .refusal = {}, .change = {}, .state = std::move(state)}; }

Step no_member(const View& view, std::uint64_t id) {
  std::vector<std::uint64_t> ids;
  for (const v1::Member& member : view.status.members()) ids.push_back(member.id());
  return {.done = {},
          .refusal = fmt::format("node {} is not a member; the members are {}", id, fmt::join(ids, ", ")),
          .change = {},
          .state = {}};
}

Step next_of_add(const View& view, const MemberCommand& command) {
  if (view.find(command.node) == nullptr) return ask_for(v1::ADD, command);
  if (view.votes(command.node)) return done(fmt::format("node {} is a member and votes", command.node));
  const bool is_second =
      view.status.members_size() == 2 && view.learns(command.node) && !view.status.changing();
  if (is_second && view.has_log(command.node)) {
    return done(fmt::format(
        "node {} is a member and has the log; it stays a learner until a third node is added, because two "
        "voters tolerate no failure",
        command.node));
  }
  return wait(
      fmt::format("node {} is a learner and is {} entries behind", command.node, view.lag(command.node)));
}

Step next_of_replace(const View& view, const MemberCommand& command, bool was_there) {
  const bool is_gone = view.find(command.node) == nullptr;
  if (is_gone && !was_there) return no_member(view, command.node);
  if (is_gone && view.votes(command.successor))
    return done(fmt::format("node {} has replaced node {}", command.successor, command.node));
  if (view.find(command.successor) == nullptr)
    return ask_for(v1::ADD,
                   {.action = MemberAction::Add, .node = command.successor, .successor = 0, .address = ""});
  if (is_gone || view.status.changing() ||
      (view.learns(command.successor) && !view.has_log(command.successor))) {
    return wait(fmt::format("node {} is a member and is {} entries behind; node {} is not removed yet",
                            command.successor, view.lag(command.successor), command.node));
  }
  return ask_for(v1::REPLACE, command);
}

Step next_of_transfer(const View& view, const MemberCommand& command, std::uint64_t first_leader) {
  const std::uint64_t leader = view.status.node_id();
  if (command.node == 0 ? leader != first_leader : leader == command.node)
    return done(fmt::format("node {} leads", leader));
  Step step = wait(fmt::format("node {} is still the leader", leader));
  step.transfer.emplace().set_to(command.node);
  return step;
}

Step next_of_priority(const View& view, const MemberCommand& command) {
  const v1::Member* member = view.find(command.node);
  if (member == nullptr) return no_member(view, command.node);
  const std::string has = fmt::format("node {} has priority {}", command.node, member->priority());
  if (member->priority() == command.number && !view.status.changing()) return done(has);
  Step step = wait(has);
  step.priority.emplace().set_id(command.node);
  step.priority->set_priority(command.number);
  return step;
}

Step next_of_move(const View& view, const MemberCommand& command) {
  if (view.find(command.node) == nullptr) return no_member(view, command.node);
  const auto& groups = view.status.groups();
  // Why it cannot be the leader says.
  const v1::Group group = command.number < static_cast<std::uint64_t>(groups.size())
                              ? groups[static_cast<int>(command.number)]
                              : v1::Group();
  const auto is_wanted = [&](std::uint64_t node) {
    return std::ranges::count(group.wanted_nodes(), node) > 0;
  };
  const std::string lives =
      fmt::format("group {} has replicas on nodes {}", command.number, fmt::join(group.nodes(), ", "));
  if (is_wanted(command.successor) && !is_wanted(command.node))
    return moves(group) ? wait(lives) : done(lives);
  Step step = wait(lives);
  step.move.emplace().set_group(command.number);
  step.move->set_from_node(command.node);
  step.move->set_to_node(command.successor);
  return step;
}

Step next_of_replicas(const View& view, const MemberCommand& command) {
  const v1::StatusReply& status = view.status;
  const auto moving = std::ranges::count_if(status.groups(), moves);
  Step step = wait(fmt::format("{} of {} groups still have to move", moving, status.groups_size()));
  if (status.replicas() != command.number || status.groups_size() <= 1) {
    step.replicas.emplace().set_replicas(command.number);
  } else if (moving == 0) {
    step = done(fmt::format(
        "every group except group 0 has {} replicas{}", command.number,
        std::cmp_less(status.members_size(), command.number) ? " once there are enough nodes" : ""));
  }
  return step;
}

Step next_of_finalize(const View& view) {
  const v1::StatusReply& status = view.status;
  if (status.feature_level() == status.supported_level())
    return done(
        fmt::format("the upgrade is finalized: every group is at feature level {}", status.feature_level()));
  Step step = wait(fmt::format("some groups are still at feature level {}", status.feature_level()));
  step.finalize.emplace();
  return step;
}

/// What the command has seen and done so far.
struct Course {
  /// Of the first look; 0: before it.
  std::uint64_t first_leader = 0;
  /// The node was a member at some look: if it is gone now, that is what was wanted.
  bool was_there = false;
  /// Something was asked for, and may have had its effect.
  bool has_asked = false;

  void look(const View& view, std::uint64_t node) {
    if (first_leader == 0) first_leader = view.status.node_id();
    was_there = was_there || view.find(node) != nullptr;
  }
};

Step next_step(const View& view, const MemberCommand& command, const Course& course) {
  const v1::Member* member = view.find(command.node);
  switch (command.action) {
    case MemberAction::Add: return next_of_add(view, command);
    case MemberAction::Replace: return next_of_replace(view, command, course.was_there);
    case MemberAction::Transfer: return next_of_transfer(view, command, course.first_leader);
    case MemberAction::SetPriority: return next_of_priority(view, command);
    case MemberAction::MoveGroup: return next_of_move(view, command);
    case MemberAction::SetReplicas: return next_of_replicas(view, command);
    case MemberAction::Finalize: return next_of_finalize(view);
    case MemberAction::Remove:
      if (member == nullptr && course.was_there)
        return done(fmt::format("node {} was removed", command.node));
      if (member == nullptr) return no_member(view, command.node);
      if (view.status.changing()) return wait(fmt::format("node {} is being removed", command.node));
      return ask_for(v1::REMOVE, command);
    case MemberAction::Promote:
      if (member == nullptr) return no_member(view, command.node);
      if (view.votes(command.node)) return done(fmt::format("node {} votes", command.node));
      if (view.status.changing()) return wait(fmt::format("node {} is being promoted", command.node));
      return ask_for(v1::PROMOTE, command);
    case MemberAction::SetAddress:
      if (member == nullptr) return no_member(view, command.node);
      if (view.status.changing()) return wait("the members do not know the new address yet");
      if (course.has_asked && member->peer_address() == command.address)
        return done(fmt::format("node {} now has the address {}", command.node, command.address));
      return ask_for(v1::SET_ADDRESS, command);
    case MemberAction::List: break;
  }
  return {};
}

/// Finds the leader wherever it is, also behind nodes that were not named.
class Operator {
 public:
  Operator(const Flags& flags, bool with_groups)
      : discovery_(flags.endpoints), began_(read_monotonic()), until_(began_ + flags.timeout) {
    question_.set_with_groups(with_groups);
  }

  bool has_time() const { return read_monotonic() < until_; }

  void pause() const {
    const Instant now = read_monotonic();
    std::this_thread::sleep_for(
        std::chrono::nanoseconds(std::min(between_looks(now - began_), until_ - now).ns));
  }

  std::optional<View> ask_leader() {
    std::vector<NodeAnswer> answers =
        discovery_.collect(Discovery::Goal::Leader, std::min(kAnswerMax, time_left()), question_);
    const auto previous = std::exchange(follower_, std::nullopt);
    const std::uint64_t leader = leader_of(answers);
    for (NodeAnswer& answer : answers) {
      if (answer.has_answered && answer.status.node_id() == leader && answer.status.role() == v1::LEADER)
        return View{answer.route_to(0), std::move(answer.status)};
    }
    if (const v1::StatusReply* follower = follower_of_unreachable_leader(answers)) {
      follower_ = *follower;
      is_follower_stable_ = previous && previous->term() == follower->term();
    }
    return std::nullopt;
  }

  /// A follower's status if there is a leader that gRPC cannot reach, otherwise null. It takes two attempts
  /// to tell that from a leader that has just failed.
  const v1::StatusReply* follower() const {
    return follower_ && (is_follower_stable_ || !has_time()) ? &*follower_ : nullptr;
  }

  /// None: it begins.
  std::optional<Error> ask(const View& leader, const Step& step) {
    grpc::ClientContext context;
    api::add_credentials(context);
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::nanoseconds(kAnswerMax.ns));
    context.AddMetadata(api::kMemberHeader, std::to_string(leader.status.node_id()));
    const auto stub = v1::Cluster::NewStub(open_route(leader.route, kAnswerMax));
    grpc::Status status;
    if (step.change) {
      v1::ChangeMembersReply reply;
      status = stub->ChangeMembers(&context, *step.change, &reply);
    } else if (step.transfer) {
      v1::TransferLeadershipReply reply;
      status = stub->TransferLeadership(&context, *step.transfer, &reply);
    } else if (step.priority) {
      v1::SetPriorityReply reply;
      status = stub->SetPriority(&context, *step.priority, &reply);
    } else if (step.move) {
      v1::MoveGroupReply reply;
      status = stub->MoveGroup(&context, *step.move, &reply);
    } else if (step.replicas) {
      v1::SetReplicasReply reply;
      status = stub->SetReplicas(&context, *step.replicas, &reply);
    } else if (step.finalize) {
      v1::FinalizeUpgradeReply reply;
      status = stub->FinalizeUpgrade(&context, *step.finalize, &reply);
    }
    if (status.ok()) return std::nullopt;
    if (const auto details = wire::decode_status_details(status.error_details())) return details->error;
    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
      return Error{ErrorCode::InvalidArgument,
                   "the leader's pawld version does not support this command; upgrade it"};
    return Error{ErrorCode::TimedOut, status.error_message()};
  }

 private:
  Duration time_left() const { return std::max(until_ - read_monotonic(), kAnswerMin); }

  Discovery discovery_;
  std::optional<v1::StatusReply> follower_;
  bool is_follower_stable_ = false;
  Instant began_;
  Instant until_;
  v1::StatusRequest question_;
};

MemberAnswer out_of_time(const Flags& flags, const MemberCommand& command, const std::string& refusal,
                         const std::string& state, bool has_asked, std::string_view progress_command) {
  const Format format = flags.format;
  if (!refusal.empty()) return answer_of(format, has_asked ? 2 : 1, "refused: " + refusal);
  if (state.empty()) {
    return answer_of(
        format, has_asked ? 2 : kExitUnavailable,
        "no leader: this command needs a majority of the voters; pawl status shows which nodes respond");
  }
  const std::uint64_t awaited = command.action == MemberAction::Replace ? command.successor : command.node;
  if (const auto rejections = rejection_warnings(survey_cluster(flags), awaited); !rejections.empty())
    return answer_of(format, 2, fmt::format("stuck: {}; {}", state, rejections.front()));
  return answer_of(format, 2,
                   fmt::format("not done yet: {}; the change continues, and pawl {} shows its progress",
                               state, progress_command));
}

/// The result of a command when only a follower responds; nothing if the command should keep trying.
std::optional<MemberAnswer> answer_from_follower(const Flags& flags, const MemberCommand& command,
                                                 const Operator& cluster, const Course& course) {
  const v1::StatusReply* status = cluster.follower();
  if (status == nullptr) return std::nullopt;
  if (command.action == MemberAction::List) return MemberAnswer{0, render_members(flags.format, *status, {})};
  const std::uint64_t leader = status->leader_id();
  const bool is_transferred =
      command.node == 0 ? course.has_asked && leader != course.first_leader : leader == command.node;
  if (command.action == MemberAction::Transfer && is_transferred)
    return answer_of(flags.format, 0, fmt::format("node {} leads", leader));
  if (cluster.has_time()) return std::nullopt;
  return answer_of(
      flags.format, course.has_asked ? 2 : kExitUnavailable,
      fmt::format("the leader, node {}, is not reachable over gRPC, directly or through node {}: run this "
                  "command on the leader's machine, or check its --grpc and --advertise-grpc",
                  leader, status->node_id()));
}

/// What was asked for may have come by itself since the look before: learners become voters so.
MemberAnswer done_or_refused(Format format, const std::optional<View>& now, const MemberCommand& command,
                             const Error& refusal) {
  const bool is_voting = now && command.action == MemberAction::Promote &&
                         now->find(command.node) != nullptr &&
                         now->find(command.node)->standing() == v1::VOTER;
  if (is_voting) return answer_of(format, 0, fmt::format("node {} votes", command.node));
  return answer_of(format, 1, "refused: " + refusal.detail);
}

}  // namespace

MemberAnswer answer_of(Format format, int exit_code, const std::string& text) {
  if (format == Format::Text) return {exit_code, text + "\n"};
  Json json;
  if (exit_code == 0) {
    json["done"] = text;
  } else {
    json["error"]["certainty"] = exit_code == 2 ? "may-have-happened" : "did-not-happen";
    json["error"]["detail"] = text;
  }
  return {exit_code, json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"};
}

MemberAnswer manage_members(const Flags& flags, const MemberCommand& command) {
  const bool is_of_groups =
      command.action == MemberAction::MoveGroup || command.action == MemberAction::SetReplicas;
  std::string_view progress_command = is_of_groups ? "group list" : "member list";
  if (command.action == MemberAction::Finalize) progress_command = "upgrade status";
  Operator leader(flags, is_of_groups);
  Course course;
  std::string refusal;
  std::string state;
  while (true) {
    const std::optional<View> view = leader.ask_leader();
    if (view) {
      if (command.action == MemberAction::List)
        return {0, render_members(flags.format, view->status, survey_cluster(flags))};
      if (course.first_leader == 0) write_error(growth_warning(view->status, command.action));
      course.look(*view, command.node);
      Step step = next_step(*view, command, course);
      // An old leader knows of no higher level than its own.
      if (command.action == MemberAction::Finalize && !step.done.empty())
        if (const std::string old = old_nodes_text(survey_cluster(flags)); !old.empty())
          step = {.done = {}, .refusal = old, .change = {}, .state = {}};
      // A learner that stops a few entries behind looks as if it had the log.
      if (command.action == MemberAction::Add && !step.done.empty() && !view->votes(command.node) &&
          !rejection_warnings(survey_cluster(flags), command.node).empty())
        step = wait(fmt::format("node {} is a learner", command.node));
      if (!step.done.empty()) return answer_of(flags.format, 0, step.done);
      if (!step.refusal.empty()) return answer_of(flags.format, 1, "refused: " + step.refusal);
      state = step.state;
      refusal.clear();
      if (step.change || step.transfer || step.priority || step.move || step.replicas || step.finalize) {
        const std::optional<Error> error = leader.ask(*view, step);
        if (error && error->code == ErrorCode::InvalidArgument)
          return done_or_refused(flags.format, leader.ask_leader(), command, *error);
        if (error && !course.has_asked &&
            (error->code == ErrorCode::Unauthenticated || error->code == ErrorCode::PermissionDenied))
          return answer_of(flags.format, 1, "refused: " + error->detail);
        if (error) refusal = error->detail;
        if (!error || certainty(error->code) == Certainty::MayHaveHappened) course.has_asked = true;
      }
    } else if (auto answer = answer_from_follower(flags, command, leader, course)) {
      return *std::move(answer);
    } else {
      state.clear();
      refusal.clear();
    }
    if (!leader.has_time())
      return out_of_time(flags, command, refusal, state, course.has_asked, progress_command);
    leader.pause();
  }
}

}  // namespace pawl::real::cli
