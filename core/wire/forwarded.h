#pragma once
// What a follower brings to its leader in one step, and the numbers that come back, as one message each. The
// node knows single requests only, each with its id: so what is certain of one is as certain in a batch.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <vector>

#include "core/node/effects.h"
#include "core/wire/peer.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

/// Writes as many of the first `messages` as make one batch, and says how many. 0: fewer than two do, and
/// `to` is untouched.
std::size_t write_batch(std::span<const node::PeerMessage> messages, proto::PeerMessage& to);

/// What the requests among them count for (machine::size_bytes). In a batch many may share one long name, so
/// a frame is bounded by this, too.
std::uint64_t forwarded_bytes(std::span<const node::PeerMessage> messages);

/// Appends the messages that the batch stands for. Errors: its parts do not fit together, or it is too long.
std::expected<void, WireError> read_batch(proto::ForwardedRequests& from, std::vector<node::PeerMessage>& to);
std::expected<void, WireError> read_batch(const proto::ForwardedNumbers& from,
                                          std::vector<node::PeerMessage>& to);

/// How many messages its batches stand for, to make room by; at most some thousands, whatever it claims.
std::size_t count_batched(const proto::Envelope& envelope);

}  // namespace pawl::wire
