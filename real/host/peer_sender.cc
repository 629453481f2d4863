#include "real/host/peer_sender.h"

#include <algorithm>

namespace pawl::real {
namespace {

/// Of a leader's voters; none while they change, for then there are two quorums.
std::vector<Thrift::Standing> standings(const raft::Raft& raft) {
  std::vector<Thrift::Standing> voters;
  if (!raft.is_leader() || raft.members().is_joint()) return voters;
  const auto add = [&](NodeId member, LogIndex match) {
    if (raft.members().is_voter(member)) voters.push_back({member, match});
  };
  add(raft.options().self, raft.status().durable);
  for (const raft::Progress& follower : raft.followers()) add(follower.node(), follower.match());
  return voters;
}

}  // namespace

void PeerSender::send(std::vector<node::Envelope>& envelopes, Mail& mail, Instant now, Instant expiry) {
  for (node::Envelope& envelope : envelopes) large_replies_.take_from(envelope, expiry);
  encode(envelopes, mail, now);
}

void PeerSender::send_due(Mail& mail, Instant now) {
  for (auto& [to, frames] : thrift_.take_due(now)) mail.send(to, std::move(frames));
  if (has_responses())
    encode(large_replies_.take_due(now, [&mail](NodeId to) { return mail.unsent_bytes(to); }), mail, now);
}

void PeerSender::send_pulse(const node::Pulse& pulse, NodeId to, Mail& mail) {
  const std::vector<node::PeerMessage> messages{pulse};
  mail.send(to, wire::encode_envelopes(origin_, messages, cache_, log_.clock().tick()));
}

Instant PeerSender::wake_at(Instant now) const {
  return std::min(thrift_.wake_at(), has_responses() ? now + milliseconds(1) : kNever);
}

void PeerSender::encode(const std::vector<node::Envelope>& envelopes, Mail& mail, Instant now) {
  const std::int64_t sent_at = envelopes.empty() ? 0 : log_.clock().tick();
  if (node_.group_count() == 1) thrift_.rank(standings(node_.group(kFirstGroup).raft()));
  for (const node::Envelope& envelope : envelopes) {
    auto frames =
        thrift_.pass(envelope, wire::encode_envelopes(origin_, envelope.messages, cache_, sent_at), now);
    if (!frames.empty()) mail.send(envelope.to, std::move(frames));
  }
}

}  // namespace pawl::real
