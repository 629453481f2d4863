#include "sim/linux/call_table.h"

#include <fmt/format.h>
#include <seccomp.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <memory>
#include <sstream>
#include <utility>

#include "core/base/check.h"
#include "sim/linux/tracing/tracer.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kRefusalTest = "refusals";

std::vector<std::vector<const CallRow*>> rows_by_call() {
  std::vector<std::vector<const CallRow*>> rows;
  for (const CallSection& section : call_table()) {
    for (const CallRow& row : section.rows) {
      for (const int number : call_numbers(row.selector)) {
        const auto index = static_cast<std::size_t>(number);
        rows.resize(std::max(rows.size(), index + 1));
        // A row behind one that matches everything would never apply.
        PAWL_CHECK(rows[index].empty() || !rows[index].back()->selector.tests.empty());
        rows[index].push_back(&row);
      }
    }
  }
  return rows;
}

std::vector<std::string> call_names() {
  constexpr int kCallsMax = 512;
  std::vector<std::string> names;
  for (int number = 0; number < kCallsMax; ++number) {
    const std::unique_ptr<char, void (*)(void*)> name(
        seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE, number), std::free);
    names.emplace_back(name ? name.get() : "");
  }
  return names;
}

}  // namespace

CallRow CallRow::on_hosts() && {
  is_for_hosts = true;
  return std::move(*this);
}

CallRow simulated(CallSelector selector, CallHandler handler, std::string_view test,
                  std::string_view reason) {
  return {std::move(selector), Treatment::Simulated, handler, 0, reason, test};
}

CallRow passed_on(CallSelector selector, std::string_view test, std::string_view reason) {
  return {std::move(selector), Treatment::PassedOn, nullptr, 0, reason, test};
}

CallRow ignored(CallSelector selector, std::string_view test, std::string_view reason) {
  return {std::move(selector), Treatment::Ignored, nullptr, 0, reason, test};
}

CallRow refused(CallSelector selector, int error, std::string_view reason) {
  return {std::move(selector), Treatment::Refused, nullptr, error, reason, kRefusalTest};
}

CallRow replaced(CallSelector selector, int error, std::string_view reason) {
  return {std::move(selector), Treatment::Replaced, nullptr, error, reason, kRefusalTest};
}

CallRow unsupported(CallSelector selector, std::string_view reason) {
  return {std::move(selector), Treatment::Unsupported, nullptr, 0, reason, kRefusalTest};
}

const std::vector<CallSection>& call_table() {
  static const std::vector<CallSection> table{file_rows(),    socket_rows(), descriptor_rows(),
                                              process_rows(), signal_rows(), time_rows(),
                                              memory_rows(),  machine_rows()};
  return table;
}

std::vector<int> call_numbers(const CallSelector& selector) {
  std::vector<int> numbers;
  std::istringstream words{std::string(selector.calls)};
  // A call that this libseccomp does not know has no row. A test finds misspelt names.
  for (std::string name; words >> name;)
    if (const int number = seccomp_syscall_resolve_name(name.c_str()); number >= 0) numbers.push_back(number);
  return numbers;
}

const std::vector<const CallRow*>& rows_of(std::int64_t call) {
  static const std::vector<std::vector<const CallRow*>> rows = rows_by_call();
  static const std::vector<const CallRow*> none;
  return call >= 0 && call < std::ssize(rows) ? rows[static_cast<std::size_t>(call)] : none;
}

const CallRow* row_for(const Tracee& thread) {
  const auto holds = [&](const ArgumentTest& test) {
    return (thread.argument(test.index) & test.mask) == test.value;
  };
  for (const CallRow* row : rows_of(thread.call()))
    if (std::ranges::all_of(row->selector.tests, holds)) return row;
  return nullptr;
}

std::string_view known_call_name(std::int64_t number) {
  static const std::vector<std::string> names = call_names();
  return number >= 0 && number < std::ssize(names) ? names[static_cast<std::size_t>(number)]
                                                   : std::string_view();
}

std::string system_call_name(std::int64_t number) {
  const std::string_view name = known_call_name(number);
  return name.empty() ? fmt::format("system call {}", number) : std::string(name);
}

}  // namespace pawl::sim::external
