#include "real/host/event_text.h"

#include <fmt/format.h>

#include "core/base/member_id.h"
#include "core/base/overloaded.h"
#include "real/host/orders.h"

namespace pawl::real {
namespace {

/// People know nodes, not their folders.
std::uint64_t number(NodeId member) { return node_of(member).value; }

std::string nodes_text(const std::vector<NodeId>& members) {
  std::string text;
  for (const NodeId member : members) text += fmt::format("{}{}", text.empty() ? "" : ",", number(member));
  return text;
}

LogMessage role_text(const raft::RoleChanged& change, NodeId self) {
  const std::uint64_t term = change.term.value;
  switch (change.to) {
    case raft::Role::Leader: return log_message("became leader term={}", term);
    case raft::Role::PreCandidate:
      return log_message("starting pre-vote: no contact with a leader term={}", term);
    case raft::Role::Candidate: return log_message("starting election term={}", term);
    case raft::Role::Follower:
      if (change.leader == kNobody || node_of(change.leader) == self)
        return log_message("became follower: no leader known term={}", term);
      return log_message("following leader leader={} term={}", number(change.leader), term);
  }
  return log_message("unknown role");
}

EventLine line_of(const raft::Event& event, NodeId self) {
  return std::visit(
      Overloaded{
          [&](const raft::RoleChanged& it) { return EventLine{LogLevel::Info, role_text(it, self)}; },
          [](const raft::TermAdopted& it) {
            return EventLine{LogLevel::Info,
                             log_message("term advanced term={} previous={}", it.to.value, it.from.value)};
          },
          [](const raft::VoteCast& it) {
            return EventLine{LogLevel::Info,
                             log_message("{} {} candidate={} term={}", it.granted ? "granted" : "rejected",
                                         it.round == raft::Round::PreVote ? "pre-vote" : "vote",
                                         number(it.candidate), it.term.value)};
          },
          [](const raft::EntriesTruncated& it) {
            return EventLine{LogLevel::Warn, log_message("truncated uncommitted entries: they conflict with "
                                                         "the leader's log first_index={} last_index={}",
                                                         it.from.value, it.last.value)};
          },
          [](const raft::CommitAdvanced& it) {
            return EventLine{LogLevel::Debug, log_message("commit index advanced index={}", it.to.value)};
          },
          [](const raft::QuorumLost& it) {
            return EventLine{
                LogLevel::Warn,
                log_message("stepping down: lost contact with a majority term={}", it.term.value)};
          },
          [](const raft::LeaderGone& it) {
            return EventLine{
                LogLevel::Info,
                log_message("scheduling an early election: the leader disconnected leader={} term={}",
                            number(it.leader), it.term.value)};
          },
          [](const raft::TransferStarted& it) {
            return EventLine{LogLevel::Info, log_message("transferring leadership term={} target={}",
                                                         it.term.value, number(it.to))};
          },
          [](const raft::FollowerLostEntries& it) {
            return EventLine{LogLevel::Error, log_message("follower lost persisted entries: resending them; "
                                                          "check the follower's disk peer={} last_index={}",
                                                          number(it.follower), it.held.value)};
          },
          [](const raft::MembersChanged& it) {
            return EventLine{
                LogLevel::Info,
                log_message("membership changed voters={} learners={} index={} joint={} feature_level={}",
                            it.members.voters.size(), it.members.learners.size(), it.index.value,
                            it.members.is_joint(), it.members.level)};
          },
          [](const raft::SnapshotBegun& it) {
            return EventLine{
                LogLevel::Info,
                log_message("sending snapshot: the follower needs compacted entries peer={} base_index={}",
                            number(it.follower), it.base.value)};
          },
          [](const raft::SnapshotInstalled& it) {
            return EventLine{LogLevel::Info, log_message("installed snapshot index={}", it.last.index.value)};
          },
          // The end of its connection says it, once.
          [](const raft::Disbelieved& it) {
            return EventLine{LogLevel::Debug, log_message("rejected invalid message peer={} reason={}",
                                                          number(it.node), it.what)};
          },
      },
      event);
}

EventLine line_of(const node::HoldNotice& it) {
  using enum node::HoldNotice::Kind;
  if (it.kind == Completed)
    return {LogLevel::Warn,
            log_message("completed a transaction that was stuck hold={} keys={}", it.number, it.keys)};
  if (it.kind == Dropped)
    return {LogLevel::Error,
            log_message("released a stuck transaction without its writes in this group hold={} keys={}",
                        it.number, it.keys)};
  return {LogLevel::Warn,
          log_message("a transaction has held its keys for a long time hold={} keys={} remedy=\"restore the "
                      "quorum of every group\"",
                      it.number, it.keys)};
}

EventLine line_of(const node::DiskNews& news) {
  using What = node::DiskNews::What;
  const std::int64_t ms = news.after.ns / milliseconds(1).ns;
  const std::uint64_t left = news.room_bytes >> 20U;
  switch (news.what) {
    case What::Hangs:
      return {LogLevel::Warn, log_message("disk stalled: writes are not completing stalled_ms={}", ms)};
    case What::GoesOn: return {LogLevel::Warn, log_message("disk resumed stalled_ms={}", ms)};
    case What::HasLittleRoom:
      return {LogLevel::Warn,
              log_message("disk space low: free some space or writes will be rejected free_mib={}", left)};
    case What::IsFull:
      return {
          LogLevel::Error,
          log_message("disk full: rejecting writes until space is freed; reads continue free_mib={}", left)};
    case What::HasRoomAgain: return {LogLevel::Info, log_message("disk space recovered free_mib={}", left)};
  }
  return {LogLevel::Error, log_message("unknown disk event")};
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
                             log_message("applied entry index={} requests={}", it.index.value, it.requests)};
          },
          [](const node::Refused&) {
            return EventLine{LogLevel::Warn,
                             log_message("rejecting requests: too many are pending (--waiting-requests, "
                                         "--waiting-mb) or the memory quota is reached (--quota-mb)")};
          },
          [](const node::DiskNews& it) { return line_of(it); },
          [](const node::FolderInQuestion& it) {
            if (!it.copies.empty())
              return EventLine{LogLevel::Error,
                               log_message("voting suspended until an operator decides copies={} reason={}",
                                           nodes_text(it.copies), kCopiesAwaitOperator)};
            if (it.awaited.empty())
              return EventLine{
                  LogLevel::Info,
                  log_message("restore check complete: all other members reported their log positions")};
            return EventLine{
                LogLevel::Warn,
                log_message("voting suspended until all other members report their log positions: the data "
                            "directory may be an old copy waiting_for={} remedy=\"if no newer copy has ever "
                            "run, restart with --confirm never\"",
                            nodes_text(it.awaited))};
          },
          [](const node::HoldNotice& it) { return line_of(it); },
          // DeletionLog reports it at the usual level.
          [](const node::SequenceDeleted&) {
            return EventLine{LogLevel::Debug, log_message("applied the deletion or rewind of a sequence")};
          },
          [](const node::StateDiffers& it) {
            return EventLine{LogLevel::Error, log_message("state hash mismatch with a peer peer={} index={}",
                                                          it.other.value, it.index.value)};
          },
      },
      event);
}

void add_group_field(LogMessage& message, GroupId group) {
  message.fields.insert(message.fields.begin(),
                        {.key = "group", .value = std::to_string(group.value), .is_integral = true});
}

}  // namespace pawl::real
