#pragma once
// The lists of a host's sockets in /proc, from which ss, netstat and lsof take theirs.

#include <optional>
#include <string>
#include <string_view>

#include "sim/linux/files/file_status.h"

namespace pawl::sim::external {

/// `name` follows "/proc/", such as "net/tcp6". Nothing if it is no such list.
std::optional<std::string> socket_table(std::string_view name, const HostNetwork& network,
                                        FileStatus& status);

}  // namespace pawl::sim::external
