#pragma once
// The words of `transact`, whose steps are other commands:
//
//   transact if seats value < 100 and shut incarnation = 0 then next-sequence seats else get-sequence seats

#include <expected>
#include <span>
#include <string>

#include "real/cli/command.h"

namespace pawl::real::cli {

/// Reads what stands behind the verb. The error says what to write instead.
std::expected<Command, std::string> read_transact_words(std::span<const std::string> words,
                                                        StandardInput input);

}  // namespace pawl::real::cli
