#include "checker/cli/extras.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>

#include "checker/cli/complain.h"
#include "checker/knossos/second_opinion.h"
#include "checker/page/page_of.h"

namespace pawl::checker {
namespace {

constexpr auto kPageTime = std::chrono::seconds(3);
constexpr std::uint64_t kPageShare = 4;

// Half of the time that is left, and not more than a few seconds.
Budget budget_of_page(const Limits& limits) {
  const std::chrono::nanoseconds time = std::min<std::chrono::nanoseconds>(limits.time_left() / 2, kPageTime);
  return {Budget::Clock::now() + time, limits.memory_left() / kPageShare};
}

// The name under which a page is written until it is whole. A pipe, a device or a link has but one.
std::string part_name(const std::string& page) {
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::symlink_status(page, error);
  const bool is_other = std::filesystem::exists(status) && !std::filesystem::is_regular_file(status);
  return is_other ? page : page + ".part";
}

}  // namespace

bool write_page(const Arguments& arguments, const History& history, const Result& result,
                const BroughtModel& own, Limits& limits) {
  const std::string part = part_name(arguments.page);
  limits.prepare(
      static_cast<int>(result.verdict),
      [](Limit, const std::string& name) {
        return LastWords{.err =
                             fmt::format("pawl-check: {} was reached before the page was written\n", name)};
      },
      part == arguments.page ? "" : part);
  const std::string page = page_of({.history = history,
                                    .result = result,
                                    .options = arguments.options,
                                    .title = arguments.file == "-" ? "standard input" : arguments.file,
                                    .own = own.machines(history),
                                    .budget = budget_of_page(limits)});
  std::FILE* file = std::fopen(part.c_str(), "wb");
  const bool is_written = file && std::fwrite(page.data(), 1, page.size(), file) == page.size();
  const bool is_closed = file && std::fclose(file) == 0;
  const bool is_there = is_written && is_closed &&
                        (part == arguments.page || std::rename(part.c_str(), arguments.page.c_str()) == 0);
  limits.hold();
  if (is_there) return true;
  complain(fmt::format("pawl-check: cannot write {}: {}", arguments.page, std::strerror(errno)));
  if (file && part != arguments.page) std::remove(part.c_str());
  return false;
}

bool agrees_with_second_opinion(const Arguments& arguments, const History& history, const Result& result,
                                Limits& limits) {
  if (history.names.named_process_count() > 0) {
    fmt::print(stderr, "second opinion: none: Knossos requires integer process IDs\n");
    return true;
  }
  CheckOptions options = arguments.options;
  options.model = result.model;
  const std::string no_answer =
      fmt::format("second opinion: no answer from Knossos within {}\n", limits.name(Limit::Deadline));
  limits.prepare(static_cast<int>(result.verdict),
                 [&](Limit, const std::string&) { return LastWords{.err = no_answer}; });
  limits.lift_memory();
  const auto opinion =
      ask_knossos({.options = options,
                   .init = arguments.init,
                   .file = arguments.file,
                   .deadline = std::chrono::ceil<std::chrono::milliseconds>(limits.time_left())});
  limits.hold();
  if (!opinion) {
    complain(fmt::format("second opinion: none: {}", opinion.error()));
    return true;
  }
  if (opinion->verdict == Verdict::Unknown) {
    fmt::print(stderr, "{}", no_answer);
    return true;
  }
  const bool agrees = result.verdict == Verdict::Unknown || opinion->verdict == result.verdict;
  complain(fmt::format("second opinion: {}Knossos says {}: {}",
                       agrees ? "" : "DIFFERS: ", verdict_text(opinion->verdict), opinion->text));
  return agrees;
}

}  // namespace pawl::checker
