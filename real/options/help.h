#pragma once
// The help texts of pawld and of its offline commands. docs/reference/flags.md is generated from them.

#include <span>
#include <string>
#include <string_view>

namespace pawl::real {

struct FlagHelp {
  /// With its dashes, as in "-h,--help".
  std::string names;
  /// Empty if the flag takes no value.
  std::string value_type;
  std::string description;
};

/// Groups the flags by subject. Within a subject they keep their order.
std::string server_help(std::span<const FlagHelp> flags);

/// Wraps the `usage` of an offline command, and adds an example.
std::string offline_command_help(std::string_view command, std::string_view usage);

}  // namespace pawl::real
