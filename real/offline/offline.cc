#include "real/offline/offline.h"

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <string_view>

#include "real/offline/directory_values.h"
#include "real/offline/folder_text.h"
#include "real/offline/folder_view.h"
#include "real/offline/migration.h"
#include "real/offline/recovery.h"
#include "real/offline/restore.h"
#include "real/options/help.h"

namespace pawl::real {
namespace {

constexpr std::string_view kHowToInspect =
    "usage: pawld inspect [--format text|json] DIR, where DIR is the data directory of a stopped node";

std::expected<std::vector<GroupTotals>, Failure> replay_groups(const FolderView& view) {
  DirectoryValues values(DirectoryValues::temporary_directory());
  values.add_source(view);
  std::vector<GroupTotals> totals;
  for (const GroupView& group : view.groups) {
    ClusterTime time;
    const auto state = recovery::replay_log(group.boot, time, values);
    // Without a temporary file the values stay in memory, so only a failed load matters.
    if (!state) return std::unexpected(values.failure().value_or(Failure{kExitDisk, state.error()}));
    totals.push_back({state->sequence_count(), state->locks().count(), state->remembered_count(),
                      state->store_usage(), state->digest()});
  }
  return totals;
}

Failure inspect(std::span<const char* const> words) {
  const auto wrong = [](std::string_view what) {
    return Failure{kExitUsage, fmt::format("{}; {}", what, kHowToInspect)};
  };
  std::string folder;
  std::string_view format = "text";
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == "--help" || word == "-h") return Failure{0, std::string(kHowToInspect)};
    if (word == "--format" && i + 1 < words.size()) {
      format = words[++i];
    } else if (word.starts_with("-") || !folder.empty()) {
      return wrong(fmt::format("unexpected argument '{}'", word));
    } else {
      folder = word;
    }
  }
  if (folder.empty()) return wrong("no data directory given");
  if (format != "text" && format != "json") return wrong(fmt::format("unknown format '{}'", format));
  const auto view = look_into(folder);
  if (!view) return view.error();
  const auto totals = replay_groups(*view);
  if (!totals) return totals.error();
  return Failure{0, format == "json" ? folder_json(*view, *totals) : folder_text(*view, *totals)};
}

std::optional<Failure> run_command(std::span<const char* const> words) {
  const std::string_view command = words.front();
  if (command == "inspect") return inspect(words.subspan(1));
  if (command != "recover" && command != "migrate" && command != "restore") return std::nullopt;
  ProgressReporter progress("reading the data directories", [](std::string_view phase, std::int64_t elapsed) {
    std::fputs(fmt::format("pawld: {} ({} s)\n", phase, elapsed).c_str(), stderr);
  });
  if (command != "recover") {
    const auto report = (command == "migrate" ? migrate : restore)(words.subspan(1), progress);
    return report ? Failure{0, *report} : report.error();
  }
  const auto recovery = read_recovery(words.subspan(1));
  if (!recovery) return recovery.error();
  const auto told = recover(*recovery, progress);
  return told ? Failure{0, *told} : told.error();
}

}  // namespace

std::optional<Failure> run_offline(std::span<const char* const> words) {
  if (words.empty()) return std::nullopt;
  std::optional<Failure> result = run_command(words);
  // A command responds to --help with its usage.
  if (result && result->exit_code == 0 && result->what.starts_with("usage: pawld "))
    result->what = offline_command_help(words.front(), result->what);
  return result;
}

}  // namespace pawl::real
