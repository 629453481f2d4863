#include "real/edges/etcd/port/json_call.h"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>

#include "real/edges/http/json_scanner.h"

namespace pawl::real::etcd {
namespace {

constexpr KnownStatus kNoRoute{Code::NotFound, "Not Found"};

bool is_administrative(std::string_view route) {
  return route.starts_with("auth/") || route.starts_with("cluster/") || route.starts_with("maintenance/");
}

std::pair<unsigned, std::string_view> http_status_of(Code code) {
  switch (code) {
    case Code::InvalidArgument:
    case Code::OutOfRange: return {400, "Bad Request"};
    case Code::Unauthenticated: return {401, "Unauthorized"};
    case Code::PermissionDenied: return {403, "Forbidden"};
    case Code::NotFound: return {404, "Not Found"};
    case Code::Canceled: return {408, "Request Timeout"};
    case Code::FailedPrecondition: return {412, "Precondition Failed"};
    case Code::ResourceExhausted: return {429, "Too Many Requests"};
    case Code::Unimplemented: return {501, "Not Implemented"};
    case Code::Unavailable: return {503, "Service Unavailable"};
    default: return {500, "Internal Server Error"};
  }
}

/// A JSON string. The message of a parse error can quote any bytes of the request.
std::string quoted_message(const Status& status) {
  constexpr std::size_t kShownBytesMax = 512;
  std::string text = "\"";
  for (const char letter : status.message.substr(0, kShownBytesMax)) {
    if (letter == '"' || letter == '\\') text += '\\';
    text += letter >= ' ' && letter <= '~' ? letter : ' ';
  }
  return text + '"';
}

http::HttpResponse json_error(unsigned http_status, const Status& status) {
  return {.status = http_status,
          .body = fmt::format(R"({{"error":{0},"code":{1},"message":{0}}})", quoted_message(status),
                              static_cast<int>(status.code))};
}

/// Empty if the message is too large.
std::string to_json(const Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  if (message.ByteSizeLong() > INT32_MAX / 2 ||
      !google::protobuf::util::MessageToJsonString(message, &text, options).ok())
    return {};
  return text;
}

class JsonCall final : public ExchangeCall {
 public:
  using ExchangeCall::ExchangeCall;

  void send(const Message& response) override {
    std::string text = to_json(response);
    if (text.empty()) return finish(kResponseTooLarge);
    if (!is_stream_) return exchange_->respond({.body = std::move(text)});
    send_result(text);
  }

  void send_events(const api::StreamReply& response) override {
    std::string text = to_json(response.message());
    // It has a header, and the events are its last field.
    if (!response.events().empty())
      text.insert(text.size() - 1, R"(,"events":[)" + response.events_text(0, to_json) + ']');
    send_result(text);
  }

  void finish(const Status& status) override {
    const auto [number, reason] = http_status_of(status.code);
    if (!status.ok() && !is_stream_) return exchange_->respond(json_error(number, status));
    exchange_->begin({.status = status.ok() ? 200 : number});
    if (!status.ok())
      exchange_->write(
          fmt::format(R"({{"error":{{"grpc_code":{},"http_code":{},"message":{},"http_status":"{}"}}}})",
                      static_cast<int>(status.code), number, quoted_message(status), reason) +
          '\n');
    exchange_->finish();
  }

 private:
  void send_result(const std::string& text) {
    exchange_->begin({});
    exchange_->write("{\"result\":" + text + "}\n");
  }

  std::expected<bool, Status> parse(Message& request) override {
    const auto invalid = [](std::string why) {
      return std::unexpected(Status{Code::InvalidArgument, std::move(why)});
    };
    http::InputBuffer& input = exchange_->input;
    input.consume(std::min(input.view().find_first_not_of(" \t\r\n"), input.view().size()));
    request.Clear();
    // An empty body is an empty request.
    if (input.view().empty()) return !is_stream_ && exchange_->has_input_ended();
    if (!input.view().starts_with('{')) return invalid("the request is not a JSON object");
    const std::size_t size = scanner_.scan(input.view());
    if (scanner_.is_too_deep()) return invalid(http::kNestedTooDeeply);
    if ((size > 0 ? size : input.view().size()) > request_bytes_max_)
      return std::unexpected(kRequestTooLarge);
    if (size == 0) return false;
    google::protobuf::util::JsonParseOptions options;
    options.ignore_unknown_fields = true;
    const auto parsed =
        google::protobuf::util::JsonStringToMessage({input.view().data(), size}, &request, options);
    if (!parsed.ok()) return invalid(std::string(parsed.message()));
    input.consume(size);
    return true;
  }

  http::JsonScanner scanner_;
};

void serve_health(Service& service, const std::shared_ptr<http::Exchange>& exchange) {
  const auto report = [exchange](const Status& status) {
    exchange->respond(
        {.status = status.ok() ? 200U : 503U,
         .body = fmt::format(R"({{"health":"{}","reason":{}}})", status.ok(), quoted_message(status))});
  };
  // Liveness probes ask this way, so that a lost quorum does not restart the remaining nodes.
  if (exchange->request.query.contains("serializable=true")) return report(kOk);
  service.check_health(report);
}

/// The path without its version.
std::string_view route_of(std::string_view path) { return path.substr(path.find('/', 1) + 1); }

void route_json(Service& service, const std::shared_ptr<http::Exchange>& exchange) {
  const http::HttpRequest& request = exchange->request;
  const std::string_view path = request.path;
  const bool is_page = path == "/version" || path == "/health";
  if (!is_page && !path.starts_with("/v3/") && !path.starts_with("/v3beta/"))
    return exchange->respond(json_error(404, kNoRoute));
  const bool is_probe = path == "/health" && request.method == "OPTIONS";
  if (is_page ? !request.is_read() && !is_probe : request.method != "POST")
    return exchange->refuse({405, {}});
  if (path == "/health") return serve_health(service, exchange);
  if (is_page)
    return exchange->respond({.body = fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}"}})",
                                                  kServerVersion, kClusterVersion)});
  const std::string_view route = route_of(path);
  const Method* method = find_json_method(route);
  if (method == nullptr && is_administrative(route))
    return exchange->respond(json_error(501, unimplemented(route)));
  if (method == nullptr) return exchange->respond(json_error(404, kNoRoute));
  service.serve(*method, std::make_unique<JsonCall>(exchange, method->is_stream()));
}

}  // namespace

http::HttpResponse json_refusal(const http::Refusal& refusal) {
  switch (refusal.status) {
    case 403: return json_error(403, {Code::PermissionDenied, "pawl: " + refusal.reason});
    case 405: return json_error(405, {Code::Unimplemented, "Method Not Allowed"});
    case 408: return json_error(408, {Code::Canceled, "pawl: " + refusal.reason});
    case 413:
    case 431: return json_error(refusal.status, kRequestTooLarge);
    case 429: return json_error(429, kTooManyRequests);
    case 503: return json_error(503, kStopped);
    default: return json_error(refusal.status, {Code::InvalidArgument, "pawl: " + refusal.reason});
  }
}

/// Only over HTTP/2 can a stream's requests follow its first response.
Task<bool> serve_json(Service& service, std::shared_ptr<http::Exchange> exchange) {
  const Method* method = find_json_method(route_of(exchange->request.path));
  bool has_request = exchange->request.version == http::HttpRequest::Version::Http2 && method != nullptr &&
                     method->is_stream();
  if (!has_request) has_request = co_await exchange->read_body(kJsonBytesMax);
  if (has_request) route_json(service, exchange);
  co_return has_request;
}

}  // namespace pawl::real::etcd
