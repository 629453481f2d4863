#pragma once
// The client programs that come with pawl-sim. Each is a file of Python or C++ whose header says what it can
// do.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/disk/copied_file.h"

namespace pawl::sim::external {

struct ShippedClient {
  std::string name;
  /// The name of its source.
  std::string file;
  /// The first is its default.
  std::vector<std::string> workloads;
  /// The server's usual one; 0 if there is none.
  std::uint16_t port = 0;
  /// What it imports beyond Python's own library, and how to get that. Both may be empty.
  std::string module;
  std::string remedy;
  /// Lists of its arguments for logging in, in which $NAME stands for a variable of the usual image. The best
  /// one is first.
  std::vector<std::string> logins;
};

std::vector<ShippedClient> shipped_clients();
/// Returns their names, separated by commas.
std::string shipped_client_names();
/// The client that the first word of this command names, if it does.
std::optional<ShippedClient> shipped_client_of(std::string_view command);

/// The path of a Python that has the client's library. Throws CannotSimulate, which says what to install.
std::string python_for(const ShippedClient& client);
/// The bytes of the program with this name, such as redis_client; empty if there is none.
std::string_view compiled_client(std::string_view name);

struct ClientProgram {
  /// Without its options.
  std::string command;
  /// For the driver's host.
  std::vector<CopiedFile> files;
};
/// `own_files` are the names of the files of the driver's block, one of which may replace the client.
ClientProgram program_for(const ShippedClient& client, const std::vector<std::string>& own_files);

}  // namespace pawl::sim::external
