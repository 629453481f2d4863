#include "sim/programs/clients/client_protocol.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

/// Maelstrom's code for an error with an unknown outcome.
constexpr int kIndefiniteError = 13;
constexpr std::uint64_t kShortPaddingMax = 12;
constexpr std::uint64_t kFirstBulkKey = 1'000'000;
constexpr std::uint64_t kBulkKeys = 8;

/// Letters that depend on `seed` and hardly compress.
std::string padding(std::uint64_t seed, std::uint64_t size) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEF";
  std::string text(size, ' ');
  for (char& letter : text) {
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    letter = kLetters[seed >> 59U];
  }
  return text;
}

/// What is wrong with an answer's value. Only ClientProtocol::answer_of() catches it.
struct WrongValue {
  std::string_view expected;
};

void require_value(bool is_ok, std::string_view expected) {
  if (!is_ok) throw WrongValue{expected};
}

/// A text that nobody wrote stays a string, which the checker then rejects.
Json number_in(const Json& value, std::int64_t key, const ValueTexts& values) {
  require_value(value.is_string(), "the string that was written, for each value");
  const std::string text = text_of(value);
  if (const auto number = values.number_of(key, text)) return *number;
  std::string start = text.substr(0, 24);
  std::ranges::replace_if(start, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  return fmt::format("{} bytes that were never written: {}", text.size(), start);
}

Json numbers_in(const Json& list, std::int64_t key, const ValueTexts& values) {
  require_value(list.is_array() || list.is_null(), "a list of the values");
  Json numbers = Json::array();
  for (const Json& value : list) numbers.push_back(number_in(value, key, values));
  return numbers;
}

Json steps_in(const Json& answer, Json steps, const ValueTexts& values) {
  constexpr std::string_view kExpected = "the operation's steps, with a list in each read";
  require_value(answer.is_array() && answer.size() == steps.size(), kExpected);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Json& step = answer[i];
    require_value(step.is_array() && step.size() == 3 && step[0] == steps[i][0] && step[1] == steps[i][1],
                  kExpected);
    if (step[0] == "r") steps[i][2] = numbers_in(step[2], step[1].get<std::int64_t>(), values);
  }
  return steps;
}

/// The logs have their keys as strings.
std::int64_t key_in(const Json& key) {
  return key.is_string() ? std::stoll(text_of(key)) : integer_of(key).value_or(0);
}

Json records_in(const Json& logs, const Json& offsets, const ValueTexts& values) {
  constexpr std::string_view kExpected = "a map of the keys to lists of [offset, value]";
  require_value(logs.is_object(), kExpected);
  Json records = Json::object();
  for (const auto& [key, log] : logs.items()) {
    require_value(offsets.contains(key) && log.is_array(), kExpected);
    for (const Json& record : log) {
      require_value(record.is_array() && record.size() == 2 && integer_of(record[0]).has_value(), kExpected);
      records[key].push_back(Json::array({record[0], number_in(record[1], key_in(key), values)}));
    }
  }
  return records;
}

bool is_integer_or_null(const Json& value) { return value.is_null() || integer_of(value).has_value(); }

/// The reply that the workload expects for an operation that has succeeded with this value.
Json success_body(std::string_view workload, const Message& request, const Json& value,
                  const ValueTexts& values) {
  const Json asked = body_of(request);
  const std::int64_t key = key_in(member(asked, "key"));
  const std::string& function = request.type;
  Json body{{"type", function + "_ok"}, {"value", value}};
  if (function == "cas" || function == "transfer") {
    require_value(value.is_boolean(), "true or false");
    if (value == false)
      return error_body(kPreconditionFailed, function == "cas" ? "the value differs" : "too little money");
  } else if (function == "txn") {
    body["txn"] = steps_in(value, member(asked, "txn"), values);
  } else if (function == "send") {
    require_value(integer_of(value).has_value(), "an integer offset");
    body["offset"] = value;
  } else if (function == "poll") {
    body["msgs"] = records_in(value, member(asked, "offsets"), values);
  } else if (function == "generate") {
    require_value(value.is_string() || value.is_number(), "a number or a string");
    body["id"] = value;
  } else if (function == "acquire") {
    require_value(is_integer_or_null(value), "an integer token, or null");
  } else if (function == "dequeue" || (function == "read" && workload == "register")) {
    if (!value.is_null()) body["value"] = number_in(value, key, values);
  } else if (function == "read" && workload == "set") {
    body["value"] = numbers_in(value, key, values);
  } else if (function == "read" && workload == "counter") {
    require_value(is_integer_or_null(value), "an integer");
    if (value.is_null()) body["value"] = 0;
  } else if (function == "read") {
    require_value(value.is_array() && std::ranges::all_of(value, is_integer_or_null), "a list of integers");
  }
  return body;
}

}  // namespace

const std::string& ValueTexts::text_of(std::int64_t key, std::int64_t number, Stream& choices) {
  const auto [place, is_new] = texts_.try_emplace({key, number});
  if (is_new) {
    const std::uint64_t most = choices.chance("value.is_long", 125'000) ? size_max_ : kShortPaddingMax;
    const auto seed = static_cast<std::uint64_t>(key) << 32U ^ static_cast<std::uint64_t>(number);
    place->second = fmt::format("{}-{}", number, padding(seed, 1 + choices.choose("value.size", most, 0)));
  }
  return place->second;
}

std::optional<std::int64_t> ValueTexts::number_of(std::int64_t key, std::string_view text) const {
  std::int64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  const auto found = texts_.find({key, number});
  return found != texts_.end() && found->second == text ? std::optional(number) : std::nullopt;
}

ClientProtocol::ClientProtocol(std::string_view workload, std::uint64_t value_size_max)
    : workload_(workload.ends_with("-register") ? "register" : workload), values_(value_size_max) {}

std::string ClientProtocol::line_of(const Message& request, const std::string& server, Stream& choices) {
  const Json body = body_of(request);
  const std::int64_t key = key_in(member(body, "key"));
  Json line{{"workload", workload_}, {"f", request.type}, {"server", server}};
  for (const auto& [name, value] : body.items()) {
    if (name == "type" || name == "msg_id") continue;
    const bool is_text = name == "element" || name == "msg" || (workload_ == "register" && name != "key");
    const bool is_the_value = name == "element" || name == "msg" || name == "delta" || name == "txn";
    line[is_the_value ? "value" : name] =
        is_text ? Json(values_.text_of(key, value.get<std::int64_t>(), choices)) : value;
  }
  if (line.contains("key")) line["key"] = key;
  if (request.type == "txn")
    for (Json& step : line["value"])
      if (step[0] != "r")
        step[2] = values_.text_of(step[1].get<std::int64_t>(), step[2].get<std::int64_t>(), choices);
  return line.dump();
}

std::expected<Message, std::string> ClientProtocol::answer_of(const Message& request,
                                                              std::string_view line) const {
  const auto answer = parse_object(line);
  if (!answer) return std::unexpected(answer.error());
  const Json& type = member(*answer, "type");
  const Json& error = member(*answer, "error");
  const auto reply = [&](const Json& body) {
    return make_message(request.destination, request.source, body);
  };
  if (type == "fail" || type == "unknown")
    return reply(error_body(type == "fail" ? int{kAborted} : kIndefiniteError,
                            external::text_of(error.is_null() ? type : error)));
  if (type != "ok") return std::unexpected(R"(lacks a "type" of "ok", "fail" or "unknown")");
  // Otherwise a client that forgets the value would seem to show lost data.
  const bool has_result = request.type == "read" || request.type == "dequeue" || request.type == "acquire";
  if (has_result && !answer->contains("value")) return std::unexpected(R"(lacks a "value")");
  try {
    return reply(success_body(workload_, request, member(*answer, "value"), values_));
  } catch (const WrongValue& wrong) {
    return std::unexpected(fmt::format(R"(needs as its "value" {})", wrong.expected));
  }
}

std::string member_question_line(const std::string& server) {
  return Json{{"workload", "member"}, {"f", "ask"}, {"server", server}}.dump();
}

std::string bulk_write_line(std::uint64_t number, const std::string& server, std::uint64_t size) {
  return fmt::format(R"({{"f":"write","key":{},"server":"{}","value":"{}","workload":"register"}})",
                     kFirstBulkKey + number % kBulkKeys, server, padding(number, size));
}

}  // namespace pawl::sim::external
