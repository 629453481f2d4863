#include "sim/pawl/audit/forks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "sim/pawl/render.h"

namespace pawl::sim {
namespace {

/// Takes nothing from the choices of the run.
class FirstChoices final : public Choices {
 public:
  std::uint64_t choose(const char* /*label*/, std::uint64_t /*count*/) override { return 0; }
};

class GroupFork {
 public:
  GroupFork(const node::Node& node, GroupId id)
      : node_(node), id_(id), group_(node.group(id)), windows_(node.link_windows()) {}

  const node::Group& group() const { return group_; }

  node::Effects step(Now now, node::Input input) {
    std::vector<node::Input> inputs;
    inputs.push_back(std::move(input));
    FirstChoices choices;
    node::ReadMail mail;
    return group_.step(now, std::move(inputs), choices,
                       {.level = node_.highest_level(),
                        .disk_allowance = node_.disk_quota().allowance_of(id_),
                        .group = id_,
                        .read_mail = &mail,
                        .windows = &windows_});
  }

 private:
  const node::Node& node_;
  GroupId id_;
  node::Group group_;
  node::LinkWindows windows_;
};

const node::PeerMessage* forwarded_in(const node::Effects& effects) {
  for (const node::Envelope& envelope : effects.send)
    for (const node::PeerMessage& it : envelope.messages)
      if (std::holds_alternative<node::ForwardedRequest>(it) ||
          std::holds_alternative<node::ForwardedOutcome>(it))
        return &it;
  return nullptr;
}

const node::StateDiffers* divergence_in(const node::Effects& effects) {
  for (const node::Event& event : effects.events)
    if (const auto* differs = std::get_if<node::StateDiffers>(&event)) return differs;
  return nullptr;
}

std::string check_stopped(GroupFork& fork, Now now) {
  PAWL_SOMETIMES("oracle.copy-of-a-replica-has-diverged");
  if (!fork.group().is_retiring()) return "it does not shut down after it has diverged";
  const ClientRef client{UINT32_MAX};
  const node::Effects effects =
      fork.step(now, node::FromClient{client, machine::Query(machine::SequenceGet{"a"})});
  for (const node::ClientReply& reply : effects.reply)
    if (reply.client == client && (reply.outcome || reply.outcome.error().code != ErrorCode::LeadershipLost))
      return "it gives a definite response after it has diverged";
  return {};
}

}  // namespace

std::string wake_early(const node::Node& node, GroupId id, Now now, Instant wake_at) {
  constexpr Duration kMargin = milliseconds(2);
  const node::Group& group = node.group(id);
  const Duration later = std::min(wake_at, now.monotonic + seconds(1)) - now.monotonic - kMargin;
  // The node's pulses stand in for the timers of a quiescent group, and the copy hears none.
  if (later <= Duration{} || group.rests()) return {};
  PAWL_SOMETIMES("oracle.copy-of-a-replica-is-woken-early");
  GroupFork fork(node, id);
  const node::Effects effects = fork.step({now.monotonic + later, now.wall + later}, node::TimerFired{});
  const auto overdue = [&](const char* work) {
    return fmt::format("it has {} within {} ms, but its timer is later", work, later.ns / 1'000'000);
  };
  if (!effects.reply.empty()) return overdue("a response to give");
  if (const node::PeerMessage* message = forwarded_in(effects))
    return overdue("a request or response to forward") + ": " + to_text(*message);
  // While entries are in flight, their commit wakes the group, and the time until then counts as an outage.
  const LogIndex last = group.raft().last_index();
  if (last == group.applied() && fork.group().raft().last_index() != last) return overdue("an entry to log");
  if (fork.group().status().ephemeral_keys != group.status().ephemeral_keys)
    return overdue("an ephemeral key to expire");
  return {};
}

std::string contradict_digest(const node::Node& node, GroupId id, Now now, std::span<const NodeId> voters) {
  const node::Group& group = node.group(id);
  const node::StateDigest wrong{group.applied(), group.machine().digest().plus({1, 1})};
  const std::size_t all = group.raft().members().voters.size();
  GroupFork fork(node, id);
  std::size_t possible_allies = all;
  for (const NodeId voter : voters) {
    const node::Effects effects = fork.step(now, node::FromPeer{voter, {wrong}});
    const node::StateDiffers* differs = divergence_in(effects);
    if (differs == nullptr || differs->index != wrong.index)
      return fmt::format("it would not report another digest of node {} at index {}", voter.value,
                         wrong.index.value);
    const bool is_outvoted = 2 * --possible_allies <= all;
    if (differs->is_outvoted != is_outvoted ||
        (!is_outvoted && fork.group().is_retiring() != group.is_retiring()))
      return fmt::format("it would misjudge the majority if {} of {} voters had another digest",
                         all - possible_allies, all);
    if (is_outvoted) return check_stopped(fork, now);
  }
  return {};
}

}  // namespace pawl::sim
