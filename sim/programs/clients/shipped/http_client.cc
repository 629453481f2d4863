// A client of any HTTP service. Each operation has a template: `METHOD URL`, and optionally a body.
// Names: http
// Workloads: register cas-register delete-register set counter unique-ids queue

#include <strings.h>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <optional>
#include <span>

#include "sim/programs/clients/shipped/client_loop.h"

namespace pawl::sim::shipped {
namespace {

namespace http = boost::beast::http;

constexpr std::array kFunctions{"read", "write", "cas", "delete", "add", "generate", "enqueue", "dequeue"};
constexpr std::array kFunctionsWithResults{"read", "generate", "dequeue"};
/// Accepted for later, a timeout, and nginx's status for a request that its client gave up.
constexpr std::array kUndecidedStatuses{202U, 408U, 499U};
constexpr int kRedirectsMax = 5;
constexpr std::string_view kScheme = "http://";
constexpr std::string_view kDigits = "0123456789";

struct Url {
  /// The host, and perhaps a port.
  std::string authority;
  /// The path and the query.
  std::string target;
};

/// Nothing unless it is an absolute URL of HTTP.
std::optional<Url> parse_url(std::string_view text) {
  if (!text.starts_with(kScheme)) return std::nullopt;
  text = text.substr(0, text.find('#')).substr(kScheme.size());
  const std::string_view target = text.substr(std::min(text.find_first_of("/?"), text.size()));
  return Url{std::string(text.substr(0, text.size() - target.size())),
             std::string(target.starts_with('/') ? "" : "/").append(target)};
}

/// The URL that a Location header means.
std::optional<Url> resolve(const Url& base, const std::string& location) {
  if (location.empty() || location.find(':') < location.find_first_of("/?")) return parse_url(location);
  if (location.starts_with("//")) return parse_url("http:" + location);
  std::string start = location.starts_with('/') ? "" : base.target.substr(0, base.target.find('?'));
  if (!location.starts_with('?')) start.erase(start.rfind('/') + 1);
  return parse_url(std::string(kScheme) + base.authority + start + location);
}

struct Response {
  unsigned status = 0;
  std::string body;
  std::string location;
};

/// Whether a redirect asks for the same request again. After a write, 302 and 303 may point to its result.
bool is_sent_on(const std::string& method, unsigned status, bool is_other_host) {
  return status == 301 || status == 307 || status == 308 || (status == 302 && is_other_host) ||
         ((status == 302 || status == 303) && method == "GET");
}

/// A step is a member's name, an index, or `*` for each item of a list. With `?` at its end, it may be
/// missing.
Json part_of(const Json& value, std::span<const std::string> path) {
  if (path.empty()) return value;
  const bool may_be_missing = path.front().ends_with('?');
  const std::string step = path.front().substr(0, path.front().size() - (may_be_missing ? 1 : 0));
  if (step == "*" && value.is_array()) {
    Json parts = Json::array();
    for (const Json& item : value) parts.push_back(part_of(item, path.subspan(1)));
    return parts;
  }
  if (value.contains(step)) return part_of(value[step], path.subspan(1));
  if (value.is_array() && !step.empty() && step.find_first_not_of(kDigits) == std::string::npos)
    if (const auto index = static_cast<std::size_t>(number_in(step)); index < value.size())
      return part_of(value[index], path.subspan(1));
  if (may_be_missing) return nullptr;
  // A line without a type ends the run as the client's fault. A failed call would be blamed on the server.
  print_line({{"error", "the JSON path does not fit: no " + step + " in " + line_of(value).substr(0, 100)}});
  std::_Exit(1);
}

/// The parser rounds an integer of more than 64 bits, so that two IDs could seem equal. Its digits are in
/// `text`.
Json with_exact_digits(Json id, std::string_view text) {
  for (std::size_t at = 0;
       id.is_number_float() && (at = text.find_first_of(kDigits)) != std::string_view::npos;) {
    const std::string digits(text.substr(at, text.find_first_not_of(kDigits, at) - at));
    if (id == std::strtod(digits.c_str(), nullptr)) return digits;
    text.remove_prefix(at + digits.size());
  }
  return id;
}

std::string trimmed(const std::string& text) {
  constexpr const char* kSpaces = " \t\n\v\f\r";
  const std::size_t begin = std::min(text.find_first_not_of(kSpaces), text.size());
  return text.substr(begin, text.find_last_not_of(kSpaces) + 1 - begin);
}

/// Other braces, such as those of a JSON body, stay as they are.
std::string fill_in(std::string_view pattern, const Json& operation) {
  std::string text;
  while (!pattern.empty()) {
    const std::size_t end = pattern.starts_with('{') ? pattern.find('}') : std::string_view::npos;
    const auto field =
        end == std::string_view::npos ? operation.end() : operation.find(pattern.substr(1, end - 1));
    if (field == operation.end())
      text += pattern.front();
    else
      text += word_of(*field);
    pattern.remove_prefix(field == operation.end() ? 1 : end + 1);
  }
  return text;
}

Response read_response(TcpConnection& connection, bool has_no_body) {
  http::response_parser<http::string_body> parser;
  parser.header_limit(1U << 20U);
  parser.body_limit(UINT64_MAX);
  parser.skip(has_no_body);
  while (!parser.is_done()) {
    boost::beast::error_code error = http::error::need_more;
    if (const std::string_view input = connection.input(); !input.empty())
      connection.use(parser.put(boost::asio::const_buffer(input.data(), input.size()), error));
    if (error == http::error::need_more) {
      if (connection.receive()) continue;
      if (!parser.got_some()) throw std::runtime_error("the server has closed the connection");
      parser.put_eof(error);
    }
    if (error) throw std::runtime_error("no response of HTTP: " + error.message());
  }
  auto message = parser.release();
  // Such a response only announces the real one.
  if (message.result_int() < 200) return read_response(connection, has_no_body);
  return {message.result_int(), std::move(message.body()), std::string(message[http::field::location])};
}

class Http final : public Client {
 public:
  explicit Http(Options options) : options_(std::move(options)) {
    for (const std::string& header : options_["header"])
      if (!header.contains(':')) reject_command("--header needs NAME:VALUE, not " + header);
  }

  // Each request has its own connection.
  void connect(const std::string& /*server*/) override {}
  void disconnect() override {}

  Json call(const std::string& name, const Json& operation) override {
    const std::string function = word_of(operation.at("f"));
    if (!options_.contains(function)) reject_command("the workload needs a template for --" + function);
    const auto [status, text, location] = send(fill_in(value_of(options_, function), operation));
    if (function == "cas" && (status == 404 || status == 409 || status == 412)) return false;
    if ((function == "read" || function == "dequeue" || function == "delete") &&
        (status == 204 || status == 404))
      return nullptr;
    if (const bool is_undecided = std::ranges::count(kUndecidedStatuses, status) > 0;
        status >= 300 || is_undecided) {
      const std::string error = "status " + std::to_string(status) + ": " + text.substr(0, 100);
      if (status >= 400 && status < 500 && !is_undecided) throw Refused(error);
      throw std::runtime_error(error);
    }
    if (const std::string option = function + "-json"; options_.contains(option)) {
      Json part = part_of(Json::parse(text), split(value_of(options_, option), '.'));
      return function == "generate" ? with_exact_digits(std::move(part), text) : part;
    }
    if (name == "set read" || name == "counter read") return Json::parse(text);
    return function == "cas" ? Json(true) : Json(trimmed(text));
  }

 private:
  Response send(const std::string& request) const {
    const std::size_t method_end = std::min(request.find(' '), request.size());
    const std::size_t url_end = std::min(request.find(' ', method_end + 1), request.size());
    const std::string method = request.substr(0, method_end);
    const std::string body = request.substr(std::min(url_end + 1, request.size()));
    std::optional<Url> url = parse_url(trimmed(request.substr(method_end, url_end - method_end)));
    if (!url)
      reject_command("a template needs a method and a URL that begins with http://: " +
                     request.substr(0, 100));
    for (int redirects = 0;; ++redirects) {
      Response response = exchange(method, *url, body);
      const std::optional<Url> next = resolve(*url, response.location);
      if (redirects == kRedirectsMax || !next ||
          !is_sent_on(method, response.status, next->authority != url->authority))
        return response;
      url = next;
    }
  }

  static TcpConnection connect_to(const std::string& authority) {
    const std::size_t colon = authority.ends_with(']') ? std::string::npos : authority.rfind(':');
    std::string host = authority.substr(0, colon);
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    try {
      return {host, colon == std::string::npos ? "80" : authority.substr(colon + 1)};
    } catch (const std::runtime_error& error) {
      throw HadNoEffect(error.what());
    }
  }

  Response exchange(const std::string& method, const Url& url, const std::string& body) const {
    const std::vector<std::string>& own = options_.at("header");
    std::string request = method + ' ' + url.target + " HTTP/1.1\r\n";
    const auto add = [&](const std::string& header) {
      const std::size_t colon = header.find(':');
      request.append(header, 0, colon).append(": ").append(trimmed(header.substr(colon + 1))).append("\r\n");
    };
    for (const std::string& header : {"Host:" + url.authority, std::string("Accept-Encoding:identity"),
                                      "Content-Length:" + std::to_string(body.size())}) {
      const auto replaces = [&](const std::string& other) {
        return strncasecmp(other.c_str(), header.c_str(), header.find(':') + 1) == 0;
      };
      if (std::ranges::none_of(own, replaces)) add(header);
    }
    std::ranges::for_each(own, add);
    TcpConnection connection = connect_to(url.authority);
    connection.send(request.append("\r\n").append(body));
    return read_response(connection, method == "HEAD");
  }

  Options options_;
};

}  // namespace
}  // namespace pawl::sim::shipped

int main(int argc, char** argv) try {
  using namespace pawl::sim::shipped;
  std::vector<std::string> names(kFunctions.begin(), kFunctions.end());
  for (const std::string function : kFunctionsWithResults) names.push_back(function + "-json");
  names.emplace_back("header");
  Http client(read_options(argc, argv, names, {}));
  serve(client);
} catch (const std::exception& error) {
  pawl::sim::shipped::reject_command(error.what());
}
