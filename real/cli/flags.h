#pragma once
// pawl's command line: where the cluster is, how to print, and perhaps one command.

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "real/base/failure.h"
#include "real/cli/command.h"
#include "real/cli/login.h"
#include "real/tls/options.h"

namespace pawl::real::cli {

enum class Format : std::uint8_t { Text, Json };

struct Flags {
  /// "host:port" of gRPC APIs; at least one.
  std::vector<std::string> endpoints;
  Format format = Format::Text;
  /// Of one command, its repetitions included.
  Duration timeout = seconds(10);
  /// A script goes on behind a command that failed.
  bool keeps_going = false;
  /// None: a shell.
  std::optional<Command> command;
  LoginFlags login{};
  tls::Files tls{};
  /// An endpoint was written with https://.
  bool needs_tls = false;
  /// Secrets may travel in the clear beyond loopback.
  bool is_insecure = false;
};

/// How many words the flag `word` takes if it may stand anywhere, also behind a command of the shell's form;
/// 0 if it may not.
std::size_t word_count_of_free_flag(std::string_view word);

/// Reads the command line. A request for help is a Failure with exit code 0 whose text is the help.
std::expected<Flags, Failure> read_flags(int argc, const char* const* argv);

}  // namespace pawl::real::cli
