#pragma once
// $HOST, $INDEX and $PEERS in templates and in the values of `env`. None is the start of a longer name.

#include <string>
#include <string_view>

#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

/// False for a binary file.
bool has_host_variables(std::string_view text);
/// The word for a shell, which replaces these variables in it and nothing else.
std::string shell_word_with_variables(const std::string& word);
/// A binary file stays as it is.
std::string with_host_variables(std::string_view text, const HostSetup& host);

}  // namespace pawl::sim::external
