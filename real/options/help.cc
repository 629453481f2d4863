#include "real/options/help.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/base/help_layout.h"
#include "real/options/numbers.h"

namespace pawl::real {
namespace {

struct OfflineCommand {
  std::string_view name;
  std::string_view summary;
  std::string_view example;
};

constexpr auto kOfflineCommands = std::to_array<OfflineCommand>({
    {"restore", "create a new cluster from a backup file or an archive",
     "--into /var/lib/pawl-new pawl.backup"},
    {"recover", "create a new cluster from the data directories that survive the loss of a majority",
     "--into /var/lib/pawl-new /old/node-2 /old/node-3"},
    {"inspect", "verify the data directory of a stopped node", "/var/lib/pawl"},
    {"migrate", "convert the data directories of a stopped cluster from before release 0.5.0",
     "/var/lib/pawl"},
});

struct FlagSubject {
  std::string_view title;
  /// Separated by spaces. The subject without any takes the flags that no other one lists.
  std::string_view flags;
};

constexpr auto kOptionSubjects = std::to_array<FlagSubject>({
    {"General", ""},
    {"Data directory", "--data --storage --readmit --confirm"},
    {"Cluster",
     "--id --members --join --alone --cluster --groups --zone --force-addresses --force-bootstrap"},
    {"Ports", "--peer --grpc --resp --rest --etcd --http --advertise-grpc --advertise-resp --advertise-etcd"},
    {"Redis protocol", "--resp-mode --resp-create --resp-incr-keys"},
    {"Security",
     "--tls-cert --tls-key --tls-ca --tls-mode --tls-client-cert --init-user --insecure --allow-host"},
});

constexpr auto kLimitSubjects = std::to_array<FlagSubject>({
    {"Elections and replication",
     "--bootstrap-level --election-ms --heartbeat-ms --forward-ms --follow-requests --follow-seconds "
     "--log-entries --log-mb --state-mb-per-second"},
    {"Idempotency records",
     "--remembered-keys --remembered-free-keys --remembered-seconds --remembered-answer-bytes"},
    {"Keys and memory", "--quota-mb --cache-mb --range-mb --history-seconds --history-mb --ephemeral-mb"},
    {"Disk", "--disk-quota-mb --disk-warning-mb --disk-patience-ms --scrub-seconds"},
    {"Connections",
     "--resp-connections --grpc-connections --etcd-connections --rest-connections --http-connections "
     "--idle-seconds --keepalive-seconds --connection-age-seconds --drain-seconds"},
    {"Overload",
     "--waiting-requests --waiting-mb --client-mb --clients-mb --all-clients-mb --unread-seconds "
     "--half-sent-seconds --http-seconds --grpc-calls --grpc-listings --grpc-streams --grpc-message-mb "
     "--grpc-memory-mb"},
    {"Monitoring", "--ready-ms --slow-request-ms"},
    {"etcd API", "--etcd-history-seconds --etcd-history-revisions --max-txn-ops"},
    {"Other limits", ""},
});

constexpr std::string_view kIntroduction =
    "pawld is a node of the pawl coordination service. Without flags it runs a single-node cluster, with its "
    "data in ./pawl-data.\n"
    "\n"
    "Usage: pawld [OPTIONS], or pawld COMMAND [ARGUMENTS]\n"
    "\n"
    "Examples:\n"
    "  pawld --dev\n"
    "  pawld --id 1 --members 1=a:7421,2=b:7421,3=c:7421 --insecure\n"
    "  pawld --config /etc/pawl/pawld.conf\n"
    "\n"
    "Commands:\n";

constexpr std::string_view kLimitsIntroduction =
    "\nLimits and timeouts:\n"
    "The remaining flags show their (range) and [default]. SIGHUP reads those that are marked \"reloads\" "
    "again from the configuration file. Under a cgroup memory limit below 4 GiB, the default memory budgets "
    "shrink in proportion.\n";

bool is_limit(const FlagHelp& flag) {
  return std::ranges::count(kNumberOptions, std::string_view(flag.names).substr(2), &NumberOption::name) != 0;
}

const FlagSubject& subject_of(const FlagHelp& flag) {
  const std::span<const FlagSubject> subjects =
      is_limit(flag) ? std::span<const FlagSubject>(kLimitSubjects) : kOptionSubjects;
  for (const FlagSubject& subject : subjects)
    if (fmt::format("{} ", subject.flags).contains(flag.names + " ")) return subject;
  return *std::ranges::find(subjects, std::string_view(), &FlagSubject::flags);
}

std::string flag_sections(std::span<const FlagSubject> subjects, std::span<const FlagHelp> flags) {
  std::string text;
  for (const FlagSubject& subject : subjects) {
    std::string rows;
    for (const FlagHelp& flag : flags)
      if (&subject_of(flag) == &subject)
        rows += fmt::format("  {} {}  {}\n", flag.names, flag.value_type, flag.description);
    if (!rows.empty()) text += fmt::format("\n{}:\n{}", subject.title, rows);
  }
  return text;
}

}  // namespace

std::string server_help(std::span<const FlagHelp> flags) {
  std::string text(kIntroduction);
  for (const OfflineCommand& command : kOfflineCommands)
    text += fmt::format("  {}  {}\n", command.name, command.summary);
  text += "\nThe commands work on files and start no node. pawld COMMAND --help shows their options.\n";
  text += flag_sections(kOptionSubjects, flags);
  text += kLimitsIntroduction;
  text += flag_sections(kLimitSubjects, flags);
  text.pop_back();
  return lay_out_help(text);
}

std::string offline_command_help(std::string_view command, std::string_view usage) {
  std::string text(usage);
  for (const OfflineCommand& it : kOfflineCommands)
    if (it.name == command) text += fmt::format("\n\nExample:\n  pawld {} {}", it.name, it.example);
  return lay_out_help(text);
}

}  // namespace pawl::real
