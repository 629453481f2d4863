#pragma once
// HTTP requests and responses as plain values.

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pawl::real::rest {

struct HttpRequest {
  std::string method;
  /// Both are still percent-encoded.
  std::string path;
  std::string query;
  /// By lower-case name. The values of a repeated header are joined by commas.
  std::map<std::string, std::string, std::less<>> headers;
  std::string body;
  bool is_http_1_1 = true;
  bool keep_alive = false;

  std::optional<std::string_view> header(std::string_view name) const {
    const auto found = headers.find(name);
    if (found == headers.end()) return std::nullopt;
    return found->second;
  }
};

struct HttpResponse {
  unsigned status = 200;
  std::string_view content_type = "application/json";
  /// Values never contain a client's text.
  std::vector<std::pair<std::string_view, std::string>> headers{};
  std::string body{};
  std::string_view security_policy = "default-src 'none'; sandbox";
};

/// A value, or the response that refuses the request.
template <class Value>
using OrRefusal = std::expected<Value, HttpResponse>;

/// Removes and returns the text up to the first `separator`, or all of it.
inline std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(part.size() < text.size() ? part.size() + 1 : part.size());
  return part;
}

}  // namespace pawl::real::rest
