#include "checker/cli/option_words.h"

#include <algorithm>
#include <vector>

namespace pawl::checker {

bool is_option_of_words(std::string_view name) {
  constexpr std::string_view kNames[] = {"nil-read", "cas-fail", "tuples", "level"};
  return std::ranges::find(kNames, name) != std::end(kNames);
}

std::expected<void, std::string> set_option(CheckOptions& options, std::string_view name,
                                            std::string_view word) {
  const std::string flag = "--" + std::string(name);
  if (name == "nil-read") {
    constexpr Choice<NilRead> kChoices[] = {{"value", NilRead::Value}, {"any", NilRead::Any}};
    return choose<NilRead>(flag, word, kChoices, options.nil_read);
  }
  if (name == "cas-fail") {
    constexpr Choice<CasFail> kChoices[] = {{"drop", CasFail::Drop}, {"differs", CasFail::Differs}};
    return choose<CasFail>(flag, word, kChoices, options.cas_fail);
  }
  if (name == "tuples") {
    constexpr Choice<Tuples> kChoices[] = {
        {"guess", Tuples::Guess}, {"yes", Tuples::Yes}, {"no", Tuples::No}};
    return choose<Tuples>(flag, word, kChoices, options.tuples);
  }
  std::vector<Choice<Level>> levels;
  for (const Level level : all_levels()) levels.emplace_back(level_name(level), level);
  for (const OtherLevelName& other : other_level_names()) levels.emplace_back(other.name, other.level);
  return choose<Level>(flag, word, levels, options.level.emplace());
}

}  // namespace pawl::checker
