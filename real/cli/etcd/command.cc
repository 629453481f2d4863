#include "real/cli/etcd/command.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <map>
#include <nlohmann/json.hpp>

#include "core/base/address.h"
#include "core/base/plural.h"
#include "real/cli/etcd/copier.h"
#include "real/cli/etcd/size_check.h"
#include "real/cli/output.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/usages.h"

namespace pawl::real::cli {
namespace {

using etcd_import::Failure;

std::expected<void, std::string> read_endpoints(const std::string& list, EtcdCommand& command) {
  bool has_plain_url = false;
  for (std::string endpoint : std::vector<std::string>(absl::StrSplit(list, ','))) {
    command.uses_tls = command.uses_tls || endpoint.starts_with("https://");
    has_plain_url = has_plain_url || endpoint.starts_with("http://");
    if (endpoint.starts_with("https://") || endpoint.starts_with("http://"))
      endpoint.erase(0, endpoint.find('/') + 2);
    if (endpoint.ends_with('/')) endpoint.pop_back();
    if (!parse_address(endpoint))
      return std::unexpected(fmt::format("'{}' is no address of etcd; write HOST:PORT", endpoint));
    command.endpoints.push_back(std::move(endpoint));
  }
  if (has_plain_url && command.uses_tls) return std::unexpected("an http:// address cannot be used with TLS");
  return {};
}

/// Notices SIGUSR1, and Enter on a terminal.
class FinishRequest {
 public:
  FinishRequest() { is_signalled = 0; }

  static bool is_interactive() {
    return ::isatty(STDIN_FILENO) != 0 && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
  }
  /// Waits a moment for it.
  static bool has_come() {
    pollfd input{.fd = is_interactive() ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0};
    std::array<char, 256> line{};
    return is_signalled != 0 ||
           (::poll(&input, 1, 100) > 0 && ::read(STDIN_FILENO, line.data(), line.size()) > 0);
  }

 private:
  static inline volatile std::sig_atomic_t is_signalled = 0;
  SignalHandlers handlers_{{SIGUSR1}, [](int) { is_signalled = 1; }};
};

/// Before anything is changed.
void check_target(const store::SpaceReply& space, etcd_import::Source& source, etcd_import::Target& target) {
  const auto refuse = [](const std::string& reason) {
    throw Failure{{ErrorCode::Conflict, reason + "; import into a new cluster"}};
  };
  if (space.keys != 0) refuse(fmt::format("pawl's space etcd already holds {}", quantity(space.keys, "key")));
  target.for_each_lease([&](const etcd::Lease&) { refuse("pawl's etcd port already has leases"); });
  const std::uint64_t revision = source.header().revision;
  // The keys need a revision at which nobody has seen the space empty.
  if (space.revision > revision || (space.revision == revision && revision > 1))
    refuse(fmt::format("pawl's space etcd has already issued revision {}, and etcd is at {}", space.revision,
                       revision));
}

void follow(etcd_import::Copier& copier) {
  write_error(
      fmt::format("pawl: the keys are copied; following etcd's changes. Stop etcd's clients, then {}run "
                  "`kill -USR1 {}`\n",
                  FinishRequest::is_interactive() ? "press Enter or " : "", ::getpid()));
  while (!FinishRequest::has_come()) copier.follow();
}

int report(const Flags& flags, const nlohmann::ordered_json& fields, const std::string& text) {
  return write_out((flags.format == Format::Json ? fields.dump() : text) + "\n", 0, true);
}

int import_etcd(etcd_import::Target& target, const Flags& flags, const EtcdCommand& command) {
  const FinishRequest finish_request;
  const store::SpaceReply space = target.describe();
  etcd_import::Source source(command, flags.timeout);
  if (!space.importing) check_target(space, source, target);
  if (!space.importing || command.is_dry_run) {
    const etcd_import::Sizes sizes =
        etcd_import::check_sizes(source, flags, space.importing ? space.bytes : 0);
    if (command.is_dry_run)
      return report(flags, {{"keys", sizes.keys}, {"bytes", sizes.payload_bytes}, {"leases", sizes.leases}},
                    fmt::format("{} of {} and {} fit; nothing was changed", quantity(sizes.keys, "key"),
                                quantity(sizes.payload_bytes, "byte"), quantity(sizes.leases, "lease")));
  }
  try {
    etcd_import::Copier copier(source, target);
    copier.catch_up();
    if (command.follows) follow(copier);
    const etcd_import::Copier::Result done = copier.finish();
    if (done.source_revision > done.revision)
      write_error(fmt::format(
          "pawl: etcd has moved on to revision {}; its changes after revision {} are not copied\n",
          done.source_revision, done.revision));
    return report(flags, {{"keys", done.keys}, {"leases", done.leases}, {"revision", done.revision}},
                  fmt::format("imported {} and {}; both sides were equal at revision {}",
                              quantity(done.keys, "key"), quantity(done.leases, "lease"), done.revision));
  } catch (Failure& failure) {
    if (target.is_importing())
      failure.error.detail +=
          ". The import is not finished: repeat the command to resume it, or run `pawl etcd import "
          "--abandon`";
    throw;
  }
}

}  // namespace

std::expected<Command, std::string> parse_etcd_command(std::span<const std::string> words) {
  const auto wrong = [](const std::string& what) {
    return std::unexpected(fmt::format("{}; usage: etcd {}", what, usage_of("etcd")->arguments));
  };
  if (words.empty() || words.front() != "import") return wrong("the only subcommand is import");
  EtcdCommand command;
  const std::map<std::string, bool*> switches{
      {"--follow", &command.follows}, {"--dry-run", &command.is_dry_run}, {"--abandon", &command.abandons}};
  const std::map<std::string, std::string*> options{{"--source-ca", &command.tls.ca},
                                                    {"--source-cert", &command.tls.cert},
                                                    {"--source-key", &command.tls.key},
                                                    {"--source-user", &command.user},
                                                    {"--source-password-file", &command.password_file}};
  std::string source;
  for (std::size_t at = 1; at < words.size(); ++at) {
    const std::string& word = words[at];
    const std::size_t equals = word.find('=');
    if (switches.contains(word)) {
      *switches.at(word) = true;
    } else if (const auto option = options.find(word.substr(0, equals)); option != options.end()) {
      *option->second = equals != std::string::npos ? word.substr(equals + 1)
                        : ++at < words.size()       ? words[at]
                                                    : "";
      if (option->second->empty()) return wrong(option->first + " needs a value");
    } else if (word.starts_with('-') || !source.empty()) {
      return wrong(fmt::format("unexpected argument '{}'", word));
    } else {
      source = word;
    }
  }
  if (command.abandons ? words.size() != 2 : source.empty())
    return wrong(command.abandons ? "--abandon takes no other argument" : "the address of etcd is missing");
  if (command.follows && command.is_dry_run) return wrong("--follow cannot be combined with --dry-run");
  if (command.tls.cert.empty() != command.tls.key.empty())
    return wrong("give both --source-cert and --source-key");
  if (command.user.empty() && !command.password_file.empty())
    return wrong("--source-password-file needs --source-user");
  command.uses_tls = !command.tls.ca.empty() || !command.tls.cert.empty();
  if (!command.abandons)
    if (auto read = read_endpoints(source, command); !read) return std::unexpected(read.error());
  Command result;
  result.verb = Verb::Etcd;
  result.etcd = std::make_shared<const EtcdCommand>(std::move(command));
  return result;
}

std::expected<int, Error> run_etcd_command(api::Session& session, const Flags& flags,
                                           const EtcdCommand& command) try {
  etcd_import::Target target(session, flags.timeout);
  if (!command.abandons) return import_etcd(target, flags, command);
  if (!target.describe().importing)
    return std::unexpected(Error{ErrorCode::NotFound, "no import is under way"});
  const std::uint64_t deleted = target.abandon();
  return report(flags, {{"deleted", deleted}},
                fmt::format("the import is abandoned; {} {} deleted", quantity(deleted, "key"),
                            deleted == 1 ? "was" : "were"));
} catch (const Failure& failure) {
  return std::unexpected(failure.error);
}

}  // namespace pawl::real::cli
