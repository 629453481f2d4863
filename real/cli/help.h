#pragma once
// The help texts, and the commands and options that they name.

#include <string>
#include <string_view>
#include <vector>

namespace pawl::real::cli {

/// For `pawl --help`: the commands by topic, on one screen.
std::string overview_text();

/// The syntax, options and an example of one command; a list of all commands for an empty word.
std::string help_text(std::string_view word);

/// The first word of every command, once.
std::vector<std::string> command_words();

/// The words that begin with two dashes, once each.
std::vector<std::string> options_in(std::string_view text);

}  // namespace pawl::real::cli
