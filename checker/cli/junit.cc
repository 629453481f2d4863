#include "checker/cli/junit.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "checker/cli/complain.h"
#include "checker/history/controls.h"
#include "checker/history/markup.h"

namespace pawl::checker {
namespace {

std::string xml_escaped(std::string_view text) { return markup_escaped(escape_controls_in_lines(text)); }

std::string junit_body(JunitOutcome outcome, std::string_view report) {
  std::string_view tag;
  switch (outcome) {
    case JunitOutcome::Passed: return fmt::format("<system-out>{}</system-out>", xml_escaped(report));
    case JunitOutcome::Failure: tag = "failure"; break;
    case JunitOutcome::Error: tag = "error"; break;
    case JunitOutcome::Skipped: tag = "skipped"; break;
  }
  return fmt::format(R"(<{0} message="{1}">{2}</{0}>)", tag, xml_escaped(report.substr(0, report.find('\n'))),
                     xml_escaped(report));
}

}  // namespace

JunitOutcome junit_outcome(const Brief& brief) {
  if (brief.verdict == Verdict::NotLinearizable) return JunitOutcome::Failure;
  if (brief.verdict == Verdict::Unknown) return JunitOutcome::Error;
  return brief.vacuous.empty() ? JunitOutcome::Passed : JunitOutcome::Skipped;
}

std::string junit_xml(std::string_view history_name, JunitOutcome outcome, std::string_view report) {
  constexpr std::string_view kDocument = R"(<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="pawl-check" tests="1" failures="{:d}" errors="{:d}" skipped="{:d}">
    <testcase classname="pawl-check" name="{}">{}</testcase>
  </testsuite>
</testsuites>
)";
  return fmt::format(kDocument, outcome == JunitOutcome::Failure, outcome == JunitOutcome::Error,
                     outcome == JunitOutcome::Skipped,
                     xml_escaped(history_name == "-" ? "standard input" : history_name),
                     junit_body(outcome, report));
}

bool write_junit(const Arguments& arguments, JunitOutcome outcome, std::string_view report) {
  if (arguments.junit.empty()) return true;
  const std::string xml = junit_xml(arguments.file, outcome, report);
  std::ofstream file(arguments.junit, std::ios::binary);
  file << xml;
  file.close();
  if (file) return true;
  complain(fmt::format("pawl-check: cannot write {}: {}", arguments.junit, std::strerror(errno)));
  return false;
}

bool start_junit(const Arguments& arguments) {
  std::error_code error;
  if (arguments.junit.empty() || std::filesystem::is_other(arguments.junit, error))
    return true;  // a pipe gets one document
  return write_junit(arguments, JunitOutcome::Error, "pawl-check was stopped before it reached a verdict");
}

}  // namespace pawl::checker
