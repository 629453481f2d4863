#pragma once
// Equality of those core types that have none of their own.

#include <vector>

#include "core/base/overloaded.h"
#include "core/node/command.h"
#include "core/node/effects.h"

namespace pawl::wire::test {

inline bool same(const machine::Query& a, const machine::Query& b) {
  if (a.index() != b.index()) return false;
  if (const auto* get = std::get_if<machine::SequenceGet>(&a)) {
    return get->name == std::get<machine::SequenceGet>(b).name;
  }
  if (const auto* lock = std::get_if<machine::LockGet>(&a)) return *lock == std::get<machine::LockGet>(b);
  if (const auto* await = std::get_if<machine::LockAwait>(&a))
    return *await == std::get<machine::LockAwait>(b);
  if (const auto* locks = std::get_if<machine::LockList>(&a)) return *locks == std::get<machine::LockList>(b);
  const auto& x = std::get<machine::SequenceList>(a);
  const auto& y = std::get<machine::SequenceList>(b);
  return x.prefix == y.prefix && x.after == y.after && x.limit == y.limit;
}

inline bool same(const node::Ask& a, const node::Ask& b) {
  if (a.index() != b.index()) return false;
  if (const auto* request = std::get_if<machine::Request>(&a)) {
    return *request == std::get<machine::Request>(b);
  }
  return same(std::get<machine::Query>(a), std::get<machine::Query>(b));
}

inline bool same(const raft::Entry& a, const raft::Entry& b) {
  if (a.term != b.term || a.index != b.index || a.bytes != b.bytes) return false;
  if (!a.members != !b.members || (a.members && *a.members != *b.members)) return false;
  if (!a.command || !b.command) return !a.command && !b.command;
  return a.command->now == b.command->now && a.command->wall == b.command->wall &&
         a.command->logical == b.command->logical && a.command->retention == b.command->retention &&
         a.command->is_one_clock == b.command->is_one_clock && a.command->edition == b.command->edition &&
         a.command->requests == b.command->requests && a.command->origins == b.command->origins &&
         a.command->rules == b.command->rules && a.command->outage == b.command->outage;
}

inline bool same(const std::vector<raft::Entry>& a, const std::vector<raft::Entry>& b) {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    if (!same(a[i], b[i])) return false;
  }
  return true;
}

inline bool same(const raft::Message& a, const raft::Message& b) {
  if (a.index() != b.index()) return false;
  return std::visit(
      Overloaded{
          [&](const raft::VoteRequest& x) {
            const auto& y = std::get<raft::VoteRequest>(b);
            return x.term == y.term && x.round == y.round && x.urgency == y.urgency && x.last == y.last;
          },
          [&](const raft::VoteReply& x) {
            const auto& y = std::get<raft::VoteReply>(b);
            return x.term == y.term && x.round == y.round && x.granted == y.granted;
          },
          [&](const raft::AppendRequest& x) {
            const auto& y = std::get<raft::AppendRequest>(b);
            return x.term == y.term && x.previous == y.previous && same(x.entries, y.entries) &&
                   x.commit == y.commit && x.read == y.read && x.everywhere == y.everywhere;
          },
          [&](const raft::AppendReply& x) {
            const auto& y = std::get<raft::AppendReply>(b);
            return x.term == y.term && x.match == y.match && x.read == y.read;
          },
          [&](const raft::AppendRefusal& x) {
            const auto& y = std::get<raft::AppendRefusal>(b);
            return x.term == y.term && x.refused == y.refused && x.hint == y.hint && x.read == y.read;
          },
          [&](const raft::CampaignNow& x) { return x.term == std::get<raft::CampaignNow>(b).term; },
          [&](const raft::SnapshotRequest& x) {
            const auto& y = std::get<raft::SnapshotRequest>(b);
            return x.term == y.term && x.last == y.last && x.part == y.part && x.is_final == y.is_final &&
                   x.read == y.read && x.content->time == y.content->time &&
                   x.content->sum == y.content->sum && x.content->rows == y.content->rows &&
                   x.members == y.members;
          },
          [&](const raft::StandBy& x) {
            const auto& y = std::get<raft::StandBy>(b);
            return x.term == y.term && x.last == y.last && x.members == y.members && x.read == y.read &&
                   x.size == y.size;
          },
          [&](const raft::StandingBy& x) {
            const auto& y = std::get<raft::StandingBy>(b);
            return x.term == y.term && x.base == y.base && x.read == y.read;
          },
          [&](const raft::SnapshotReply& x) {
            const auto& y = std::get<raft::SnapshotReply>(b);
            return x.term == y.term && x.last == y.last && x.next == y.next && x.read == y.read;
          },
      },
      a);
}

inline bool same(const node::PeerMessage& a, const node::PeerMessage& b) {
  if (a.index() != b.index()) return false;
  return std::visit(
      Overloaded{
          [&](const raft::Message& x) { return same(x, std::get<raft::Message>(b)); },
          [&](const node::ForwardedRequest& x) {
            const auto& y = std::get<node::ForwardedRequest>(b);
            return x.id == y.id && x.life == y.life && x.term == y.term && same(x.content, y.content);
          },
          [&](const node::ForwardedOutcome& x) {
            const auto& y = std::get<node::ForwardedOutcome>(b);
            return x.id == y.id && x.life == y.life && x.outcome == y.outcome && x.as_of == y.as_of &&
                   x.read_number == y.read_number;
          },
          [&](const node::StateDigest& x) {
            const auto& y = std::get<node::StateDigest>(b);
            return x.index == y.index && x.digest == y.digest;
          },
          [&](const node::ClockReading& x) { return x.wall == std::get<node::ClockReading>(b).wall; },
          [&](node::HoldOn x) { return x.term == std::get<node::HoldOn>(b).term; },
          [&](const node::Rest& x) {
            const auto& y = std::get<node::Rest>(b);
            return x.term == y.term && x.last == y.last && x.life == y.life;
          },
          [&](node::Pulse x) {
            const auto& y = std::get<node::Pulse>(b);
            return x.life == y.life && x.can_lead == y.can_lead && x.misses_receiver == y.misses_receiver &&
                   x.reach == y.reach;
          },
          [&](const node::ReadRound& x) { return x == std::get<node::ReadRound>(b); },
          [&](node::About x) { return x.group == std::get<node::About>(b).group; },
          [&](const node::HowFar& x) {
            const auto& y = std::get<node::HowFar>(b);
            if (x.life != y.life || x.reached.has_value() != y.reached.has_value()) return false;
            return !x.reached ||
                   (x.reached->term == y.reached->term && x.reached->last == y.reached->last &&
                    x.reached->settled == y.reached->settled && x.reached->newest == y.reached->newest);
          },
      },
      a);
}

inline bool same(const std::vector<node::PeerMessage>& a, const std::vector<node::PeerMessage>& b) {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    if (!same(a[i], b[i])) return false;
  }
  return true;
}

}  // namespace pawl::wire::test
