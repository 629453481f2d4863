#include "core/wire/messages.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/node/command.h"
#include "core/wire/entry.h"
#include "core/wire/members.h"
#include "core/wire/operations.h"
#include "core/wire/outcomes.h"
#include "core/wire/read_round.h"
#include "core/wire/state_part.h"

namespace pawl::wire {
namespace {

void write_position(raft::LogPosition from, proto::LogPosition& to) {
  to.set_term(from.term.value);
  to.set_index(from.index.value);
}

raft::LogPosition read_position(const proto::LogPosition& from) {
  return {.term = {from.term()}, .index = {from.index()}};
}

proto::Round write_round(raft::Round from) {
  switch (from) {
    case raft::Round::PreVote: return proto::ROUND_PRE_VOTE;
    case raft::Round::Vote: return proto::ROUND_VOTE;
  }
  std::unreachable();
}

std::expected<raft::Round, WireError> read_round(proto::Round from) {
  if (from == proto::ROUND_PRE_VOTE) return raft::Round::PreVote;
  if (from == proto::ROUND_VOTE) return raft::Round::Vote;
  return wrong("round is missing or from a newer version");
}

proto::Urgency write_urgency(raft::Urgency from) {
  switch (from) {
    case raft::Urgency::Patient: return proto::URGENCY_PATIENT;
    case raft::Urgency::LeadershipTransfer: return proto::URGENCY_LEADERSHIP_TRANSFER;
  }
  std::unreachable();
}

std::expected<raft::Urgency, WireError> read_urgency(proto::Urgency from) {
  if (from == proto::URGENCY_PATIENT) return raft::Urgency::Patient;
  if (from == proto::URGENCY_LEADERSHIP_TRANSFER) return raft::Urgency::LeadershipTransfer;
  return wrong("urgency is missing or from a newer version");
}

void write_append(const raft::AppendRequest& from, GroupId group, EntryCache& cache,
                  proto::AppendRequest& to) {
  to.set_term(from.term.value);
  write_position(from.previous, *to.mutable_previous());
  for (const raft::Entry& entry : from.entries) to.add_entries(*cache.get(entry, group));
  to.set_commit(from.commit.value);
  to.set_read(from.read.value);
  to.set_everywhere(from.everywhere.value);
}

void write_stand_by(const raft::StandBy& from, proto::StandBy& to) {
  to.set_term(from.term.value);
  write_position(from.last, *to.mutable_last());
  write_members(from.members, *to.mutable_members());
  to.set_read(from.read.value);
  to.set_size(from.size);
}

void write_standing_by(const raft::StandingBy& from, proto::StandingBy& to) {
  to.set_term(from.term.value);
  to.set_base(from.base.value);
  to.set_read(from.read.value);
}

void write_raft(const raft::Message& from, EntryCache& cache, proto::PeerMessage& to) {
  std::visit(
      Overloaded{
          [&](const raft::VoteRequest& message) {
            proto::VoteRequest& out = *to.mutable_vote_request();
            out.set_term(message.term.value);
            out.set_round(write_round(message.round));
            out.set_urgency(write_urgency(message.urgency));
            write_position(message.last, *out.mutable_last());
          },
          [&](const raft::VoteReply& message) {
            proto::VoteReply& out = *to.mutable_vote_reply();
            out.set_term(message.term.value);
            out.set_round(write_round(message.round));
            out.set_granted(message.granted);
          },
          [&](const raft::AppendRequest& message) {
            write_append(message, {to.group()}, cache, *to.mutable_append_request());
          },
          [&](const raft::AppendReply& message) {
            proto::AppendReply& out = *to.mutable_append_reply();
            out.set_term(message.term.value);
            out.set_match(message.match.value);
            out.set_read(message.read.value);
          },
          [&](const raft::AppendRefusal& message) {
            proto::AppendRefusal& out = *to.mutable_append_refusal();
            out.set_term(message.term.value);
            write_position(message.refused, *out.mutable_refused());
            write_position(message.hint, *out.mutable_hint());
            out.set_read(message.read.value);
          },
          [&](const raft::CampaignNow& message) { to.mutable_campaign_now()->set_term(message.term.value); },
          [&](const raft::SnapshotRequest& message) {
            proto::SnapshotRequest& out = *to.mutable_snapshot_request();
            out.set_term(message.term.value);
            write_position(message.last, *out.mutable_last());
            out.set_part(message.part);
            out.set_is_final(message.is_final);
            out.set_read(message.read.value);
            write_part(*message.content, *out.mutable_content());
            write_members(message.members, *out.mutable_members());
          },
          [&](const raft::SnapshotReply& message) {
            proto::SnapshotReply& out = *to.mutable_snapshot_reply();
            out.set_term(message.term.value);
            write_position(message.last, *out.mutable_last());
            out.set_next(message.next);
            out.set_read(message.read.value);
          },
          [&](const raft::StandBy& message) { write_stand_by(message, *to.mutable_stand_by()); },
          [&](const raft::StandingBy& message) { write_standing_by(message, *to.mutable_standing_by()); },
      },
      from);
}

using Entries = std::vector<ReceivedEnvelope::ReceivedEntry>;
using ReadMessage = std::expected<node::PeerMessage, WireError>;

ReadMessage read_vote_request(const proto::VoteRequest& from) {
  const auto round = read_round(from.round());
  if (!round) return std::unexpected(round.error());
  const auto urgency = read_urgency(from.urgency());
  if (!urgency) return std::unexpected(urgency.error());
  if (!from.has_last()) return wrong("VoteRequest.last is missing");
  return raft::VoteRequest{
      .term = {from.term()}, .round = *round, .urgency = *urgency, .last = read_position(from.last())};
}

ReadMessage read_append(proto::AppendRequest& from, Entries& entries, std::uint64_t& request_bytes) {
  if (!from.has_previous()) return wrong("AppendRequest.previous is missing");
  raft::AppendRequest message{.term = {from.term()},
                              .previous = read_position(from.previous()),
                              .entries = {},
                              .commit = {from.commit()},
                              .read = {from.read()},
                              .everywhere = {from.everywhere()}};
  message.entries.reserve(static_cast<std::size_t>(from.entries_size()));
  for (std::string& bytes : *from.mutable_entries()) {
    auto entry = decode_entry(bytes);
    if (!entry) return std::unexpected(entry.error());
    // Raft relies on it, and a leader never sends anything else.
    if (entry->index != message.previous.index.plus(message.entries.size() + 1)) {
      return wrong("AppendRequest.entries: not consecutive after `previous`");
    }
    if (entry->term > message.term) return wrong("AppendRequest.entries: term is later than the leader's");
    if (entry->command != nullptr) {
      request_bytes += entry->command->requests.buffer_bytes();
      for (const machine::Request& request : entry->command->requests.others())
        request_bytes += machine::size_bytes(request);
    }
    // Thousands of requests may share one long name. A leader has far less under way (raft::Options).
    if (request_bytes > kFrameBytesMax)
      return wrong("AppendRequest.entries: decoded entries exceed the frame size limit");
    entries.push_back({.entry = *entry, .encoded = std::make_shared<const std::string>(std::move(bytes))});
    message.entries.push_back(std::move(*entry));
  }
  return message;
}

ReadMessage read_refusal(const proto::AppendRefusal& from) {
  if (!from.has_refused() || !from.has_hint()) return wrong("AppendRefusal: a position is missing");
  return raft::AppendRefusal{.term = {from.term()},
                             .refused = read_position(from.refused()),
                             .hint = read_position(from.hint()),
                             .read = {from.read()}};
}

ReadMessage read_snapshot(proto::SnapshotRequest& from) {
  if (!from.has_last() || !from.has_content()) return wrong("SnapshotRequest: last or content is missing");
  auto content = read_part(*from.mutable_content());
  if (!content) return std::unexpected(content.error());
  auto members = read_members(from.members());
  if (!members) return std::unexpected(members.error());
  return raft::SnapshotRequest{.term = {from.term()},
                               .last = read_position(from.last()),
                               .part = from.part(),
                               .is_final = from.is_final(),
                               .content = *std::move(content),
                               .members = *std::move(members),
                               .read = {from.read()}};
}

ReadMessage read_snapshot_reply(const proto::SnapshotReply& from) {
  if (!from.has_last()) return wrong("SnapshotReply.last is missing");
  return raft::SnapshotReply{
      .term = {from.term()}, .last = read_position(from.last()), .next = from.next(), .read = {from.read()}};
}

ReadMessage read_stand_by(const proto::StandBy& from) {
  if (!from.has_last()) return wrong("StandBy.last is missing");
  auto members = read_members(from.members());
  if (!members) return std::unexpected(members.error());
  return raft::StandBy{.term = {from.term()},
                       .last = read_position(from.last()),
                       .members = *std::move(members),
                       .read = {from.read()},
                       .size = from.size()};
}

ReadMessage read_forwarded_request(proto::ForwardedRequest& from) {
  if (!from.has_content()) return wrong("ForwardedRequest.content is missing");
  auto content = read_ask(*from.mutable_content());
  if (!content) return std::unexpected(content.error());
  return node::ForwardedRequest{.id = from.id(),
                                .life = from.life(),
                                .term = {from.term()},
                                .content = std::move(*content),
                                .connection = from.connection()};
}

ReadMessage read_forwarded_outcome(proto::ForwardedOutcome& from) {
  if (!from.has_outcome()) return wrong("ForwardedOutcome.outcome is missing");
  auto outcome = read_outcome(*from.mutable_outcome());
  if (!outcome) return std::unexpected(outcome.error());
  return node::ForwardedOutcome{.id = from.id(),
                                .life = from.life(),
                                .outcome = std::move(*outcome),
                                .as_of = {from.as_of()},
                                .read_number = from.read_number()};
}

void write_since(const raft::MembersSince& from, proto::MembersSince& to) {
  to.set_since(from.since.value);
  write_members(from.members, *to.mutable_members());
}

std::expected<raft::MembersSince, WireError> read_since(const proto::MembersSince& from) {
  auto members = read_members(from.members());
  if (!members) return std::unexpected(members.error());
  return raft::MembersSince{.since = {from.since()}, .members = *std::move(members)};
}

void write_how_far(const node::HowFar& from, proto::HowFar& to) {
  to.set_life(from.life);
  if (!from.reached) return;
  proto::Reached& out = *to.mutable_reached();
  out.set_term(from.reached->term.value);
  write_position(from.reached->last, *out.mutable_last());
  write_since(from.reached->settled, *out.mutable_settled());
  write_since(from.reached->newest, *out.mutable_newest());
  out.set_is_copy(from.reached->is_copy);
}

ReadMessage read_how_far(const proto::HowFar& from) {
  node::HowFar word{.life = from.life(), .reached = std::nullopt};
  if (!from.has_reached()) return word;
  const proto::Reached& reached = from.reached();
  if (!reached.has_last()) return wrong("HowFar.reached.last is missing");
  auto settled = read_since(reached.settled());
  if (!settled) return std::unexpected(settled.error());
  auto newest = read_since(reached.newest());
  if (!newest) return std::unexpected(newest.error());
  word.reached = {.term = {reached.term()},
                  .last = read_position(reached.last()),
                  .settled = *std::move(settled),
                  .newest = *std::move(newest),
                  .is_copy = reached.is_copy()};
  return word;
}

ReadMessage read_vote_reply(const proto::VoteReply& from) {
  const auto round = read_round(from.round());
  if (!round) return std::unexpected(round.error());
  return raft::VoteReply{.term = {from.term()}, .round = *round, .granted = from.granted()};
}

}  // namespace

void write_message(const node::PeerMessage& from, EntryCache& cache, proto::PeerMessage& to) {
  std::visit(
      Overloaded{
          [&](const raft::Message& message) { write_raft(message, cache, to); },
          [&](const node::ForwardedRequest& request) {
            proto::ForwardedRequest& out = *to.mutable_forwarded_request();
            out.set_id(request.id);
            out.set_life(request.life);
            out.set_term(request.term.value);
            out.set_connection(request.connection);
            write_ask(request.content, *out.mutable_content());
          },
          [&](const node::ForwardedOutcome& outcome) {
            proto::ForwardedOutcome& out = *to.mutable_forwarded_outcome();
            out.set_id(outcome.id);
            out.set_life(outcome.life);
            out.set_as_of(outcome.as_of.value);
            out.set_read_number(outcome.read_number);
            write_outcome(outcome.outcome, *out.mutable_outcome());
          },
          [&](const node::StateDigest& state) {
            proto::StateDigest& out = *to.mutable_state_digest();
            out.set_index(state.index.value);
            out.set_high(state.digest.high);
            out.set_low(state.digest.low);
          },
          [&](node::ClockReading reading) { to.mutable_clock_reading()->set_wall_ns(reading.wall.ns); },
          [&](const node::HowFar& word) { write_how_far(word, *to.mutable_how_far()); },
          [&](const node::Rest& rest) {
            proto::Rest& out = *to.mutable_rest();
            out.set_term(rest.term.value);
            out.set_last(rest.last.value);
            out.set_life(rest.life);
          },
          [&](const node::Pulse& pulse) {
            to.mutable_pulse()->set_life(pulse.life);
            to.mutable_pulse()->set_can_lead(pulse.can_lead);
            to.mutable_pulse()->set_misses_receiver(pulse.misses_receiver);
            to.mutable_pulse()->set_reach(pulse.reach);
            to.mutable_pulse()->set_is_busy(pulse.is_busy);
            to.mutable_pulse()->set_is_tight(pulse.is_tight);
            to.mutable_pulse()->set_zone(pulse.zone);
          },
          [&](node::HoldOn word) { to.mutable_hold_on()->set_term(word.term.value); },
          [&](const node::ReadRound& round) { write_read_round(round, *to.mutable_read_round()); },
          [](node::About) {},
      },
      from);
}

std::expected<node::PeerMessage, WireError> read_message(proto::PeerMessage& from, Entries& entries,
                                                         std::uint64_t& request_bytes) {
  switch (from.message_case()) {
    case proto::PeerMessage::kVoteRequest: return read_vote_request(from.vote_request());
    case proto::PeerMessage::kVoteReply: return read_vote_reply(from.vote_reply());
    case proto::PeerMessage::kAppendRequest:
      return read_append(*from.mutable_append_request(), entries, request_bytes);
    case proto::PeerMessage::kAppendReply:
      return raft::AppendReply{.term = {from.append_reply().term()},
                               .match = {from.append_reply().match()},
                               .read = {from.append_reply().read()}};
    case proto::PeerMessage::kAppendRefusal: return read_refusal(from.append_refusal());
    case proto::PeerMessage::kCampaignNow: return raft::CampaignNow{.term = {from.campaign_now().term()}};
    case proto::PeerMessage::kSnapshotRequest: return read_snapshot(*from.mutable_snapshot_request());
    case proto::PeerMessage::kSnapshotReply: return read_snapshot_reply(from.snapshot_reply());
    case proto::PeerMessage::kStandBy: return read_stand_by(from.stand_by());
    case proto::PeerMessage::kStandingBy:
      return raft::StandingBy{.term = {from.standing_by().term()},
                              .base = {from.standing_by().base()},
                              .read = {from.standing_by().read()}};
    case proto::PeerMessage::kForwardedRequest:
      return read_forwarded_request(*from.mutable_forwarded_request());
    case proto::PeerMessage::kForwardedOutcome:
      return read_forwarded_outcome(*from.mutable_forwarded_outcome());
    case proto::PeerMessage::kStateDigest:
      return node::StateDigest{.index = {from.state_digest().index()},
                               .digest = {from.state_digest().high(), from.state_digest().low()}};
    case proto::PeerMessage::kClockReading:
      return node::ClockReading{.wall = {from.clock_reading().wall_ns()}};
    case proto::PeerMessage::kHowFar: return read_how_far(from.how_far());
    case proto::PeerMessage::kRest:
      return node::Rest{
          .term = {from.rest().term()}, .last = {from.rest().last()}, .life = from.rest().life()};
    case proto::PeerMessage::kHoldOn: return node::HoldOn{.term = {from.hold_on().term()}};
    case proto::PeerMessage::kReadRound: return read_read_round(from.read_round());
    case proto::PeerMessage::kPulse:
      if (!node::is_valid_zone(from.pulse().zone())) return wrong("Pulse.zone: invalid name");
      return node::Pulse{.life = from.pulse().life(),
                         .can_lead = from.pulse().can_lead(),
                         .misses_receiver = from.pulse().misses_receiver(),
                         .reach = from.pulse().reach(),
                         .is_busy = from.pulse().is_busy(),
                         .is_tight = from.pulse().is_tight(),
                         .zone = from.pulse().zone()};
    // Batches are no single messages (forwarded.h).
    case proto::PeerMessage::kForwardedRequests:
    case proto::PeerMessage::kForwardedNumbers:
    case proto::PeerMessage::MESSAGE_NOT_SET: break;
  }
  return wrong("PeerMessage.message is missing or from a newer version");
}

}  // namespace pawl::wire
