#include "sim/pawl/render.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "core/base/overloaded.h"
#include "core/machine/store/ephemeral.h"
#include "core/node/command.h"
#include "sim/pawl/render_store.h"

namespace pawl::sim {
namespace {

std::string_view word(raft::Role role) {
  switch (role) {
    case raft::Role::Follower: return "follower";
    case raft::Role::PreCandidate: return "pre-candidate";
    case raft::Role::Candidate: return "candidate";
    case raft::Role::Leader: return "leader";
  }
  return "?";
}

std::string_view word(raft::Round round) { return round == raft::Round::PreVote ? "pre-vote" : "vote"; }

std::string place(raft::LogPosition position) {
  return fmt::format("{}@{}", position.index.value, position.term.value);
}

std::string entries_text(const std::vector<raft::Entry>& entries) {
  if (entries.empty()) return "no entries";
  return fmt::format("entries {}@{}..{}@{}", entries.front().index.value, entries.front().term.value,
                     entries.back().index.value, entries.back().term.value);
}

std::string disk_news_text(const node::DiskNews& news) {
  using What = node::DiskNews::What;
  const std::int64_t ms = news.after.ns / 1'000'000;
  switch (news.what) {
    case What::Hangs: return fmt::format("disk has been stalled for {} ms", ms);
    case What::GoesOn: return fmt::format("disk recovers after {} ms", ms);
    case What::HasLittleRoom: return "disk is low on space";
    case What::IsFull: return "disk is full";
    case What::HasRoomAgain: return "disk has free space again";
  }
  return "?";
}

std::string nodes_text(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += fmt::format("{}{}", text.empty() ? "" : ", ", node.value);
  return text;
}

std::string members_text(const raft::Configuration& members) {
  std::string text = "voters " + nodes_text(members.voters);
  if (members.is_joint()) text += ", outgoing " + nodes_text(members.outgoing);
  if (!members.learners.empty()) text += ", learners " + nodes_text(members.learners);
  if (!members.bystanders.empty()) text += ", non-replicas " + nodes_text(members.bystanders);
  return text;
}

std::string raft_event_text(const raft::Event& event) {
  return std::visit(
      Overloaded{
          [](const raft::RoleChanged& e) {
            return fmt::format("{} -> {} in term {}, leader {}", word(e.from), word(e.to), e.term.value,
                               e.leader.value);
          },
          [](const raft::TermAdopted& e) { return fmt::format("term {} -> {}", e.from.value, e.to.value); },
          [](const raft::VoteCast& e) {
            return fmt::format("{} for node {} in term {}: {}", word(e.round), e.candidate.value,
                               e.term.value, e.granted ? "granted" : "refused");
          },
          [](const raft::EntriesTruncated& e) {
            return fmt::format("truncates entries {}..{}", e.from.value, e.last.value);
          },
          [](const raft::CommitAdvanced& e) { return fmt::format("commits up to {}", e.to.value); },
          [](const raft::LeaderGone& e) {
            return fmt::format("loses its connection to leader {}", e.leader.value);
          },
          [](const raft::QuorumLost& e) { return fmt::format("lost its quorum in term {}", e.term.value); },
          [](const raft::TransferStarted& e) {
            return fmt::format("transfers leadership of term {} to node {}", e.term.value, e.to.value);
          },
          [](const raft::MembersChanged& e) {
            return fmt::format("uses membership {} from entry {}", members_text(e.members), e.index.value);
          },
          [](const raft::SnapshotBegun& e) {
            return fmt::format("sends a snapshot to node {}", e.follower.value);
          },
          [](const raft::SnapshotInstalled& e) { return "installs a snapshot at " + place(e.last); },
          [](const auto&) { return std::string("other Raft event"); }},
      event);
}

std::string raft_message_text(const raft::Message& message) {
  return std::visit(
      Overloaded{
          [](const raft::VoteRequest& m) {
            return fmt::format("asks for a {} in term {}, log ends at {}", word(m.round), m.term.value,
                               place(m.last));
          },
          [](const raft::VoteReply& m) {
            return fmt::format("{} {} in term {}", m.granted ? "grants" : "refuses", word(m.round),
                               m.term.value);
          },
          [](const raft::AppendRequest& m) {
            return fmt::format("term {} append after {}: {}, commit {}, read {}", m.term.value,
                               place(m.previous), entries_text(m.entries), m.commit.value, m.read.value);
          },
          [](const raft::AppendReply& m) {
            return fmt::format("term {} matches up to {}, read {}", m.term.value, m.match.value,
                               m.read.value);
          },
          [](const raft::AppendRefusal& m) {
            return fmt::format("term {} refuses after {}, try {}", m.term.value, place(m.refused),
                               place(m.hint));
          },
          [](const raft::SnapshotRequest& m) {
            return fmt::format("term {} snapshot at {}, chunk {}{}", m.term.value, place(m.last), m.part,
                               m.is_final ? " (last)" : "");
          },
          [](const raft::SnapshotReply& m) {
            return fmt::format("term {} has {} chunks of the snapshot at {}", m.term.value, m.next,
                               place(m.last));
          },
          [](const raft::StandBy& m) {
            return fmt::format("term {} non-replica notice at {}: {}", m.term.value, place(m.last),
                               members_text(m.members));
          },
          [](const raft::StandingBy& m) {
            return fmt::format("term {} is a non-replica at {}", m.term.value, m.base.value);
          },
          [](const raft::CampaignNow& m) { return fmt::format("term {} campaign now", m.term.value); }},
      message);
}

std::string condition_text(const machine::Condition& condition) {
  if (const auto* it = std::get_if<machine::SequenceStands>(&condition))
    return fmt::format(" {} at r{} of {};", it->name, it->revision, it->incarnation);
  if (const auto* it = std::get_if<machine::StoreCondition>(&condition)) return " " + message_text(*it) + ";";
  constexpr std::array kNumbers{"value", "revision", "incarnation"};
  constexpr std::array kRelations{"=", "!=", "<", "<=", ">", ">="};
  const auto& it = std::get<machine::SequenceCompare>(condition);
  return fmt::format(" {} {} {} {};", it.name, kNumbers[static_cast<std::size_t>(it.what)],
                     kRelations[static_cast<std::size_t>(it.relation)], it.number);
}

std::string steps_text(const std::vector<machine::Step>& steps) {
  constexpr std::array kWords{"create", "reserve", "delete", "alter", "get"};
  std::string text;
  for (const machine::Step& step : steps) {
    if (const auto* operation = std::get_if<machine::StoreOperation>(&step))
      text += " " + message_text(*operation) + ";";
    else
      text += fmt::format(" {} {};", kWords[step.index()],
                          std::visit([](const auto& it) { return it.name; }, step));
  }
  return text;
}

std::string transaction_text(const machine::Transaction& transaction) {
  std::string text = transaction.conditions.empty() ? "transaction:" : "transaction: if";
  for (const machine::Condition& condition : transaction.conditions) text += condition_text(condition);
  if (!transaction.conditions.empty()) text += " then";
  text += steps_text(transaction.steps);
  return transaction.else_steps ? text + " else" + steps_text(*transaction.else_steps) : text;
}

std::string results_text(const machine::Transacted& done) {
  std::string text =
      fmt::format("did {} {}steps", done.answers.size(), done.branch == machine::Branch::Else ? "else " : "");
  const auto is_of_store = [](const machine::StepAnswer& it) {
    return std::holds_alternative<machine::StoreResult>(it);
  };
  if (std::ranges::none_of(done.answers, is_of_store)) return text;
  const auto step_text = Overloaded{[](machine::Missing) { return std::string("missing"); },
                                    [](const auto& it) { return to_text(machine::Outcome(it)); }};
  for (const machine::StepAnswer& answer : done.answers) text += " [" + std::visit(step_text, answer) + "]";
  return text;
}

std::string read_round_text(const node::ReadRound& round) {
  std::string text = "reads:";
  for (const node::IndexRequest& it : round.index_requests)
    text += fmt::format(" group {} term {} asks for index #{};", it.group.value, it.term.value, it.id);
  for (const node::IndexResponse& it : round.index_responses)
    text += fmt::format(" group {} index #{} is {};", it.group.value, it.id, it.index.value);
  for (const node::TermCheck& it : round.term_requests)
    text += fmt::format(" group {} checks term {};", it.group.value, it.ticket.term.value);
  for (const node::TermCheck& it : round.term_responses)
    text += fmt::format(" group {} confirms term {};", it.group.value, it.ticket.term.value);
  text.pop_back();
  return text;
}

}  // namespace

std::string label_of(GroupId group) {
  return group == kFirstGroup ? std::string() : fmt::format("group {}: ", group.value);
}

std::vector<std::string> to_lines(const std::vector<node::PeerMessage>& messages) {
  std::vector<std::string> lines;
  GroupId group;
  for (const node::PeerMessage& message : messages) {
    if (const auto* about = std::get_if<node::About>(&message))
      group = about->group;
    else
      lines.push_back(label_of(group) + to_text(message));
  }
  return lines;
}

std::string to_text(const node::Event& event) {
  return std::visit(
      Overloaded{
          [](const raft::Event& e) { return raft_event_text(e); },
          [](const node::Applied& e) {
            return fmt::format("applied {} ({} requests)", e.index.value, e.requests);
          },
          [](const node::Refused& e) { return fmt::format("refused {} requests", e.requests); },
          [](const node::DiskNews& e) { return disk_news_text(e); },
          [](const node::HoldNotice& e) { return fmt::format("hold {} on {} is old", e.number, e.keys); },
          [](const node::StateDiffers& e) {
            return fmt::format("node {} has diverged at {}", e.other.value, e.index.value);
          },
          [](const node::FolderInQuestion& e) {
            return fmt::format("data directory may be stale: waiting for {} peers", e.awaited.size());
          },
          [](const auto&) { return std::string("other event"); }},
      event);
}

std::string to_text(const node::PeerMessage& message) {
  return std::visit(
      Overloaded{
          [](const raft::Message& m) { return raft_message_text(m); },
          [](const node::ForwardedRequest& m) {
            return fmt::format("forwards #{}: {}", m.id, to_text(m.content));
          },
          [](const node::ForwardedOutcome& m) {
            return fmt::format("responds to #{}: {}", m.id, to_text(m.outcome));
          },
          [](const node::StateDigest& m) {
            return fmt::format("state hash {:08x} at {}", m.digest.low >> 32U, m.index.value);
          },
          [](node::ClockReading m) { return fmt::format("wall clock {} ms", m.wall.ns / 1'000'000); },
          [](const node::Rest& m) {
            return fmt::format("term {} quiesces at {}", m.term.value, m.last.value);
          },
          [](node::HoldOn m) { return fmt::format("term {} drain for leadership transfer", m.term.value); },
          [](const node::Pulse& m) {
            return fmt::format("node heartbeat, reaches {}{}{}", m.reach,
                               m.misses_receiver ? ", misses the receiver" : "",
                               m.can_lead ? "" : ", cannot lead");
          },
          [](const node::ReadRound& m) { return read_round_text(m); },
          [](node::About m) { return fmt::format("for group {}", m.group.value); },
          [](const node::HowFar& m) {
            return m.reached ? fmt::format("is in term {}, its log ends at {}", m.reached->term.value,
                                           place(m.reached->last))
                             : std::string("asks for the peer's log position");
          }},
      message);
}

std::string to_text(const node::Persist& persist) {
  std::string text = fmt::format("#{}", persist.seq.value);
  if (persist.log.hard)
    text += fmt::format(" term {} vote {}", persist.log.hard->term.value, persist.log.hard->voted_for.value);
  if (persist.state) text += fmt::format(" {} snapshot chunks", persist.state->parts.size());
  if (persist.log.reset_to) text += " log begins after " + place(*persist.log.reset_to);
  if (persist.log.truncate_from) text += fmt::format(" truncate from {}", persist.log.truncate_from->value);
  if (!persist.log.append.empty()) text += " " + entries_text(persist.log.append);
  if (persist.log.compact_to) text += " compact to " + place(*persist.log.compact_to);
  if (persist.rows)
    text += fmt::format(" checkpoint of {} rows, applied {}", persist.rows->changes.size(),
                        persist.rows->applied.value);
  if (!persist.must_sync) text += " (no sync)";
  return text;
}

std::string to_text(const node::Ask& ask) {
  const auto request_text = [](const machine::Request& request) {
    std::string text = std::visit(
        Overloaded{
            [](const machine::SequenceCreate& o) { return "create " + o.name; },
            [](const machine::SequenceReserve& o) { return fmt::format("reserve {} {}", o.name, o.count); },
            [](const machine::SequenceDelete& o) { return "delete " + o.name; },
            [](const machine::SequenceAlter& o) { return "alter " + o.name; },
            [](const machine::LockAcquire& o) {
              return fmt::format("lock {} for {} ms as '{}', waiting {} ms, at most {} holders", o.name,
                                 o.lease.ns / 1'000'000, o.owner, o.wait.ns / 1'000'000, o.holders_max);
            },
            [](const machine::LockRenew& o) {
              return fmt::format("renew {} token {} for {} ms", o.name, o.token, o.lease.ns / 1'000'000);
            },
            [](const machine::LockRelease& o) {
              return fmt::format("{} {} token {}", o.is_over ? "expire" : "unlock", o.name, o.token);
            },
            [](const machine::StoreOperation& o) { return message_text(o); },
            [](const machine::CommitOperation& o) { return message_text(o); },
            [](const machine::Transaction& o) { return transaction_text(o); }},
        request.operation);
    if (request.guard)
      text += fmt::format(" guarded by {} token {}", request.guard->lock, request.guard->token);
    return request.key ? text + " key " + *request.key : text;
  };
  const auto query_text = [](const machine::Query& query) {
    return std::visit(Overloaded{[](const machine::SequenceGet& q) { return "get " + q.name; },
                                 [](const machine::SequenceList& q) { return "list " + q.prefix; },
                                 [](const machine::LockGet& q) { return "get lock " + q.name; },
                                 [](const machine::LockAwait& q) {
                                   return fmt::format("await {} token {}", q.name, q.token);
                                 },
                                 [](const machine::StoreOperation& q) { return message_text(q); },
                                 [](const machine::LockList& q) { return "list locks " + q.prefix; }},
                      query);
  };
  const bool is_ephemeral = std::visit([](const auto& it) { return store::is_ephemeral(it); }, ask);
  return (is_ephemeral ? "in memory: " : "") + std::visit(Overloaded{request_text, query_text}, ask);
}

std::string to_text(const machine::Outcome& outcome) {
  if (!outcome) return fmt::format("{} ({})", name(outcome.error().code), outcome.error().detail);
  return std::visit(
      Overloaded{[](const machine::Created& a) {
                   return fmt::format("created {} as {}", a.sequence.name, a.sequence.incarnation);
                 },
                 [](const machine::Reserved& a) {
                   return fmt::format("reserved {}..{} r{} of {}{}", a.first, a.last, a.revision,
                                      a.incarnation, a.incarnation_ended ? ", which has ended" : "");
                 },
                 [](const machine::Deleted& a) { return fmt::format("deleted {}", a.incarnation); },
                 [](const machine::Found& a) {
                   return fmt::format("found {} at {} r{} of {}", a.sequence.name, a.sequence.current,
                                      a.sequence.revision, a.sequence.incarnation);
                 },
                 [](const machine::Locked& a) {
                   return fmt::format("'{}' holds {} with token {}", a.lock.owner, a.lock.name, a.lock.token);
                 },
                 [](const machine::InLine& a) { return fmt::format("waiting with token {}", a.token); },
                 [](const machine::Released& a) { return fmt::format("released {}", a.token); },
                 [](const machine::Listed& a) { return fmt::format("listed {}", a.sequences.size()); },
                 [](const machine::LocksListed& a) { return fmt::format("listed {}", a.claims.size()); },
                 [](const machine::StoreResult& a) { return message_text(a); },
                 [](const machine::CommitResult& a) { return message_text(a); },
                 [](const machine::Transacted& a) { return results_text(a); }},
      *outcome);
}

}  // namespace pawl::sim
