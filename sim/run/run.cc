#include "sim/run/run.h"

#include <cxxabi.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <typeinfo>

#include "sim/base/strings.h"
#include "sim/oracle/builtin.h"

namespace pawl::sim {
namespace {

std::string current_exception_type() {
  const char* mangled = abi::__cxa_current_exception_type()->name();
  const std::unique_ptr<char, void (*)(void*)> name(abi::__cxa_demangle(mangled, nullptr, nullptr, nullptr),
                                                    std::free);
  return name ? name.get() : mangled;
}

}  // namespace

std::uint64_t RunResult::figure(std::string_view name) const {
  for (const Figure& it : figures)
    if (it.name == name) return it.value;
  return 0;
}

std::vector<Violation> RunResult::violations() const {
  std::vector<Violation> all = later_violations;
  if (violation) all.insert(all.begin(), *violation);
  return all;
}

void RunResult::set_violations(std::vector<Violation> all) {
  violation.reset();
  later_violations = std::move(all);
  if (later_violations.empty()) return;
  violation = std::move(later_violations.front());
  later_violations.erase(later_violations.begin());
}

void RunResult::add_earlier_violations(std::vector<Violation> earlier) {
  for (Violation& each : violations()) earlier.push_back(std::move(each));
  set_violations(std::move(earlier));
}

bool RunResult::has_new_violation() const {
  return violation && (!violation->is_known || !std::ranges::all_of(later_violations, &Violation::is_known));
}

void take_over_checks() {
  set_check_handler([](const CheckFailure& failure) { throw CheckFailed{failure}; });
}

void report_exception(Findings& findings) {
  try {
    throw;
  } catch (const CheckFailed& failed) {
    findings.violated(oracle::kCheck, fmt::format("{} ({}:{})", failed.failure.fact, failed.failure.file,
                                                  failed.failure.line));
  } catch (const std::exception& error) {
    findings.violated(kCrashRule.name, fmt::format("uncaught exception {}: {}", current_exception_type(),
                                                   single_line(error.what())));
  } catch (...) {
    findings.violated(kCrashRule.name, fmt::format("uncaught exception {}", current_exception_type()));
  }
}

}  // namespace pawl::sim
