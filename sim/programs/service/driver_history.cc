#include "sim/programs/service/driver_history.h"

#include <fmt/format.h>

#include <optional>

#include "checker/history/event_line.h"
#include "checker/history/event_reader.h"
#include "core/unicode/decoder.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kHistoryBytesMax = 1U << 30U;

using checker::EventLine;

/// Without the quotes of a string or the colon of a keyword.
std::string_view bare(std::string_view value) {
  if (value.size() >= 2 && value.starts_with('"')) return value.substr(1, value.size() - 2);
  return value.substr(value.starts_with(':') ? 1 : 0);
}

/// A string without its quotes and escapes, and any other value as it is written.
std::string plain_value(std::string_view value) {
  if (value.starts_with('"'))
    if (const auto read = checker::read_value(value); read && read->text() != nullptr) return *read->text();
  return std::string(value);
}

/// Empty if there is none, or if it is nil.
std::string_view field_text(const EventLine& event, std::string_view name) {
  for (const auto& [key, value] : event.fields)
    if (bare(key) == name && value != "nil" && value != "null") return value;
  return {};
}

std::optional<EventLine> split_event(std::string_view line) {
  return checker::split_event_line(unicode::without_marks(line));
}

std::string line_for_checker(const EventLine& event, const std::string& process, SimTime now) {
  std::string line = event.is_json ? fmt::format(R"({{"process": "{}", "time": {})", process, now.ns)
                                   : fmt::format(R"({{:process "{}", :time {})", process, now.ns);
  for (const auto& [key, value] : event.fields)
    if (bare(key) != "process" && bare(key) != "time" && bare(key) != "index")
      line += fmt::format(", {}{} {}", key, event.is_json ? ":" : "", value);
  return line + "}\n";
}

std::string request_text(const EventLine& event) {
  std::string text(bare(field_text(event, "f")));
  if (const std::string_view key = field_text(event, "key"); !key.empty())
    text += fmt::format(" key {}", key);
  if (const std::string_view value = field_text(event, "value"); !value.empty())
    text += fmt::format(" {}", value);
  return excerpt(text, 2'000);
}

}  // namespace

void DriverHistory::append(const std::string& host, std::string_view bytes, SimTime now) {
  ++write_counts_[host];
  std::string& partial = partial_lines_[host] += bytes;
  if (text_.size() + partial.size() > kHistoryBytesMax)
    throw CannotSimulate(fmt::format("the history is longer than {} MiB", kHistoryBytesMax >> 20U));
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = partial.find('\n', begin)) != std::string::npos; begin = end + 1)
    add_line(host, std::string_view(partial).substr(begin, end - begin), now);
  partial.erase(0, begin);
}

std::string DriverHistory::finish(const std::string& host, SimTime now) {
  std::string line = std::exchange(partial_lines_[host], {});
  if (!split_event(line)) return line;
  add_line(host, line, now);
  return {};
}

void DriverHistory::abandon(const std::string& host, SimTime now) {
  partial_lines_.erase(host);
  for (auto& [name, process] : processes_) {
    if (!process.call || (name != host && !name.starts_with(host + '/'))) continue;
    // For the checker, a call that never completes is unknown.
    Story::Call& call = calls_[*std::exchange(process.call, std::nullopt)];
    call.to = now;
    call.end = CallEnd::Unknown;
    call.answer = "a fault ended the driver";
    process.told.ended = now;
    ended_calls_.push_back(process.told);
    ++process.unknown_outcomes;
  }
}

void DriverHistory::add_line(const std::string& host, std::string_view line, SimTime now) {
  const std::optional<EventLine> event = split_event(line);
  if (event && event->fields.empty()) return;
  const auto refuse = [&](std::string_view why) {
    throw CannotSimulate(
        fmt::format("{} wrote a line to $PAWL_HISTORY that {}: {}", host, why, excerpt(line, 200)));
  };
  const std::string_view type = event ? bare(field_text(*event, "type")) : "";
  if (type != "invoke" && type != "ok" && type != "fail" && type != "info")
    refuse("is not a JSON or EDN map with the type invoke, ok, fail or info");
  const std::string_view own_name = bare(field_text(*event, "process"));
  std::string name = own_name.empty() ? host : fmt::format("{}/{}", host, own_name);
  ClientProcess& process =
      processes_.try_emplace(name, ClientProcess{.number = std::ssize(processes_)}).first->second;
  if (process.unknown_outcomes > 0) name += fmt::format("#{}", process.unknown_outcomes + 1);
  text_ += line_for_checker(*event, name, now);
  if (process.call.has_value() == (type == "invoke"))
    refuse(process.call ? "invokes while its process has a call open" : "completes no call of its process");
  if (type == "invoke") {
    process.call = calls_.size();
    process.invoked_in = write_counts_[host];
    process.told = {host, std::string(bare(field_text(*event, "f"))),
                    plain_value(field_text(*event, "value"))};
    events_.push_back({.call = calls_.size(), .function = excerpt(bare(field_text(*event, "f")), 100)});
    return calls_.push_back({.process = process.number,
                             .request = fmt::format("[{}] {}", name, request_text(*event)),
                             .answer = {},
                             .from = now});
  }
  if (process.invoked_in == write_counts_[host])
    refuse("came in one write with its invoke, so its times are lost; flush the file after each line");
  const std::size_t index = *std::exchange(process.call, std::nullopt);
  Story::Call& call = calls_[index];
  call.to = now;
  call.end = type == "ok" ? CallEnd::Done : type == "fail" ? CallEnd::Refused : CallEnd::Unknown;
  const std::string_view answer = field_text(*event, type == "ok" ? "value" : "error");
  process.told.end = call.end;
  process.told.reply = plain_value(answer);
  process.told.ended = now;
  ended_calls_.push_back(process.told);
  call.answer = excerpt(answer.empty() ? type : answer, 2'000);
  events_.push_back({.call = index, .end = call.end, .error = excerpt(field_text(*event, "error"), 200)});
  if (type == "info") ++process.unknown_outcomes;
}

}  // namespace pawl::sim::external
