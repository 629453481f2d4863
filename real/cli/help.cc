#include "real/cli/help.h"

#include <fmt/format.h>

#include "real/cli/command.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {

std::string help_text(std::string_view word) {
  if (const StoreSyntax* syntax = find_store_command(word)) return store_help(*syntax);
  std::string text = subcommand_help(word);
  for (const Usage& usage : usages()) {
    if (word.empty() ? !usage.meaning.empty() : word == usage.word)
      text += fmt::format("{} {}\n    {}\n", usage.word, usage.arguments, usage.meaning);
  }
  return text;
}

}  // namespace pawl::real::cli
