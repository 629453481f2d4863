#include "real/edges/rest/request_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cctype>

#include "real/edges/rest/json.h"

namespace pawl::real::rest {
namespace {

/// Holds three percent-encoded keys. Beast cannot store a header of 64 KiB, so it never gets more than this
/// at once.
constexpr std::size_t kHeadBytesMax = 60U << 10U;

std::unexpected<HttpResponse> head_too_large() { return refuse(431, "the URL and headers exceed 60 KiB"); }

void set_target(std::string_view target, HttpRequest& request) {
  // The target may be a whole URL (RFC 9112, section 3.2.2).
  if (target.starts_with("http://") || target.starts_with("https://")) {
    target.remove_prefix(target.find("//") + 2);
    const std::string_view host = target.substr(0, target.find_first_of("/?"));
    request.headers["host"] = host;
    target.remove_prefix(host.size());
  }
  request.path = take_until(target, '?');
  request.query = target;
}

}  // namespace

struct RequestReader::Parser : boost::beast::http::request_parser<boost::beast::http::string_body> {};

RequestReader::RequestReader() : parser_(std::make_unique<Parser>()) {
  parser_->header_limit(kHeadBytesMax);
  // The limit depends on the route, so read_body() applies it.
  parser_->body_limit(UINT64_MAX);
}

RequestReader::~RequestReader() = default;

bool RequestReader::is_done() const { return parser_->is_done(); }

std::uint64_t RequestReader::body_bytes() const { return parser_->get().body().size(); }

OrRefusal<std::size_t> RequestReader::parse(std::string& input) {
  using Problem = boost::beast::http::error;
  if (input.empty()) return 0;
  boost::beast::error_code error;
  const std::size_t used =
      parser_->put(boost::asio::const_buffer(input.data(), std::min(input.size(), kHeadBytesMax)), error);
  input.erase(0, used);
  if (error == Problem::header_limit) return head_too_large();
  if (error && error != Problem::need_more) return refuse(400, "malformed HTTP request: " + error.message());
  if (used == 0 && input.size() >= kHeadBytesMax) return head_too_large();
  return used;
}

OrRefusal<bool> RequestReader::read_head(std::string& input, HttpRequest& request) {
  if (!parser_->got_some()) input.erase(0, input.find_first_not_of("\r\n"));
  const auto used = parse(input);
  if (!used) return std::unexpected(used.error());
  head_bytes_ += *used;
  if (head_bytes_ + (parser_->is_header_done() ? 0 : input.size()) > kHeadBytesMax) return head_too_large();
  if (!parser_->is_header_done()) return false;

  const auto& head = parser_->get();
  request.method = std::string(head.method_string());
  request.is_http_1_1 = head.version() == 11;
  for (const auto& field : head) {
    std::string name(field.name_string());
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    const auto [header, is_new] = request.headers.try_emplace(std::move(name));
    header->second.append(is_new ? "" : ", ").append(field.value());
  }
  set_target(head.target(), request);
  if (request.is_http_1_1 && !request.header("host")) return refuse(400, "the Host header is missing");
  if (!boost::beast::iequals(request.header("transfer-encoding").value_or("chunked"), "chunked"))
    return refuse(400, "the only supported Transfer-Encoding is chunked");
  if (request.header("content-encoding").value_or("identity") != "identity")
    return refuse(415, "Content-Encoding is not supported");
  if (request.header("content-range")) return refuse(400, "Content-Range is not supported");
  request.keep_alive = head.keep_alive();
  parser_->eager(true);
  return true;
}

OrRefusal<bool> RequestReader::read_body(std::string& input, std::uint64_t limit, HttpRequest& request) {
  while (parser_->content_length().value_or(body_bytes()) <= limit) {
    if (is_done()) {
      request.body = std::move(parser_->get().body());
      return true;
    }
    const auto used = parse(input);
    if (!used) return std::unexpected(used.error());
    if (*used == 0) return false;
  }
  return refuse(413, fmt::format("the body exceeds the maximum of {} bytes", limit));
}

}  // namespace pawl::real::rest
