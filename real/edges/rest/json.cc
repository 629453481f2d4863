#include "real/edges/rest/json.h"

#include <google/protobuf/util/json_util.h>

#include <utility>

#include "core/base/check.h"

namespace pawl::real::rest {
namespace {

/// Without the fields that have their default value.
std::string error_json(const v1::Error& error) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  const bool is_printed = google::protobuf::util::MessageToJsonString(error, &text, options).ok();
  PAWL_CHECK(is_printed);
  return text;
}

unsigned http_status(ErrorCode code) {
  switch (code) {
    case ErrorCode::InvalidArgument:
    case ErrorCode::KeyFromFuture:
    case ErrorCode::FutureRevision: return 400;
    case ErrorCode::Unauthenticated: return 401;
    case ErrorCode::PermissionDenied: return 403;
    case ErrorCode::NotFound: return 404;
    case ErrorCode::AlreadyExists:
    case ErrorCode::AlreadyDone:
    case ErrorCode::Exhausted:
    case ErrorCode::Conflict:
    case ErrorCode::LockHeld:
    case ErrorCode::Fenced:
    case ErrorCode::WrongType: return 409;
    case ErrorCode::Compacted: return 410;
    case ErrorCode::KeyReused:
    case ErrorCode::KeyExpired:
    case ErrorCode::ScriptFailed: return 422;
    case ErrorCode::KeysFull:
    case ErrorCode::Overloaded: return 429;
    case ErrorCode::LeadershipLost: return 500;
    case ErrorCode::Unsupported: return 501;
    // Proxies retry after 503, so it is only for requests that had no effect.
    case ErrorCode::NotLeader:
    case ErrorCode::ShuttingDown: return 503;
    case ErrorCode::TimedOut: return 504;
    case ErrorCode::QuotaExceeded: return 507;
  }
  std::unreachable();
}

}  // namespace

HttpResponse error_response(const wire::ApiError& error, const std::string& response) {
  v1::Error message;
  wire::write_error(error.error, error.leader, message);
  HttpResponse result{.status = http_status(error.error.code), .body = error_json(message)};
  if (!response.empty()) result.body.insert(result.body.size() - 1, ",\"response\":" + response);
  result.body += '\n';
  // A Basic challenge would make browsers store the password and send it unasked.
  if (result.status == 401) result.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"pawl\"");
  if (result.status == 429 || result.status == 503) result.headers.emplace_back("Retry-After", "1");
  return result;
}

std::unexpected<HttpResponse> refuse(unsigned status, std::string detail, ErrorCode code) {
  constexpr std::size_t kDetailBytesMax = 1024;
  if (detail.size() > kDetailBytesMax) detail.replace(kDetailBytesMax, std::string::npos, "...");
  HttpResponse response = error_response({{code, std::move(detail)}, {}});
  response.status = status;
  return std::unexpected(std::move(response));
}

}  // namespace pawl::real::rest
