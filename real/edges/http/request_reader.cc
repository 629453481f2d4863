#include "real/edges/http/request_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cctype>

namespace pawl::real::http {
namespace {

std::unexpected<Refusal> bad_request(std::string reason) {
  return std::unexpected(Refusal{400, std::move(reason)});
}

void set_target(std::string_view target, HttpRequest& request) {
  // The target may be a whole URL (RFC 9112, section 3.2.2).
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!boost::beast::iequals(target.substr(0, scheme.size()), scheme)) continue;
    target.remove_prefix(scheme.size());
    const std::string_view host = target.substr(0, target.find_first_of("/?"));
    request.headers["host"] = host;
    target.remove_prefix(host.size());
  }
  request.path = take_until(target, '?');
  request.query = target;
}

}  // namespace

Refusal body_too_large(std::uint64_t limit) {
  return {413, fmt::format("the body exceeds the maximum of {} bytes", limit)};
}

Refusal head_too_large(std::size_t limit) {
  return {431, fmt::format("the URL and headers exceed {} KiB", limit >> 10U)};
}

struct RequestReader::Parser : boost::beast::http::request_parser<boost::beast::http::string_body> {};

RequestReader::RequestReader(std::size_t head_bytes_max)
    : parser_(std::make_unique<Parser>()), head_bytes_max_(head_bytes_max) {
  // Beast has these two limits. It has none for chunk extensions and trailers, which parse() bounds.
  parser_->header_limit(static_cast<std::uint32_t>(head_bytes_max));
  // The limit depends on the route, so read_body() applies it.
  parser_->body_limit(UINT64_MAX);
}

RequestReader::~RequestReader() = default;

bool RequestReader::is_done() const { return parser_->is_done(); }

std::string& RequestReader::body() { return parser_->get().body(); }

std::expected<std::size_t, Refusal> RequestReader::parse(std::string& input) {
  using Problem = boost::beast::http::error;
  if (input.empty()) return 0;
  boost::beast::error_code error;
  const std::size_t used =
      parser_->put(boost::asio::const_buffer(input.data(), std::min(input.size(), head_bytes_max_)), error);
  input.erase(0, used);
  if (error == Problem::header_limit) return std::unexpected(head_too_large(head_bytes_max_));
  if (error && error != Problem::need_more) return bad_request("malformed HTTP request: " + error.message());
  if (used == 0 && input.size() >= head_bytes_max_) return std::unexpected(head_too_large(head_bytes_max_));
  return used;
}

std::expected<bool, Refusal> RequestReader::read_head(std::string& input, HttpRequest& request) {
  if (!parser_->got_some()) input.erase(0, input.find_first_not_of("\r\n"));
  const auto used = parse(input);
  if (!used) return std::unexpected(used.error());
  head_bytes_ += *used;
  if (head_bytes_ + (parser_->is_header_done() ? 0 : input.size()) > head_bytes_max_)
    return std::unexpected(head_too_large(head_bytes_max_));
  if (!parser_->is_header_done()) return false;

  const auto& head = parser_->get();
  request.method = std::string(head.method_string());
  request.version = head.version() == 11 ? HttpRequest::Version::Http11 : HttpRequest::Version::Http10;
  for (const auto& field : head) {
    std::string name(field.name_string());
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    request.add_header(std::move(name), field.value());
  }
  set_target(head.target(), request);
  if (!boost::beast::iequals(request.header("transfer-encoding").value_or("chunked"), "chunked"))
    return bad_request("the only supported Transfer-Encoding is chunked");
  request.keep_alive = head.keep_alive();
  parser_->eager(true);
  return true;
}

std::expected<bool, Refusal> RequestReader::read_body(std::string& input, std::uint64_t limit) {
  while (parser_->content_length().value_or(body().size()) <= limit) {
    if (is_done()) return true;
    const auto used = parse(input);
    if (!used) return std::unexpected(used.error());
    if (*used == 0) return false;
  }
  return std::unexpected(body_too_large(limit));
}

}  // namespace pawl::real::http
