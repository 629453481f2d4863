// pawl: the command line and the shell.

#include <fmt/format.h>

#include <csignal>
#include <cstdio>
#include <string_view>

#include "real/base/openssl_exit.h"
#include "real/base/resolver.h"
#include "real/cli/certs.h"
#include "real/cli/completion.h"
#include "real/cli/flags.h"
#include "real/cli/output.h"
#include "real/cli/runner.h"
#include "real/cli/shell.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/supervisor.h"
#include "real/grpc/channel.h"
#include "real/grpc/client_tls.h"
#include "real/grpc/credentials.h"

int main(int argc, char** argv) {
  using namespace pawl::real::cli;
  if (argc > 2 && std::string_view(argv[1]) == kSupervise)
    return supervise(std::span(argv + 2, static_cast<std::size_t>(argc) - 2));
  pawl::real::ResolverChoice::use_c_library();
  pawl::real::keep_openssl_at_exit();
  const SignalHandlers broken_pipes({SIGPIPE}, [](int) {});
  // With SIGCHLD ignored, the kernel would discard the exit status of children.
  std::signal(SIGCHLD, SIG_DFL);
  if (argc > 1 && std::string_view(argv[1]) == "certs") return run_certs(argc - 1, argv + 1);
  if (argc > 2 && std::string_view(argv[1]) == kComplete) {
    const std::vector<std::string> before(argv + 2, argv + argc - 1);
    std::string text = before.empty() && std::string_view("certs").starts_with(argv[2]) ? "certs\n" : "";
    for (const std::string& word : completions(before, argv[argc - 1])) text += word + "\n";
    return write_out(text, 0);
  }
  const auto flags = read_flags(argc, argv);
  if (!flags) {
    const bool is_help = flags.error().exit_code == 0;
    if (is_help)
      fmt::print("{}\n", flags.error().what);
    else
      write_error("pawl: " + flags.error().what + "\n");
    return flags.error().exit_code;
  }
  if (const auto logged_in = log_in(flags->login); !logged_in) {
    write_error(fmt::format("pawl: {}\n", logged_in.error()));
    return pawl::real::kExitUsage;
  }
  if (const auto secured = pawl::real::api::configure_client_tls(flags->tls); !secured) {
    write_error(fmt::format("pawl: {}\n", secured.error()));
    return pawl::real::kExitUsage;
  }
  if (flags->needs_tls && !pawl::real::api::channel_tls()) {
    write_error("pawl: an https:// endpoint needs the cluster's CA certificate: pass --tls-ca FILE\n");
    return pawl::real::kExitUsage;
  }
  if (flags->is_insecure) pawl::real::api::allow_cleartext();
  if (const auto safe = pawl::real::api::check_login(flags->endpoints); !safe) {
    write_error(fmt::format("pawl: {}\n", safe.error()));
    return pawl::real::kExitUsage;
  }
  Runner runner(*flags);
  return flags->command ? runner.run(*flags->command) : runner.finish(run_shell(runner, flags->keeps_going));
}
