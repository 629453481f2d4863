#include "sim/programs/host/host_record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "sim/linux/base/text.h"
#include "sim/programs/host/templates.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kRecentLinesKept = 3;
constexpr std::size_t kRecentErrorsKept = 2;
constexpr std::size_t kKeptLogBytesMax = 256U << 20U;

bool looks_like_error(std::string line) {
  constexpr std::array kWords{"error", "exception", "panic", "fatal", "assert", "fail", "corrupt", "cannot"};
  std::ranges::transform(line, line.begin(),
                         [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
  // Stack frames are indented.
  return !line.starts_with(' ') &&
         std::ranges::any_of(kWords, [&](const char* word) { return line.contains(word); });
}

/// A server that never became ready may have been given a file that was meant as a template.
std::string template_advice(const HostSetup& host, const HostRecord& record) {
  if (!host.files || host.role != HostSetup::Role::Server || host.is_tool || host.node || record.was_ready)
    return {};
  for (const CopiedFile& file : *host.files)
    if (!file.is_template && file.content && with_host_variables(*file.content, host) != *file.content)
      return fmt::format(
          "its file {} contains $HOST or $INDEX, and `files` are copied unchanged; if those are to be "
          "replaced, list it under `templates`",
          file.name);
  return {};
}

void add_cause(Violation& violation, const std::string& line) {
  std::string cause = without_number_words(line);
  // A list of values has fewer numbers in a smaller run.
  for (std::size_t at = cause.find("# #"); at != std::string::npos; at = cause.find("# #", at))
    cause.erase(at, 2);
  if (!cause.empty()) violation.about += " after " + cause;
}

}  // namespace

Violation violation_of_host(const HostSetup& host, const HostRecord& record, std::string_view oracle,
                            const std::string& what) {
  return {.oracle = std::string(oracle),
          .detail = host.name + ' ' + what,
          .about = what,
          .advice = template_advice(host, record),
          .output = record.last_words(),
          .gaps = record.gaps.text()};
}

void add_last_error(Violation& violation, const HostRecord& record) {
  if (!record.recent_errors.empty()) add_cause(violation, record.recent_errors.back());
}

void add_cause_of_exit(Violation& violation, const HostRecord& record) {
  add_last_error(violation, record);
  // The last error may be a warning from the start, and the last line may be the same after any error.
  if (!record.recent_log.empty() && !looks_like_error(record.recent_log.back()))
    add_cause(violation, record.recent_log.back());
}

Obligation command_obligation(const HostSetup& host) {
  return {host.role == HostSetup::Role::Driver ? Obligation::Kind::Driver : Obligation::Kind::Command,
          host.name};
}

Obligation obligation_of_line(const std::string& text) {
  return {Obligation::Kind::Rule, fmt::format("no log contains {:?}", text)};
}

void HostRecord::add_recent(const std::string& line) {
  recent_log.push_back(excerpt(line, 200));
  if (recent_log.size() > kRecentLinesKept) recent_log.pop_front();
  if (looks_like_error(recent_log.back())) recent_errors.push_back(recent_log.back());
  if (recent_errors.size() > kRecentErrorsKept) recent_errors.pop_front();
}

void HostRecord::keep_line(const std::string& line) {
  if (log.size() < kKeptLogBytesMax) log += line + '\n';
}

std::string HostRecord::last_words() const {
  if (recent_log.empty()) return "; it printed nothing";
  std::string text;
  for (const std::string& error : recent_errors)
    if (std::ranges::count(recent_log, error) == 0)
      text += (text.empty() ? "; its last errors: " : " | ") + error;
  return fmt::format("{}; it last printed: {}", text, fmt::join(recent_log, " | "));
}

}  // namespace pawl::sim::external
