#include "real/host/event_text.h"

#include <fmt/format.h>

#include "core/base/member_id.h"
#include "core/base/overloaded.h"

namespace pawl::real {
namespace {

/// People know nodes, not their folders.
std::uint64_t number(NodeId member) { return node_of(member).value; }

std::string nodes_text(const std::vector<NodeId>& members) {
  std::string text;
  for (const NodeId member : members)
    text += fmt::format("{}node {}", text.empty() ? "" : ", ", number(member));
  return text;
}

std::string role_text(const raft::RoleChanged& change, NodeId self) {
  switch (change.to) {
    case raft::Role::Leader: return fmt::format("leads term {}", change.term.value);
    case raft::Role::PreCandidate:
      return fmt::format("hears no leader of term {}; asks who would vote", change.term.value);
    case raft::Role::Candidate: return fmt::format("campaigns for term {}", change.term.value);
    case raft::Role::Follower:
      if (change.leader == kNobody || node_of(change.leader) == self) {
        return fmt::format("follows nobody yet in term {}", change.term.value);
      }
      return fmt::format("follows node {} in term {}", number(change.leader), change.term.value);
  }
  return "?";
}

EventLine line_of(const raft::Event& event, NodeId self) {
  return std::visit(
      Overloaded{
          [&](const raft::RoleChanged& it) { return EventLine{LogLevel::Info, role_text(it, self)}; },
          [](const raft::TermAdopted& it) {
            return EventLine{LogLevel::Info,
                             fmt::format("adopts term {} (was in {})", it.to.value, it.from.value)};
          },
          [](const raft::VoteCast& it) {
            return EventLine{
                LogLevel::Info,
                fmt::format("{} node {} {} for term {}", it.granted ? "grants" : "refuses",
                            number(it.candidate),
                            it.round == raft::Round::PreVote ? "a pre-vote" : "the vote", it.term.value)};
          },
          [](const raft::EntriesTruncated& it) {
            return EventLine{LogLevel::Warn,
                             fmt::format("drops its uncommitted entries {} to {}: another leader has "
                                         "others there",
                                         it.from.value, it.last.value)};
          },
          [](const raft::CommitAdvanced& it) {
            return EventLine{LogLevel::Debug, fmt::format("knows entry {} to be committed", it.to.value)};
          },
          [](const raft::QuorumLost& it) {
            return EventLine{
                LogLevel::Warn,
                fmt::format("no longer hears a majority; gives up leading term {}", it.term.value)};
          },
          [](const raft::LeaderGone& it) {
            return EventLine{LogLevel::Info,
                             fmt::format("node {}, which leads term {}, closed its connection: elects soon",
                                         number(it.leader), it.term.value)};
          },
          [](const raft::TransferStarted& it) {
            return EventLine{LogLevel::Info, fmt::format("hands leadership of term {} to node {}",
                                                         it.term.value, number(it.to))};
          },
          [](const raft::FollowerLostEntries& it) {
            return EventLine{LogLevel::Error,
                             fmt::format("node {} lost entries up to {}, which were on its disk: look after "
                                         "that disk; the node is brought up to date",
                                         number(it.follower), it.held.value)};
          },
          [](const raft::MembersChanged& it) {
            return EventLine{
                LogLevel::Info,
                fmt::format(
                    "goes by {} voters and {} learners from entry {} on{}", it.members.voters.size(),
                    it.members.learners.size(), it.index.value,
                    it.members.is_joint() ? ", and for the time being by the former voters, too" : "")};
          },
          [](const raft::SnapshotBegun& it) {
            return EventLine{LogLevel::Info,
                             fmt::format("sends its state to node {}, which was away for longer than the log "
                                         "goes back: it begins after entry {}",
                                         number(it.follower), it.base.value)};
          },
          [](const raft::SnapshotInstalled& it) {
            return EventLine{LogLevel::Info,
                             fmt::format("has taken its leader's state after entry {}", it.last.index.value)};
          },
          // The end of its connection says it, once.
          [](const raft::Disbelieved& it) {
            return EventLine{LogLevel::Debug,
                             fmt::format("does not believe node {}: {}", number(it.node), it.what)};
          },
      },
      event);
}

EventLine line_of(const node::DiskNews& news) {
  using What = node::DiskNews::What;
  const std::int64_t ms = news.after.ns / milliseconds(1).ns;
  const std::uint64_t left = news.room_bytes >> 20U;
  switch (news.what) {
    case What::Hangs:
      return {LogLevel::Warn, fmt::format("the disk hangs: it has written nothing for {} ms", ms)};
    case What::GoesOn: return {LogLevel::Warn, fmt::format("the disk goes on after {} ms", ms)};
    case What::HasLittleRoom:
      return {LogLevel::Warn, fmt::format("the disk fills up: {} MiB are left; make room, or changes will be "
                                          "refused",
                                          left)};
    case What::IsFull:
      return {LogLevel::Error,
              fmt::format("the disk is full: {} MiB are left; no changes are taken until there "
                          "is more, everything else goes on",
                          left)};
    case What::HasRoomAgain: return {LogLevel::Info, fmt::format("the disk has room again: {} MiB", left)};
  }
  return {LogLevel::Error, "?"};
}

/// Cheap to tell before any text is made.
bool comes_with_every_request(const node::Event& event) {
  if (std::holds_alternative<node::Applied>(event)) return true;
  const auto* inner = std::get_if<raft::Event>(&event);
  return inner != nullptr && std::holds_alternative<raft::CommitAdvanced>(*inner);
}

}  // namespace

std::optional<EventLine> render(const node::Event& event, NodeId self, LogLevel least) {
  if (least > LogLevel::Debug && comes_with_every_request(event)) return std::nullopt;
  return std::visit(
      Overloaded{
          [&](const raft::Event& it) { return line_of(it, self); },
          [](const node::Applied& it) {
            return EventLine{LogLevel::Debug,
                             fmt::format("applied entry {}: {} requests", it.index.value, it.requests)};
          },
          [](const node::Refused&) {
            return EventLine{LogLevel::Warn, "refuses requests: too many wait, or memory ends (--quota-mb)"};
          },
          [](const node::DiskNews& it) { return line_of(it); },
          [](const node::FolderInQuestion& it) {
            if (it.awaited.empty())
              return EventLine{LogLevel::Info, "all others have said how far they are: it takes part again"};
            return EventLine{LogLevel::Warn,
                             fmt::format("its data folder may be an old copy, so it has no vote before "
                                         "all others have said how far they are: waits for {} (if no newer "
                                         "copy has ever run, start it with --confirm never)",
                                         nodes_text(it.awaited))};
          },
          [](const node::StateDiffers& it) {
            return EventLine{LogLevel::Error,
                             fmt::format("node {} holds another state at entry {} than this one",
                                         it.other.value, it.index.value)};
          },
      },
      event);
}

}  // namespace pawl::real
