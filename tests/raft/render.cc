#include "tests/raft/render.h"

#include <fmt/format.h>

#include "core/base/overloaded.h"

namespace pawl::raft::story {

namespace {

const char* name(Role role) {
  switch (role) {
    case Role::Follower: return "follower";
    case Role::PreCandidate: return "pre-candidate";
    case Role::Candidate: return "candidate";
    case Role::Leader: return "leader";
  }
  return "?";
}

const char* name(Round round) { return round == Round::PreVote ? "pre-vote" : "vote"; }

const char* name(Progress::Mode mode) {
  switch (mode) {
    case Progress::Mode::Probe: return "probe";
    case Progress::Mode::Replicate: return "replicate";
    case Progress::Mode::Snapshot: return "snapshot";
  }
  return "?";
}

std::string leader_text(NodeId leader) {
  return leader == kNobody ? "no leader" : fmt::format("leader {}", leader.value);
}

std::string read_text(ReadSeq read) {
  return read == ReadSeq{} ? std::string() : fmt::format(" read {}", read.value);
}

std::string append_text(const AppendRequest& it) {
  std::string text = fmt::format("append term {} after {}", it.term.value, render(it.previous));
  if (!it.entries.empty()) text += fmt::format(" [{}]", render(std::span(it.entries)));
  text += fmt::format(" commit {}", it.commit.value) + read_text(it.read);
  if (it.everywhere != LogIndex{}) text += fmt::format(" everywhere {}", it.everywhere.value);
  return text;
}

}  // namespace

std::string render(LogPosition position) {
  return fmt::format("{}@{}", position.index.value, position.term.value);
}

std::string render(const Configuration& members) {
  const auto list = [](const std::vector<NodeId>& nodes) {
    std::string text;
    for (const NodeId node : nodes) text += fmt::format("{}{}", text.empty() ? "" : ",", node.value);
    return text;
  };
  std::string text = "voters " + list(members.voters);
  if (members.is_joint()) text += " leaving " + list(members.outgoing);
  if (!members.learners.empty()) text += " learners " + list(members.learners);
  if (!members.bystanders.empty()) text += " bystanders " + list(members.bystanders);
  return text;
}

std::string render(const Entry& entry) {
  const std::string text = entry.members   ? "{" + render(*entry.members) + "}"
                           : entry.command ? entry.command->text
                                           : "-";
  return fmt::format("{}@{}:{}", entry.index.value, entry.term.value, text);
}

std::string render(std::span<const Entry> entries) {
  std::string text;
  for (const Entry& entry : entries) text += (text.empty() ? "" : " ") + render(entry);
  return text;
}

std::string render(const Message& message) {
  return std::visit(
      Overloaded{
          [](const VoteRequest& it) {
            return fmt::format("{}-request term {} last {}{}", name(it.round), it.term.value, render(it.last),
                               it.urgency == Urgency::LeadershipTransfer ? " urgent" : "");
          },
          [](const VoteReply& it) {
            return fmt::format("{} {} term {}", name(it.round), it.granted ? "granted" : "refused",
                               it.term.value);
          },
          [](const AppendRequest& it) { return append_text(it); },
          [](const AppendReply& it) {
            return fmt::format("match {} term {}{}", it.match.value, it.term.value, read_text(it.read));
          },
          [](const AppendRefusal& it) {
            return fmt::format("refuse {} hint {} term {}{}", render(it.refused), render(it.hint),
                               it.term.value, read_text(it.read));
          },
          [](const CampaignNow& it) { return fmt::format("campaign-now term {}", it.term.value); },
          [](const SnapshotRequest& it) {
            return fmt::format("state term {} at {} part {}{}", it.term.value, render(it.last), it.part,
                               it.is_final ? ", the last" : "") +
                   read_text(it.read);
          },
          [](const StandBy& it) {
            return fmt::format("stand-by term {} at {}", it.term.value, render(it.last)) + read_text(it.read);
          },
          [](const StandingBy& it) {
            return fmt::format("standing-by term {} base {}", it.term.value, it.base.value) +
                   read_text(it.read);
          },
          [](const SnapshotReply& it) {
            return fmt::format("has {} parts of {} term {}", it.next, render(it.last), it.term.value) +
                   read_text(it.read);
          }},
      message);
}

std::string render(const Event& event) {
  return std::visit(
      Overloaded{
          [](const RoleChanged& it) {
            return fmt::format("{} in term {}, {}", name(it.to), it.term.value, leader_text(it.leader));
          },
          [](const TermAdopted& it) { return fmt::format("enters term {}", it.to.value); },
          [](const VoteCast& it) {
            return fmt::format("{} {} in term {} {}", name(it.round), it.candidate.value, it.term.value,
                               it.granted ? "granted" : "refused");
          },
          [](const EntriesTruncated& it) {
            return fmt::format("removes {}..{}", it.from.value, it.last.value);
          },
          [](const CommitAdvanced& it) { return fmt::format("commits up to {}", it.to.value); },
          [](const LeaderGone& it) { return fmt::format("hears that leader {} is gone", it.leader.value); },
          [](const QuorumLost& it) { return fmt::format("lost its quorum in term {}", it.term.value); },
          [](const TransferStarted& it) { return fmt::format("hands leadership to {}", it.to.value); },
          [](const FollowerLostEntries& it) {
            return fmt::format("sees that {} lost entries up to {}", it.follower.value, it.held.value);
          },
          [](const SnapshotBegun& it) {
            return fmt::format("has no log for {} before {}: sends its state", it.follower.value,
                               it.base.value);
          },
          [](const MembersChanged& it) {
            return fmt::format("goes by {} from {} on", render(it.members), it.index.value);
          },
          [](const SnapshotInstalled& it) {
            return fmt::format("installs the state at {}", render(it.last));
          },
          [](const Disbelieved& it) {
            return fmt::format("does not believe {}: {}", it.node.value, it.what);
          }},
      event);
}

std::string render(const LogWrite& write) {
  std::string text = "writes";
  if (write.hard) {
    text += fmt::format(" term {}", write.hard->term.value);
    if (write.hard->voted_for != kNobody) text += fmt::format(" vote {}", write.hard->voted_for.value);
  }
  if (write.reset_to) text += fmt::format(" begin after {}", render(*write.reset_to));
  if (write.truncate_from) text += fmt::format(" truncate {}", write.truncate_from->value);
  if (!write.append.empty()) text += fmt::format(" [{}]", render(std::span(write.append)));
  if (write.compact_to) text += fmt::format(" compact {}", render(*write.compact_to));
  if (write.members) text += fmt::format(" with {}", render(*write.members));
  return text;
}

std::string render(const Status& it) {
  std::string text = fmt::format("{} term {} {}", name(it.role), it.term.value, leader_text(it.leader));
  if (it.voted_for != kNobody) text += fmt::format(" vote {}", it.voted_for.value);
  text += fmt::format(" last {} durable {} commit {}", it.last.value, it.durable.value, it.commit.value);
  if (it.base.index != LogIndex{}) text += fmt::format(" base {}", render(it.base));
  return text;
}

std::string render(const Progress& it) {
  return fmt::format("{}: {} match {} next {} inflight {} bytes", it.node().value, name(it.mode()),
                     it.match().value, it.next().value, it.inflight_bytes());
}

}  // namespace pawl::raft::story
