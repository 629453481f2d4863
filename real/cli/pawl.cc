// pawl: the command line and the shell.

#include <fmt/format.h>

#include <csignal>
#include <cstdio>
#include <string_view>

#include "real/cli/certs.h"
#include "real/cli/flags.h"
#include "real/cli/runner.h"
#include "real/cli/shell.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/supervisor.h"
#include "real/edges/grpc/client_tls.h"

int main(int argc, char** argv) {
  using namespace pawl::real::cli;
  if (argc > 2 && std::string_view(argv[1]) == kSupervise)
    return supervise(std::span(argv + 2, static_cast<std::size_t>(argc) - 2));
  const SignalHandlers broken_pipes({SIGPIPE}, [](int) {});
  // With SIGCHLD ignored, the kernel would discard the exit status of children.
  std::signal(SIGCHLD, SIG_DFL);
  if (argc > 1 && std::string_view(argv[1]) == "certs") return run_certs(argc - 1, argv + 1);
  const auto flags = read_flags(argc, argv);
  if (!flags) {
    const bool is_help = flags.error().exit_code == 0;
    fmt::print(is_help ? stdout : stderr, "{}{}\n", is_help ? "" : "pawl: ", flags.error().what);
    return flags.error().exit_code;
  }
  if (const auto logged_in = log_in(flags->login); !logged_in) {
    fmt::print(stderr, "pawl: {}\n", logged_in.error());
    return pawl::real::kExitUsage;
  }
  if (const auto secured = pawl::real::api::configure_client_tls(flags->tls); !secured) {
    fmt::print(stderr, "pawl: {}\n", secured.error());
    return pawl::real::kExitUsage;
  }
  Runner runner(*flags);
  return flags->command ? runner.run(*flags->command) : runner.finish(run_shell(runner, flags->keeps_going));
}
