#pragma once
// Messages between nodes as messages of peer.proto. Reading takes texts and entries out of the message it is
// given.

#include <cstdint>
#include <expected>
#include <vector>

#include "core/node/effects.h"
#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "core/wire/peer.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

/// `to` names its group already; so node::About is no message of its own.
void write_message(const node::PeerMessage& from, EntryCache& cache, proto::PeerMessage& to);

/// The message; the bytes of its entries are added to `entries`, and what their requests count for
/// (machine::size_bytes) to `request_bytes`, which is refused above kFrameBytesMax.
std::expected<node::PeerMessage, WireError> read_message(
    proto::PeerMessage& from, std::vector<ReceivedEnvelope::ReceivedEntry>& entries,
    std::uint64_t& request_bytes);

}  // namespace pawl::wire
