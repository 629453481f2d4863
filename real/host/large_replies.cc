#include "real/host/large_replies.h"

#include <utility>
#include <variant>

#include "core/machine/store/messages.h"

namespace pawl::real {
namespace {

constexpr std::size_t kLargeReplyBytes = 4096;
constexpr std::size_t kImmediateReplyBytes = 1U << 20U;
constexpr std::size_t kUnsentReplyBytesMax = 4U << 20U;

std::size_t stored_bytes_in(const auto& answer) {
  const auto* result = std::get_if<machine::StoreResult>(&answer);
  return result == nullptr ? 0 : encoded_size(*result->result);
}

std::size_t reply_bytes(const node::PeerMessage& message) {
  const auto* reply = std::get_if<node::ForwardedOutcome>(&message);
  if (reply == nullptr || !reply->outcome) return 0;
  std::size_t bytes = stored_bytes_in(*reply->outcome);
  if (const auto* done = std::get_if<machine::Transacted>(&*reply->outcome))
    for (const machine::StepAnswer& answer : done->answers) bytes += stored_bytes_in(answer);
  return bytes;
}

}  // namespace

void LargeReplies::take_from(node::Envelope& envelope, Instant deadline) {
  std::size_t total = 0;
  GroupId group = kFirstGroup;
  auto kept = envelope.messages.begin();
  for (node::PeerMessage& message : envelope.messages) {
    if (const auto* about = std::get_if<node::About>(&message)) group = about->group;
    const std::size_t bytes = reply_bytes(message);
    total += bytes;
    if (bytes >= kLargeReplyBytes && (total > kImmediateReplyBytes || waiting_.contains(envelope.to))) {
      waiting_[envelope.to].push_back({group, std::move(message), bytes, deadline});
      continue;
    }
    if (&*kept != &message) *kept = std::move(message);
    ++kept;
  }
  envelope.messages.erase(kept, envelope.messages.end());
}

std::vector<node::Envelope> LargeReplies::take_due(Instant now,
                                                   const std::function<std::size_t(NodeId)>& unsent_bytes) {
  std::vector<node::Envelope> envelopes;
  for (auto& [peer, replies] : waiting_) {
    while (!replies.empty() && replies.front().deadline <= now) replies.pop_front();
    node::Envelope envelope{peer, {}};
    for (std::size_t bytes = unsent_bytes(peer); !replies.empty() && bytes < kUnsentReplyBytesMax;
         replies.pop_front()) {
      bytes += replies.front().bytes;
      envelope.messages.emplace_back(node::About{replies.front().group});
      envelope.messages.push_back(std::move(replies.front().message));
    }
    if (!envelope.messages.empty()) envelopes.push_back(std::move(envelope));
  }
  std::erase_if(waiting_, [](const auto& it) { return it.second.empty(); });
  return envelopes;
}

}  // namespace pawl::real
