// Prints the supervisor's table of system calls as JSON, for calls_test.py.

#include "sim/linux/call_table.h"

#include <array>
#include <cstring>
#include <iostream>
#include <nlohmann/json.hpp>

namespace {

using nlohmann::json;
using pawl::sim::external::CallRow;

json json_of(const CallRow& row, std::string_view section) {
  constexpr std::array kTreatments{"simulated", "passed on", "ignored", "refused", "replaced", "unsupported"};
  json tests = json::array();
  for (const auto& test : row.selector.tests)
    tests.push_back({{"index", test.index}, {"value", test.value}, {"mask", test.mask}});
  return {{"section", section},
          {"calls", row.selector.calls},
          {"numbers", call_numbers(row.selector)},
          {"option", row.selector.option},
          {"arguments", tests},
          {"treatment", kTreatments.at(static_cast<std::size_t>(row.treatment))},
          {"error", row.error == 0 ? "" : strerrorname_np(row.error)},
          {"reason", row.reason},
          {"test", row.test},
          {"is_for_hosts", row.is_for_hosts}};
}

}  // namespace

int main() {
  json rows = json::array();
  for (const auto& section : pawl::sim::external::call_table())
    for (const CallRow& row : section.rows) rows.push_back(json_of(row, section.title));
  std::cout << rows.dump(1) << '\n';
}
