#include "checker/history/account.h"

#include <string_view>

namespace pawl::checker {

std::vector<NotJudged> not_judged(const Account& account) {
  std::vector<NotJudged> all;
  const auto add = [&](std::uint64_t count, std::string_view one, std::string_view many) {
    if (count > 0) all.push_back({.count = count, .what = std::string(count == 1 ? one : many)});
  };
  add(account.nemesis_count, "nemesis event", "nemesis events");
  add(account.bystander_count, ":info event without an invocation", ":info events without an invocation");
  add(account.log_line_count, "log line without an operation", "log lines without an operation");
  return all;
}

}  // namespace pawl::checker
