#pragma once
// The help texts of a simulator and of its commands. `program` is the name by which the user calls it.

#include <span>
#include <string>
#include <string_view>

#include "sim/cli/verb.h"

namespace pawl::sim {

/// `about` is laid out as core/base/help_layout.h describes.
std::string program_help(std::string_view program, std::string_view about, std::span<const Verb> verbs);

/// The options, grouped by subject, and examples.
std::string verb_help(std::string_view program, const Verb& verb);

}  // namespace pawl::sim
