#pragma once
// The records of one append in a single string, so that the log and the key table never handle them one by
// one. It holds the key and then the values, each after its length in four little-endian bytes.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/machine/store/messages.h"

namespace pawl::store {

/// Removes the next key or value from the front. None at the end, or if the batch is malformed.
std::optional<std::string_view> take_item(std::string_view& batch);
/// 0 if the batch is malformed.
std::uint64_t record_count(std::string_view batch);
std::string_view record_key(std::string_view batch);

/// Replaces `key` and `values` by `batch`, unless that is set.
void pack(AppendStreamRequest& append);
/// The page for a client, with `records` in place of `batches`. The state machine cannot do this, because a
/// batch may be on disk.
ReadStreamReply unpacked(const ReadStreamReply& stored);

}  // namespace pawl::store
