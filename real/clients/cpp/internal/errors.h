#pragma once
// Errors that the library raises or converts.

#include <string>
#include <utility>

#include "real/clients/cpp/result.h"

namespace pawl::client {

using Failure = std::unexpected<ClientError>;

inline Failure failure(const Error& error) {
  return Failure(ClientError{.code = error.code,
                             .message = error.detail,
                             .certainty = certainty(error.code),
                             .revision = error.revision,
                             .took_else = error.took_else});
}

inline Failure invalid(std::string message) {
  return failure({ErrorCode::InvalidArgument, std::move(message)});
}

inline Failure expired() { return Failure(ClientError{ErrorCode::TimedOut, "the deadline has passed"}); }

inline Failure cancelled() {
  return Failure(
      ClientError{.code = ErrorCode::TimedOut, .message = "the call was cancelled", .cancelled = true});
}

}  // namespace pawl::client
