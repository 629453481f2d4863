#include "real/cli/transfer_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/machine/store/validate.h"
#include "real/base/duration_text.h"
#include "real/cli/help.h"
#include "real/cli/store_fields.h"
#include "real/cli/suggestion.h"

namespace pawl::real::cli {
namespace {

constexpr const char* kDefaultRetention = "48h";

struct TransferWords {
  std::string argument;
  /// A switch has an empty value.
  std::map<std::string, std::string> options;

  std::optional<std::string> option(const std::string& name) const {
    const auto found = options.find(name);
    return found == options.end() ? std::nullopt : std::optional(found->second);
  }
};

/// The usage says which options there are, and which of them take a value.
std::expected<TransferWords, std::string> sort_transfer_words(const Usage& usage,
                                                              std::span<const std::string> words) {
  const auto misuse = [&](const std::string& problem) {
    return std::unexpected(fmt::format("{}; usage: {} {}", problem, usage.word, usage.arguments));
  };
  const std::vector<std::string> known = options_in(usage.arguments);
  TransferWords sorted;
  std::vector<std::string> plain;
  for (auto word = words.begin(); word != words.end(); ++word) {
    if (*word == "--") {
      plain.insert(plain.end(), word + 1, words.end());
      break;
    }
    if (!word->starts_with("--")) {
      plain.push_back(*word);
      continue;
    }
    const std::string name = word->substr(0, word->find('='));
    if (std::ranges::count(known, name) == 0)
      return misuse(fmt::format("{} has no option {}{}", usage.word, name, did_you_mean(name, known)));
    const bool is_switch = usage.arguments.contains(name + "]");
    const bool is_joined = name != *word;
    if (is_switch && is_joined) return misuse(name + " takes no value");
    if (!is_switch && !is_joined && word + 1 == words.end()) return misuse(name + " needs a value");
    const std::string value = is_switch ? "" : is_joined ? word->substr(name.size() + 1) : *++word;
    if (!sorted.options.emplace(name, value).second) return misuse(name + " is given twice");
  }
  if (plain.empty()) return misuse("missing argument");
  if (plain.size() > 1) return misuse(fmt::format("unexpected argument '{}'", plain[1]));
  sorted.argument = plain.front();
  return sorted;
}

std::expected<void, std::string> read_export(const TransferWords& words, Command& command) {
  ExportCommand options{.prefix = words.argument,
                        .space = words.option("--space").value_or(""),
                        .backup = words.option("--from")};
  if (auto valid = machine::validate_space(options.space); !valid)
    return std::unexpected(valid.error().detail);
  if (const auto time = words.option("--as-of")) {
    const auto timestamp = parse_timestamp("--as-of", *time);
    if (!timestamp) return std::unexpected(timestamp.error());
    options.as_of = static_cast<std::uint64_t>(*timestamp);
  }
  command.to_export = std::make_shared<ExportCommand>(std::move(options));
  return {};
}

std::expected<void, std::string> read_import(const TransferWords& words, Command& command) {
  ImportCommand options{.file = words.argument,
                        .overwrites = words.options.contains("--overwrite"),
                        .is_dry_run = words.options.contains("--dry-run")};
  if (const auto count = words.option("--skip")) {
    const auto skip = parse_number("--skip", *count);
    if (!skip) return std::unexpected(skip.error());
    if (*skip < 0) return std::unexpected("--skip must not be negative");
    options.skip = *skip;
  }
  command.to_import = std::make_shared<ImportCommand>(std::move(options));
  return {};
}

/// The variables are for scheduled backups, so they count only with --keep or --follow.
std::expected<RemoteCommands, std::string> read_remote_commands(const TransferWords& words) {
  const bool rotates = words.options.contains("--keep") || words.options.contains("--follow");
  const auto text_of = [&](const std::string& option, const char* variable) -> std::string {
    const char* inherited = rotates ? std::getenv(variable) : nullptr;
    return words.option(option).value_or(inherited != nullptr ? inherited : "");
  };
  RemoteCommands remote{text_of("--upload", "PAWL_BACKUP_UPLOAD"), text_of("--prune", "PAWL_BACKUP_PRUNE")};
  for (const char* option : {"--upload", "--prune"})
    if (const auto text = words.option(option); text && text->find_first_not_of(" \t\n") == std::string::npos)
      return std::unexpected(fmt::format("{} needs a command", option));
  if (!remote.upload.empty() && words.argument == "-")
    return std::unexpected("--upload needs a file or a directory, not standard output");
  if (!remote.prune.empty() && (remote.upload.empty() || !rotates))
    return std::unexpected("--prune needs --upload and --keep or --follow");
  return remote;
}

std::expected<Command, std::string> read_backup(const TransferWords& words) {
  Command command;
  command.verb = Verb::Backup;
  command.name = words.argument;
  if (words.options.contains("--follow")) {
    command.retention = parse_duration(words.option("--keep").value_or(kDefaultRetention));
    if (command.retention <= Duration{})
      return std::unexpected("with --follow, --keep must be a time with a unit, such as 48h or 7d");
    if (words.argument.empty() || words.argument == "-") return std::unexpected("--follow needs a directory");
  } else if (const auto text = words.option("--keep")) {
    const auto count = parse_number("--keep", *text);
    if (!count || *count < 1) return std::unexpected("--keep must be a number of backups, at least 1");
    command.keep = static_cast<std::uint64_t>(*count);
  }
  auto remote = read_remote_commands(words);
  if (!remote) return std::unexpected(remote.error());
  command.remote = *std::move(remote);
  return command;
}

}  // namespace

std::expected<Command, std::string> parse_transfer_command(const Usage& usage,
                                                           std::span<const std::string> words,
                                                           StandardInput input) {
  const auto sorted = sort_transfer_words(usage, words);
  if (!sorted) return std::unexpected(sorted.error());
  if (usage.verb == Verb::Backup) return read_backup(*sorted);
  const bool exports = usage.verb == Verb::Export;
  if (input == StandardInput::Commands && (exports ? sorted->option("--from") : sorted->argument) == "-")
    return std::unexpected("the shell reads its commands from standard input: name a file instead of -");
  Command command;
  command.verb = usage.verb;
  if (auto read = exports ? read_export(*sorted, command) : read_import(*sorted, command); !read)
    return std::unexpected(read.error());
  return command;
}

}  // namespace pawl::real::cli
