#pragma once
// What linearizable reads need from other nodes, for all groups in one message per step and peer.
//
//   follower                        leader                        other voters
//     | --- IndexRequest ------------> |                              |
//     |                                | --- TermCheck -------------> |   unless the two are a quorum
//     |                                | <-- TermCheck -------------- |
//     | <-- IndexResponse ------------ |
//     | applies up to the index, reads
//
// A leader's own reads and renewals need only the TermCheck. Nothing here depends on a clock.

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/raft/ticket.h"

namespace pawl::node {

/// Sent after the reads that it stands for have arrived, by a member that supports `term`.
struct IndexRequest {
  GroupId group;
  Term term;
  /// The sender's process, and a number that increases within it.
  std::uint64_t life = 0;
  std::uint64_t id = 0;
  /// A read may wait at the follower for a change, so commits must not wait for a heartbeat.
  bool awaits_changes = false;
  /// The leader may have to take over a watch or transaction, so it keeps the recent history too.
  bool reads_history = false;
  bool operator==(const IndexRequest&) const = default;
};

struct IndexResponse {
  GroupId group;
  /// These three are the request's.
  Term term;
  std::uint64_t life = 0;
  std::uint64_t id = 0;
  /// Committed, and covers everything that was when the reads arrived. 0: the sender does not lead that term.
  LogIndex index{};
  /// The leader's, for times to live.
  ClusterTime time{};
  bool operator==(const IndexResponse&) const = default;
};

/// A member sends it back if it supports the ticket's term.
struct TermCheck {
  GroupId group;
  raft::ReadTicket ticket;
  bool operator==(const TermCheck&) const = default;
};

struct ReadRound {
  std::vector<IndexRequest> index_requests{};
  std::vector<IndexResponse> index_responses{};
  std::vector<TermCheck> term_requests{};
  std::vector<TermCheck> term_responses{};
  bool operator==(const ReadRound&) const = default;
};

/// What a step sends, by peer.
using ReadMail = std::map<NodeId, ReadRound>;

}  // namespace pawl::node
