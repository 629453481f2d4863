#include "sim/programs/host/antithesis.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// Deeper values are left out, because printing them would recurse.
constexpr int kDetailDepthMax = 32;

/// The place after the string that starts at `at`; npos if it has no end.
std::size_t end_of_string(std::string_view text, std::size_t at) {
  for (++at; at < text.size(); at += text[at] == '\\' ? 2 : 1)
    if (text[at] == '"') return at + 1;
  return std::string_view::npos;
}

/// The place after the message that starts at `at`; npos if it has no end.
std::size_t end_of_message(std::string_view text, std::size_t at) {
  if (text[at] != '{') return text.find('\n', at);
  for (std::size_t depth = 0; (at = text.find_first_of("{}\"", at)) != std::string_view::npos;) {
    if (text[at] == '"') {
      at = end_of_string(text, at);
      continue;
    }
    depth = text[at++] == '{' ? depth + 1 : depth - 1;
    if (depth == 0) return at;
  }
  return std::string_view::npos;
}

/// As a JSON string that keeps the valid escapes of `text`.
std::string as_json_string(std::string_view text) {
  std::string json = "\"";
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    end = text[at] != '\\' ? text.find('\\', at) : at + (text.substr(at).starts_with("\\u") ? 6 : 2);
    const std::string piece(text.substr(at, end - at));
    std::string quoted = '"' + piece + '"';
    if (!nlohmann::json::accept(quoted))
      quoted = nlohmann::json(piece).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    json.append(quoted, 1, quoted.size() - 2);
  }
  return json + '"';
}

/// Quotes what is no valid JSON although SDKs write it: NaN and infinity in their several spellings, and
/// strings with control characters or invalid Unicode.
std::string as_strict_json(std::string_view text) {
  constexpr std::string_view kPunctuation = "{}[]:, \t\r\n";
  std::string json;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    end = kPunctuation.contains(text[at]) ? at + 1
          : text[at] == '"'               ? end_of_string(text, at)
                                          : text.find_first_of(kPunctuation, at);
    std::string_view token = text.substr(at, end - at);
    if (kPunctuation.contains(token.front()) || nlohmann::json::accept(token)) {
      json += token;
      continue;
    }
    if (token.size() >= 2 && token.front() == '"') token = token.substr(1, token.size() - 2);
    json += as_json_string(token);
  }
  return json;
}

AntithesisLine read_assertion(const nlohmann::json& assertion) {
  const std::string message = excerpt(assertion.at("message").get<std::string>(), 300);
  const std::string type = assertion.at("assert_type").get<std::string>();
  const bool is_hit = assertion.at("hit").get<bool>();
  const bool must_hit = assertion.value("must_hit", false);
  const bool holds = assertion.value("condition", false);
  AntithesisLine line;
  line.is_hit = is_hit;
  line.message = message;
  line.must_be_reached = must_hit;
  line.is_reached = is_hit && (type != "sometimes" || holds);
  const bool is_unreachable = type == "reachability" && !must_hit;
  line.is_invariant = is_unreachable || (type == "always" && is_hit);
  line.has_failed = is_hit && (is_unreachable || (type == "always" && !holds));
  if (!line.has_failed) return line;
  if (const auto details = assertion.find("details"); details != assertion.end() && !details->empty())
    line.details = excerpt(details->dump(), 300);
  return line;
}

}  // namespace

bool is_guidance(std::string_view bytes) {
  if (bytes.ends_with('\n')) bytes.remove_suffix(1);
  return bytes.starts_with(R"({"antithesis_guidance")") && end_of_message(bytes, 0) == bytes.size();
}

std::vector<std::string> take_messages(std::string& buffer) {
  // Some SDKs pass the terminator of a C string along.
  constexpr std::string_view kBetween(" \t\r\n\0", 5);
  std::vector<std::string> messages;
  std::size_t begin = 0;
  while ((begin = buffer.find_first_not_of(kBetween, begin)) != std::string::npos) {
    std::size_t end = end_of_message(buffer, begin);
    if (end == std::string::npos && buffer.size() - begin <= kLineSizeMax) break;
    end = std::min(end, buffer.size());
    messages.push_back(buffer.substr(begin, end - begin));
    begin = end;
  }
  buffer.erase(0, begin);
  return messages;
}

std::expected<AntithesisLine, std::string> parse_antithesis_line(std::string_view line) {
  using Parsed = nlohmann::json;
  try {
    const Parsed value =
        Parsed::parse(line.starts_with('{') ? as_strict_json(line) : std::string(line),
                      [](int depth, Parsed::parse_event_t, Parsed&) { return depth <= kDetailDepthMax; });
    if (value.contains("antithesis_assert")) return read_assertion(value.at("antithesis_assert"));
    AntithesisLine result;
    result.is_setup_complete = value.contains("antithesis_setup");
    if (value.contains("pawl_stop_faults"))
      result.quiet_seconds = value.at("pawl_stop_faults").get<std::uint32_t>();
    return result;
  } catch (const Parsed::exception&) {
    return std::unexpected("is not JSON, or is an assertion without message, assert_type or hit");
  }
}

}  // namespace pawl::sim::external
