#include "real/edges/grpc/status.h"

#include <utility>

#include "core/wire/utf8.h"
#include "real/edges/http/grpc_framing.h"

namespace pawl::real::api {

http::GrpcCode grpc_code(ErrorCode code) {
  using Code = http::GrpcCode;
  switch (code) {
    case ErrorCode::InvalidArgument:
    case ErrorCode::KeyReused:
    case ErrorCode::KeyFromFuture: return Code::InvalidArgument;
    case ErrorCode::NotFound: return Code::NotFound;
    case ErrorCode::AlreadyDone:
    case ErrorCode::AlreadyExists: return Code::AlreadyExists;
    case ErrorCode::Compacted:
    case ErrorCode::FutureRevision:
    case ErrorCode::Exhausted: return Code::OutOfRange;
    case ErrorCode::KeyExpired:
    case ErrorCode::LockHeld:
    case ErrorCode::WrongType:
    case ErrorCode::Unsupported:
    case ErrorCode::ScriptFailed:
    case ErrorCode::Fenced: return Code::FailedPrecondition;
    case ErrorCode::Conflict: return Code::Aborted;
    case ErrorCode::KeysFull:
    case ErrorCode::QuotaExceeded:
    case ErrorCode::Overloaded: return Code::ResourceExhausted;
    case ErrorCode::NotLeader:
    case ErrorCode::ShuttingDown: return Code::Unavailable;
    case ErrorCode::LeadershipLost: return Code::Unknown;
    case ErrorCode::Unauthenticated: return Code::Unauthenticated;
    case ErrorCode::PermissionDenied: return Code::PermissionDenied;
    case ErrorCode::TimedOut: return Code::DeadlineExceeded;
  }
  std::unreachable();
}

http::GrpcStatus status_of(const Error& error, const wire::LeaderHint& leader) {
  constexpr std::size_t kTextBytesMax = 1024;
  constexpr std::size_t kMessageBytesMin = 64;
  Error bounded = error;
  bounded.detail =
      http::shortened(wire::to_utf8(http::shortened(error.detail, kTextBytesMax)), kTextBytesMax);
  v1::Error detail;
  wire::write_error(bounded, leader, detail);
  http::GrpcStatus status{grpc_code(error.code), std::string(name(error.code)) + ": " + detail.detail()};
  // The trailers hold the message twice, so it is shortened while the pawl.v1.Error keeps its text.
  while (true) {
    // Standard readers reject details whose code or message differs from the status itself.
    status.details = wire::encode_status_details(static_cast<int>(status.code), status.message, detail);
    if (status.message.size() < kMessageBytesMin || http::fits_in_trailers(status)) return status;
    status.message = http::shortened(status.message, status.message.size() * 7 / 8);
  }
}

}  // namespace pawl::real::api
