#pragma once
// The result of a client call.

#include <cstdint>
#include <expected>
#include <string>

#include "core/base/error.h"

namespace pawl {

struct ClientError {
  ErrorCode code = ErrorCode::InvalidArgument;
  std::string message{};
  /// Covers all attempts of the call. Use this rather than the code to decide whether a write took effect.
  Certainty certainty = Certainty::DidNotHappen;
  /// Repeat a write with this key to learn its result. Empty for a read.
  std::string idempotency_key{};
  /// The call's stop token ended it. The code is then TimedOut.
  bool cancelled = false;
  /// AlreadyDone: the revision of the write. Compacted: the earliest usable revision.
  std::uint64_t revision = 0;
  /// AlreadyDone: the transaction took its else branch.
  bool took_else = false;
};

template <class T>
using ClientResult = std::expected<T, ClientError>;

}  // namespace pawl
