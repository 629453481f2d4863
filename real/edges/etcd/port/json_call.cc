#include "real/edges/etcd/port/json_call.h"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>

#include "real/edges/rest/json_scanner.h"
#include "real/edges/rest/origin.h"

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

void respond_whole(Exchange& exchange, unsigned http_status, std::string body) {
  exchange.status = http_status;
  exchange.write(std::move(body));
  exchange.finish();
}

class JsonCall final : public ExchangeCall {
 public:
  using ExchangeCall::ExchangeCall;

  void send(const Message& response) override {
    google::protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string text;
    if (response.ByteSizeLong() > INT32_MAX / 2 ||
        !google::protobuf::util::MessageToJsonString(response, &text, options).ok())
      return finish(kResponseTooLarge);
    has_sent_ = true;
    exchange_->write(is_stream_ ? "{\"result\":" + text + "}\n" : std::move(text));
  }

  void finish(const Status& status) override {
    if (status.ok() || !is_open()) return exchange_->finish();
    const auto [number, reason] = http_status_of(status.code);
    if (!is_stream_) return refuse_json(*exchange_, number, status);
    respond_whole(
        *exchange_, has_sent_ ? 200 : number,
        fmt::format(R"({{"error":{{"grpc_code":{},"http_code":{},"message":{},"http_status":"{}"}}}})",
                    static_cast<int>(status.code), number, quoted_message(status), reason) +
            '\n');
  }

 private:
  std::expected<bool, Status> parse(Message& request) override {
    const auto invalid = [](std::string why) {
      return std::unexpected(Status{Code::InvalidArgument, std::move(why)});
    };
    ByteQueue& input = exchange_->input;
    input.consume(std::min(input.view().find_first_not_of(" \t\r\n"), input.view().size()));
    request.Clear();
    // An empty body is an empty request.
    if (input.view().empty()) return !is_stream_ && exchange_->has_input_ended();
    if (!input.view().starts_with('{')) return invalid("the request is not a JSON object");
    const std::size_t size = scanner_.scan(input.view());
    if (scanner_.is_too_deep()) return invalid(rest::kNestedTooDeeply);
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

  rest::JsonScanner scanner_;
  bool has_sent_ = false;
};

void serve_monitoring_page(PortState& port, const std::shared_ptr<Exchange>& exchange) {
  port.fetch_page(exchange->request.path, [exchange](http::Page page) {
    exchange->content_type = page.type;
    respond_whole(*exchange, static_cast<unsigned>(page.status), std::move(page.body));
  });
}

void serve_health(PortState& port, const std::shared_ptr<Exchange>& exchange) {
  const auto report = [exchange](const Status& status) {
    respond_whole(*exchange, status.ok() ? 200 : 503,
                  fmt::format(R"({{"health":"{}","reason":{}}})", status.ok(), quoted_message(status)));
  };
  // Liveness probes ask this way, so that a lost quorum does not restart the remaining nodes.
  if (exchange->request.query.contains("serializable=true")) return report(kOk);
  port.service->check_health(report);
}

}  // namespace

void refuse_json(Exchange& exchange, unsigned http_status, const Status& status) {
  respond_whole(exchange, http_status,
                fmt::format(R"({{"error":{0},"code":{1},"message":{0}}})", quoted_message(status),
                            static_cast<int>(status.code)));
}

void serve_json(PortState& port, const std::shared_ptr<Exchange>& exchange) {
  const rest::HttpRequest& request = exchange->request;
  if (!rest::check_origin(request, port.settings.http.address))
    return refuse_json(*exchange, 403,
                       {Code::PermissionDenied,
                        "pawl: the request comes from a web page of another origin, or its Host header is "
                        "not an IP address, localhost or the host of --etcd"});
  const std::string_view path = request.path;
  const bool is_monitoring = path == "/metrics" || path == "/livez" || path == "/readyz";
  const bool is_page = is_monitoring || path == "/version" || path == "/health";
  if (!is_page && !path.starts_with("/v3/") && !path.starts_with("/v3beta/"))
    return refuse_json(*exchange, 404, kNoRoute);
  if (is_page ? request.method != "GET" && request.method != "HEAD" : request.method != "POST")
    return refuse_json(*exchange, 405, {Code::Unimplemented, "Method Not Allowed"});
  if (is_monitoring) return serve_monitoring_page(port, exchange);
  if (path == "/health") return serve_health(port, exchange);
  if (is_page)
    return respond_whole(
        *exchange, 200,
        fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}"}})", kServerVersion, kClusterVersion));
  const std::string_view route = path.substr(path.find('/', 1) + 1);
  const Method* method = find_json_method(route);
  if (method == nullptr && is_administrative(route)) return refuse_json(*exchange, 501, unimplemented(route));
  if (method == nullptr) return refuse_json(*exchange, 404, kNoRoute);
  port.service->serve(*method, std::make_unique<JsonCall>(port, exchange, method->is_stream()));
}

}  // namespace pawl::real::etcd
