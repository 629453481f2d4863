#include "real/cli/help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/help_layout.h"
#include "real/base/defaults.h"
#include "real/cli/command.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {
namespace {

constexpr std::string_view kTopics[] = {"Keys",    "Streams",  "Sequences", "Locks", "Transactions",
                                        "Cluster", "Recovery", "Security",  "Shell"};

/// Each belongs to the command with which it begins.
constexpr std::string_view kExamples[] = {
    "get config/mode",
    "exists config/mode",
    "set config/mode fast --ttl 1h",
    "delete config/mode --if-value fast",
    "extend config/mode --ttl 30m",
    "increment seats -1",
    "append journal ' done'",
    "scan config/ --limit 20",
    "delete-range cache/",
    "get-space app",
    "list-spaces ranged:",
    "compact app --revision 100",
    "delete-space app",
    "delete-counter jobs/",
    "watch --prefix config/",
    "range list ranged:users",
    "range split ranged:users m",
    "range merge ranged:users m",
    "range move ranged:users m --group 3",
    "stream create orders --partitions 4 --retention 7d",
    "stream delete orders",
    "stream list",
    "stream describe orders --consumer billing",
    "stream append orders placed paid --record-key customer-7",
    "stream read orders --follow",
    "stream commit orders billing 42 --partition 0",
    "stream trim orders 1000 --partition 0",
    "create-sequence invoices 1000 1 --max 9999",
    "next-sequence invoices --idempotency-key order-17",
    "reserve-sequence invoices 100",
    "batch-sequences invoices 1 shipments 3",
    "timestamp events",
    "get-sequence invoices",
    "delete-sequence invoices",
    "alter-sequence invoices --restart 5000",
    "list-sequences inv",
    "transact if key seats number gt 0 then increment seats -1",
    "begin",
    "commit --idempotency-key order-17",
    "rollback",
    "run transfer.lua --script-key alice --script-key bob 10",
    "lock deploy 30s --wait 5m -- ./deploy.sh",
    "elect scheduler 10s -- ./scheduler",
    "extend-lock deploy 1m --token 7",
    "unlock deploy --token 7",
    "get-lock deploy",
    "watch-lock scheduler",
    "list-locks jobs/",
    "status",
    "init",
    "takeover",
    "health 2",
    "top 5",
    "member add 4",
    "leader transfer --to 2",
    "group replicas 5",
    "upgrade status",
    "user grant alice billing",
    "role grant billing read,write invoices/",
    "auth enable",
    "inspect /var/lib/pawl",
    "backup /var/lib/pawl-backups --follow --keep 7d",
    "verify-backup pawl.backup",
    "resume sequence invoices 5000",
    "export shop/ --as-of 2030-01-31T14:04:00Z",
    "import shop.jsonl --dry-run",
    "etcd import etcd-1:2379,etcd-2:2379 --follow",
    "help lock",
    "quit",
};

std::string_view first_word(std::string_view words) { return words.substr(0, words.find(' ')); }

std::string_view topic_of(const Usage& usage) {
  if (first_word(usage.word) == "stream") return "Streams";
  if (usage.word.contains("sequence") || usage.verb == Verb::Timestamp) return "Sequences";
  if (usage.word.contains("lock") || usage.verb == Verb::Lock) return "Locks";
  switch (usage.verb) {
    case Verb::Store:
    case Verb::ListSpaces:
    case Verb::Watch: return "Keys";
    case Verb::Transact:
    case Verb::Begin:
    case Verb::Commit:
    case Verb::Rollback:
    case Verb::Run: return "Transactions";
    case Verb::Inspect:
    case Verb::Backup:
    case Verb::VerifyBackup:
    case Verb::Export:
    case Verb::Import:
    case Verb::Etcd:
    case Verb::Resume: return "Recovery";
    case Verb::Access: return "Security";
    case Verb::Help:
    case Verb::Quit: return "Shell";
    default: return "Cluster";
  }
}

void add_once(std::vector<std::string>& words, std::string_view word) {
  if (std::ranges::count(words, word) == 0) words.emplace_back(word);
}

std::string examples_of(std::string_view command, Verb verb) {
  const bool needs_shell =
      verb == Verb::Begin || verb == Verb::Commit || verb == Verb::Rollback || verb == Verb::Quit;
  std::string text;
  for (const std::string_view example : kExamples)
    if (example == command || example.starts_with(std::string(command) + " "))
      text += fmt::format("  {} {}\n", needs_shell ? "pawl>" : "pawl", example);
  return text.empty() ? "" : "\nExample:\n" + text;
}

std::string command_list() {
  std::string text;
  for (const std::string_view topic : kTopics) {
    text += fmt::format("{}{}:\n", text.empty() ? "" : "\n", topic);
    for (const Usage& usage : usages())
      if (topic_of(usage) == topic && !usage.meaning.empty())
        text += fmt::format("{} {}\n{}", usage.word, usage.arguments, wrap_words("    ", usage.meaning, 4));
  }
  return text;
}

}  // namespace

std::string overview_text() {
  std::string text = "Usage: pawl [OPTIONS] COMMAND [ARGUMENTS]     Without a command, starts a shell.\n\n";
  for (const std::string_view topic : kTopics) {
    std::vector<std::string> commands;
    for (const Usage& usage : usages())
      if (topic_of(usage) == topic && !usage.meaning.empty()) add_once(commands, first_word(usage.word));
    if (topic == "Security") commands.emplace_back("certs");
    text += wrap_words(fmt::format("  {:<14}", topic), fmt::format("{}", fmt::join(commands, " ")), 16);
  }
  return text + fmt::format(
                    "\n"
                    "  --endpoints HOST:PORT,...  gRPC addresses [PAWL_ENDPOINTS, or {}]\n"
                    "  --format text|json         output format [text]\n"
                    "  --timeout DURATION         per command, including retries [10s]\n\n"
                    "pawl COMMAND --help shows a command's options and an example.\n"
                    "pawl --help-all shows all options (login, TLS), all commands and the exit codes.",
                    kDefaultGrpcAddress);
}

std::string help_text(std::string_view word) {
  if (word.empty()) return command_list();
  if (const StoreSyntax* syntax = find_store_command(word))
    return store_help(*syntax) + examples_of(syntax->word, Verb::Store);
  const auto all = usages();
  const auto usage = std::ranges::find(all, word == "exit" ? "quit" : word, &Usage::word);
  if (usage == all.end()) return subcommand_help(word) + examples_of(word, Verb::Store);
  std::string text =
      fmt::format("usage: {} {}\n{}", usage->word, usage->arguments, wrap_words("    ", usage->meaning, 4));
  if (usage->arguments.contains("LEASE")) text += "\nA duration has a unit, as in 500ms, 10s or 1h30m.\n";
  return text + examples_of(usage->word, usage->verb);
}

std::vector<std::string> command_words() {
  std::vector<std::string> words;
  for (const Usage& usage : usages()) add_once(words, first_word(usage.word));
  return words;
}

std::vector<std::string> options_in(std::string_view text) {
  std::vector<std::string> options;
  for (std::size_t at = text.find("--"); at != std::string_view::npos; at = text.find("--", at + 2)) {
    const std::string_view rest = text.substr(at);
    const std::string_view option =
        rest.substr(0, rest.find_first_not_of("-abcdefghijklmnopqrstuvwxyz0123456789"));
    if (option.size() > 2) add_once(options, option);
  }
  return options;
}

}  // namespace pawl::real::cli
