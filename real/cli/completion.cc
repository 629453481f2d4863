#include "real/cli/completion.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "real/cli/command.h"
#include "real/cli/flags.h"
#include "real/cli/help.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {
namespace {

constexpr std::string_view kGlobalOptions =
    "--endpoints --format --timeout --user --password-file --token-file --tls-ca --tls-cert --tls-key "
    "--insecure --keep-going --help ";

/// The second words of `stream read` and the like, and the lower-case words in a usage such as `add ID`.
std::vector<std::string> subcommands_of(const std::string& command) {
  if (command == "help") return command_words();
  std::vector<std::string> words;
  for (const Usage& usage : usages()) {
    if (usage.word.starts_with(command + " ")) words.emplace_back(usage.word.substr(command.size() + 1));
    if (usage.word != command || usage.verb == Verb::Transact) continue;
    const std::vector<std::string> parts =
        absl::StrSplit(std::string(usage.arguments), absl::ByAnyChar(" |[]"), absl::SkipEmpty());
    for (const std::string& part : parts)
      if (absl::ascii_islower(static_cast<unsigned char>(part.front()))) words.push_back(part);
  }
  return words;
}

std::vector<std::string> options_of(std::span<const std::string> command) {
  std::string text(kGlobalOptions);
  if (command.empty())
    text += "--help-all --version";
  else if (command.front() == "certs")
    text = "--node --client --valid-for --help";
  else if (const StoreSyntax* syntax = find_store_command(command))
    text += store_help(*syntax);
  else
    text += help_text(command.front());
  return options_in(text);
}

std::vector<std::string> candidates_after(std::span<const std::string> before, bool wants_option) {
  std::vector<std::string> command;
  for (std::size_t at = 0; at < before.size();) {
    if (before[at] == "--") return {};
    const std::size_t global = word_count_of_free_flag(before[at]);
    if (at + global > before.size())
      return before[at] == "--format" ? std::vector<std::string>{"text", "json"} : std::vector<std::string>{};
    if (global == 0) command.push_back(before[at]);
    at += std::max<std::size_t>(global, 1);
  }
  if (wants_option) return options_of(command);
  if (!command.empty()) return command.size() == 1 ? subcommands_of(command[0]) : std::vector<std::string>{};
  return command_words();
}

}  // namespace

std::vector<std::string> completions(std::span<const std::string> before, std::string_view prefix) {
  std::vector<std::string> words = candidates_after(before, prefix.starts_with('-'));
  std::erase_if(words, [&](const std::string& word) { return !word.starts_with(prefix); });
  return words;
}

}  // namespace pawl::real::cli
