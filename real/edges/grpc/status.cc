#include "real/edges/grpc/status.h"

#include <utility>

namespace pawl::real::api {

grpc::StatusCode grpc_code(ErrorCode code) {
  switch (code) {
    case ErrorCode::InvalidArgument:
    case ErrorCode::KeyReused:
    case ErrorCode::KeyFromFuture: return grpc::StatusCode::INVALID_ARGUMENT;
    case ErrorCode::NotFound: return grpc::StatusCode::NOT_FOUND;
    case ErrorCode::AlreadyDone:
    case ErrorCode::AlreadyExists: return grpc::StatusCode::ALREADY_EXISTS;
    case ErrorCode::Compacted:
    case ErrorCode::FutureRevision:
    case ErrorCode::Exhausted: return grpc::StatusCode::OUT_OF_RANGE;
    case ErrorCode::KeyExpired:
    case ErrorCode::LockHeld:
    case ErrorCode::WrongType:
    case ErrorCode::Unsupported:
    case ErrorCode::ScriptFailed:
    case ErrorCode::Fenced: return grpc::StatusCode::FAILED_PRECONDITION;
    case ErrorCode::Conflict: return grpc::StatusCode::ABORTED;
    case ErrorCode::KeysFull:
    case ErrorCode::QuotaExceeded:
    case ErrorCode::Overloaded: return grpc::StatusCode::RESOURCE_EXHAUSTED;
    case ErrorCode::NotLeader:
    case ErrorCode::ShuttingDown: return grpc::StatusCode::UNAVAILABLE;
    case ErrorCode::LeadershipLost: return grpc::StatusCode::UNKNOWN;
    case ErrorCode::Unauthenticated: return grpc::StatusCode::UNAUTHENTICATED;
    case ErrorCode::PermissionDenied: return grpc::StatusCode::PERMISSION_DENIED;
    case ErrorCode::TimedOut: return grpc::StatusCode::DEADLINE_EXCEEDED;
  }
  std::unreachable();
}

grpc::Status status_of(const Error& error, const wire::LeaderHint& leader) {
  // The trailers hold the text three times, and clients drop trailers above 8 KiB.
  constexpr std::size_t kTextBytesMax = 1024;
  Error bounded = error;
  if (bounded.detail.size() > kTextBytesMax) bounded.detail = bounded.detail.substr(0, kTextBytesMax) + "...";
  v1::Error detail;
  wire::write_error(bounded, leader, detail);
  const grpc::StatusCode code = grpc_code(error.code);
  // Standard readers reject details whose code or message differs from the status itself.
  const std::string message = std::string(name(error.code)) + ": " + detail.detail();
  return {code, message, wire::encode_status_details(code, message, detail)};
}

}  // namespace pawl::real::api
