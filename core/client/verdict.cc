#include "core/client/verdict.h"

namespace pawl::client {
namespace {

const machine::Request* request_in(const Content& content) { return std::get_if<machine::Request>(&content); }

std::string attempts_text(std::uint32_t count) {
  return std::to_string(count) + (count == 1 ? " attempt" : " attempts");
}

std::string quoted(const Error& error) { return std::string(name(error.code)) + ": " + error.detail; }

}  // namespace

bool is_request(const Content& content) { return request_in(content) != nullptr; }

bool is_repeatable(const Content& content) {
  const machine::Request* request = request_in(content);
  if (request == nullptr || request->key.has_value()) return true;
  // Twice is as good as once. But one that also names the holder could come late, and take back a newer name.
  const auto* renew = std::get_if<machine::LockRenew>(&request->operation);
  return renew != nullptr && !renew->owner;
}

Verdict judge(const Content& content, ErrorCode code) {
  switch (code) {
    case ErrorCode::Compacted:
    case ErrorCode::FutureRevision:
    case ErrorCode::WrongType:
    case ErrorCode::NotFound:
    case ErrorCode::AlreadyExists:
    case ErrorCode::Exhausted:
    case ErrorCode::Conflict:
    case ErrorCode::LockHeld:
    case ErrorCode::AlreadyDone:
    case ErrorCode::Fenced: return Verdict::Final;
    case ErrorCode::QuotaExceeded:
    case ErrorCode::Unsupported:
    case ErrorCode::Unauthenticated:
    case ErrorCode::PermissionDenied:
    case ErrorCode::ScriptFailed:
    case ErrorCode::InvalidArgument:
    case ErrorCode::KeyReused:
    case ErrorCode::KeyExpired:
    case ErrorCode::KeyFromFuture:
    case ErrorCode::KeysFull: return is_request(content) ? Verdict::Refused : Verdict::Final;
    case ErrorCode::NotLeader:
    case ErrorCode::ShuttingDown: return Verdict::GoOn;
    case ErrorCode::Overloaded: return Verdict::Wait;
    case ErrorCode::LeadershipLost:
    case ErrorCode::TimedOut: break;
  }
  return Verdict::Ambiguous;
}

Error ambiguous_end(const std::optional<Error>& ambiguous, const Error& last) {
  return {ambiguous ? ambiguous->code : ErrorCode::TimedOut,
          "an earlier attempt may have taken effect; the last response was " + quoted(last)};
}

Error timed_out_end(const Content& content, std::uint32_t attempt_count, const std::optional<Error>& last) {
  std::string detail = "no response before the deadline, " + attempts_text(attempt_count);
  if (const machine::Request* request = request_in(content)) {
    detail +=
        request->key.has_value()
            ? "; the request may have taken effect: retry with the same idempotency key to get the result"
            : "; the request may have taken effect: check before retrying, or use an idempotency key";
  }
  if (last) detail += "; the last error was " + quoted(*last);
  return {ErrorCode::TimedOut, std::move(detail)};
}

Error refused_end(const Error& last, std::uint32_t attempt_count) {
  return {last.code, last.detail + " (" + attempts_text(attempt_count) + " before the deadline)"};
}

}  // namespace pawl::client
