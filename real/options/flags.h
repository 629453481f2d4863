#pragma once
// The flags that mirror the fields of the configuration file.

#include <CLI/CLI.hpp>
#include <string_view>

#include "real/options/config.pb.h"

namespace pawl::real {

/// The file's field for the flag of that name.
const google::protobuf::FieldDescriptor* field_of(std::string_view flag);

/// Each flag that is given sets the field of its name in `to`.
void declare_flags(CLI::App& app, ConfigFile& to);

}  // namespace pawl::real
