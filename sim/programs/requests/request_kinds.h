#pragma once
// Which requests are of the same kind.

#include <span>
#include <string>
#include <string_view>

#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

/// The statement without its literals, parameters and comments. Lists of them have no length.
RequestKind kind_of_statement(std::string_view sql);
/// The method, and the path without its query and without the parts that hold digits.
RequestKind kind_of_http(std::string_view method, std::string_view target);
/// The command, and its first key up to the first colon. `words` is not empty.
RequestKind kind_of_command(std::span<const std::string> words);
/// Its first word if it is text. Otherwise its number, from 1.
RequestKind kind_of_turn(std::string_view bytes, std::size_t number);

}  // namespace pawl::sim::external
