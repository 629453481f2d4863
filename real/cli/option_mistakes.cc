#include "real/cli/option_mistakes.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "real/cli/help.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {
namespace {

/// Editors and web pages turn two hyphens into an en dash or an em dash.
std::string_view without_leading_dashes(std::string_view word) {
  for (const std::string_view dash : {"--", "-", "\u2013", "\u2014"})
    if (word.starts_with(dash)) return word.substr(dash.size());
  return word;
}

/// Random keys in base64 can begin with a dash, but also have digits or capitals.
bool looks_like_option(std::string_view word) {
  const std::string_view name = without_leading_dashes(word);
  return name.size() < word.size() && word != "-" &&
         name.substr(0, name.find('=')).find_first_not_of("abcdefghijklmnopqrstuvwxyz-") == name.npos;
}

/// A transaction also has the options of its steps.
std::string help_of_command(std::span<const std::string> words) {
  std::string help;
  for (std::size_t at = 0; at < (words.front() == "transact" ? words.size() : 1); ++at) {
    const StoreSyntax* syntax = find_store_command(words.subspan(at));
    if (!words[at].empty()) help += help_text(syntax != nullptr ? syntax->word : words[at]);
  }
  return help;
}

/// In the help, a placeholder in capitals follows such an option.
bool takes_value(const std::string& option, std::string_view help) {
  const std::string spaced = option + " ";
  for (std::size_t at = help.find(spaced); at != help.npos; at = help.find(spaced, at + 1)) {
    const std::string_view rest = help.substr(at + spaced.size());
    if (!rest.empty() && absl::ascii_isupper(static_cast<unsigned char>(rest.front()))) return true;
  }
  return false;
}

}  // namespace

std::expected<void, std::string> refuse_option_as_key(const std::string& key) {
  if (!looks_like_option(key)) return {};
  return std::unexpected(
      fmt::format("'{0}' looks like an option, but would be the idempotency key: correct the option, give "
                  "a key before it, or write {1}{0} if it is the key",
                  key, kJoinedKeyOption));
}

std::expected<void, std::string> refuse_options_as_keys(std::span<const std::string> words) {
  for (std::size_t at = 0; at + 1 < words.size() && words[at] != "--"; ++at) {
    if (words[at] != "--idempotency-key") continue;
    if (auto valid = refuse_option_as_key(words[at + 1]); !valid) return valid;
  }
  return {};
}

std::vector<std::string> notes_on_options(std::span<const std::string> words) {
  std::vector<std::string> notes;
  std::string help;
  for (std::size_t at = 1; at < words.size() && words[at] != "--"; ++at) {
    const std::string& word = words[at];
    const std::string& before = words[at - 1];
    if (!looks_like_option(word) || (word.starts_with("--") && !before.starts_with("--"))) continue;
    if (help.empty()) help = help_of_command(words);
    const std::string_view name = without_leading_dashes(word);
    const std::string option = "--" + std::string(name.substr(0, name.find('=')));
    if (std::ranges::count(options_in(help), option) == 0) continue;
    if (before.starts_with("--") && takes_value(before, help))
      notes.push_back(fmt::format("'{}' is taken as the value of {}, not as an option", word, before));
    else if (!word.starts_with("--"))
      notes.push_back(fmt::format("'{}' is taken as an argument; the option is written {}", word, option));
  }
  return notes;
}

}  // namespace pawl::real::cli
