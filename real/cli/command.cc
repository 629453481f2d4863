#include "real/cli/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/wire/utf8.h"
#include "real/cli/access_command.h"
#include "real/cli/help.h"
#include "real/cli/resume_command.h"
#include "real/cli/script_command.h"
#include "real/cli/store_command.h"
#include "real/cli/suggestion.h"
#include "real/cli/transact_command.h"

namespace pawl::real::cli {
namespace {

constexpr std::string_view kElect = "elect";
/// As long as an election may take.
constexpr Duration kForYears = seconds(std::int64_t{10} * 365 * 24 * 3600);
constexpr const char* kTimestamps = "timestamps";

constexpr std::array<Usage, 37> kUsages{{
    {Verb::Create, "create-sequence",
     "NAME [INITIAL [INCREMENT [MAX]]] [--min N] [--max N] [--cycle] [--clock] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT]",
     "create a sequence whose first value is INITIAL (0) + INCREMENT (1); --clock, without other parameters, "
     "creates a timestamp sequence"},
    {Verb::Next, "next-sequence",
     "NAME [--create [--initial N]] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate the next value; --create atomically creates a missing sequence, with first value N (0) + 1; "
     "--guard requires that LOCK is held under TOKEN"},
    {Verb::Reserve, "reserve-sequence",
     "NAME COUNT [--create [--initial N]] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate a range of COUNT values"},
    {Verb::Batch, "batch-sequences",
     "NAME COUNT [NAME COUNT ...] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate values from several sequences atomically"},
    {Verb::Transact, "transact",
     "[if CONDITION [and ...] then] STEP [and ...] [else [STEP [and ...]]] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT]",
     "run the steps of one branch atomically; without else, a failed condition is an error. CONDITION is "
     "'SEQUENCE value|revision|incarnation RELATION N', 'key KEY exists|missing', 'key KEY unchanged-since "
     "TIME' or "
     "'key KEY value|number|revision|create-revision|version|session RELATION X'. RELATION is = "
     "!= < <= > >=, or eq ne lt le gt ge; STEP is a key command such as set or get, or create-, next-, "
     "reserve-, get-, delete- or alter-sequence, "
     "or timestamp, followed by a NAME"},
    {Verb::Begin, "begin", "",
     "in the shell: start a transaction; key and sequence commands then read a snapshot and buffer their "
     "writes"},
    {Verb::Commit, "commit", "[--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "apply the transaction's writes, unless something that it read has changed"},
    {Verb::Rollback, "rollback", "", "discard the transaction"},
    {Verb::Run, "run", "FILE [--script-key KEY]... [ARG]... [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "run a Lua script as one transaction; each --script-key adds to its KEYS, and each ARG to its ARGV"},
    {Verb::Timestamp, "timestamp", "[NAME] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate a strictly increasing timestamp, in microseconds since 1970; NAME defaults to 'timestamps'"},
    {Verb::Get, "get-sequence", "NAME", "show a sequence"},
    {Verb::Delete, "delete-sequence", "NAME [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "delete a sequence"},
    {Verb::Alter, "alter-sequence",
     "NAME [--restart N] [--increment N] [--min N] [--max N] [--cycle] [--no-cycle] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT]",
     "change a sequence's parameters; --restart N makes N the next value"},
    {Verb::List, "list-sequences", "[PREFIX]", "list all sequences, or those that start with PREFIX"},
    {Verb::Lock, "lock",
     "NAME [LEASE] [--wait DURATION] [--slots N] [--shared] [--owner OWNER] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT] "
     "[--ephemeral] [-- COMMAND...]",
     "acquire a lock (default lease 30s); --wait queues for it; --slots allows N holders; --shared "
     "shares it with other --shared holders; --guard attaches it to a session lock, and without LEASE it "
     "lasts as long as that lock; with COMMAND, hold the lock while COMMAND runs, then release it; "
     "--ephemeral changes nothing, because locks are always replicated"},
    {Verb::Lock, kElect, "NAME [LEASE] [--owner OWNER] -- COMMAND...",
     "wait without a timeout to win the election NAME, then run COMMAND; watch-lock shows the winner"},
    {Verb::ExtendLock, "extend-lock", "NAME LEASE [--token N] [--owner OWNER] [--idempotency-key TEXT]",
     "renew a lock's lease, starting now; --owner changes the owner name"},
    {Verb::Unlock, "unlock", "NAME [--token N] [--idempotency-key TEXT]", "release a lock"},
    {Verb::GetLock, "get-lock", "NAME", "show the first holder of a lock; list-locks shows all holders"},
    {Verb::WatchLock, "watch-lock", "NAME [--times N]",
     "show the holder of a lock, then every change of holder or owner name"},
    {Verb::ListLocks, "list-locks", "[PREFIX]",
     "list lock holders and waiters; `unlock NAME --token N` removes one"},
    {Verb::Status, "status", "", "show the status of each node"},
    {Verb::Access, "user",
     "list | add|passwd|delete NAME | grant|revoke NAME ROLE | add-token|delete-token NAME LABEL",
     "manage users; add and passwd prompt, or take --new-password-file FILE or --no-password"},
    {Verb::Access, "role", "list | add|delete NAME | grant|revoke NAME RIGHTS PREFIX [--space SPACE]",
     "manage roles; RIGHTS is a list from read,write,allocate,lock,admin"},
    {Verb::Access, "auth", "status|enable|disable", "show or switch access control"},
    {Verb::Health, "health", "[ID ...]",
     "show whether every group serves and which nodes can be stopped; exits with 0 if the cluster is healthy "
     "or, with IDs, if those nodes can be stopped together"},
    {Verb::Member, "member",
     "list | add ID | remove ID | promote ID | replace ID NEW-ID | set-address ID HOST:PORT",
     "list or change the cluster's members; start a new node with --join before adding it"},
    {Verb::Leader, "leader", "transfer [--to ID] | priority ID N",
     "transfer leadership, or set a node's priority (default 1); an available voter with the highest "
     "priority becomes leader"},
    {Verb::Group, "group", "list | move GROUP FROM-ID TO-ID | replicas N",
     "list Raft groups with their slots, nodes and leaders, move a replica, or set the replica count"},
    {Verb::Upgrade, "upgrade", "status | finalize",
     "show each node's feature level, or raise the cluster's level, which rules out a rollback"},
    {Verb::Inspect, "inspect", "DATA-DIR", "verify the data directory of a stopped node (read-only)"},
    {Verb::Backup, "backup", "FILE", "save a consistent backup of the running cluster, for pawld restore"},
    {Verb::VerifyBackup, "verify-backup", "FILE", "check that a backup file is complete and undamaged"},
    {Verb::Resume, "resume",
     "sequence NAME NEXT | sequences --skip COUNT | [new-sequences] [new-spaces] [locks]",
     "after a restore: set a sequence's next value, or end suspensions and list those that remain"},
    {Verb::Help, "help", "[COMMAND]", "list the commands, or show the options of one"},
    {Verb::Quit, "quit", "", "exit the shell (also: exit, Ctrl-D)"},
    {Verb::Quit, "exit", "", ""},
}};

const Usage* usage_of(std::string_view word) {
  const auto at = std::ranges::find(kUsages, word, &Usage::word);
  return at == kUsages.end() ? nullptr : &*at;
}

std::unexpected<std::string> wrong(std::string text) { return std::unexpected(std::move(text)); }

std::unexpected<std::string> unknown_command(const std::string& word) {
  return wrong(fmt::format("unknown command '{}'{}; 'help' lists the commands", wire::to_utf8(word),
                           did_you_mean(word, command_words())));
}

std::string how_to(const Usage& usage) { return fmt::format("usage: {} {}", usage.word, usage.arguments); }

/// The words of a command, sorted: what stands alone, and what an option names.
struct Arguments {
  std::vector<std::string> plain;
  std::optional<std::string> initial;
  std::optional<std::string> restart;
  std::optional<std::string> increment;
  std::optional<std::string> min;
  std::optional<std::string> max;
  std::optional<std::string> key;
  std::optional<std::string> to;
  std::optional<std::string> owner;
  std::optional<std::string> token;
  std::optional<std::string> wait;
  std::optional<std::string> slots;
  std::optional<std::string> guard;
  std::optional<std::string> times;
  std::optional<bool> cycle;
  bool clock = false;
  bool create = false;
  /// What stands behind --.
  std::vector<std::string> program;
};

std::expected<Arguments, std::string> sort_arguments(const Usage& usage, std::span<const std::string> words) {
  Arguments sorted;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--" && usage.verb == Verb::Lock) {
      const auto program = words.subspan(i + 1);
      if (program.empty()) return wrong("-- must be followed by the command to run under the lock");
      sorted.program.assign(program.begin(), program.end());
      break;
    }
    if (word == "--") {
      // Names may begin with dashes.
      sorted.plain.insert(sorted.plain.end(), words.begin() + static_cast<std::ptrdiff_t>(i) + 1,
                          words.end());
      break;
    }
    if (!word.starts_with("--")) {
      sorted.plain.push_back(word);
      continue;
    }
    const bool alters = usage.verb == Verb::Alter;
    const bool has_parameters = usage.verb == Verb::Create || alters;
    if ((word == "--cycle" && has_parameters) || (word == "--no-cycle" && alters)) {
      sorted.cycle = word == "--cycle";
      continue;
    }
    if (word == "--clock" && usage.verb == Verb::Create) {
      sorted.clock = true;
      continue;
    }
    const bool may_create = usage.verb == Verb::Next || usage.verb == Verb::Reserve;
    if (word == "--create" && may_create) {
      sorted.create = true;
      continue;
    }
    if (word == "--ephemeral" && usage.word.contains("lock")) continue;
    const bool locks = usage.verb == Verb::Lock && usage.word != kElect;
    if ((word == "--shared" || word == "--slots") && locks && sorted.slots)
      return wrong("the holder limit is given twice: use either --slots N or --shared");
    if (word == "--shared" && locks) {
      sorted.slots = std::to_string(kLockHoldersMax);
      continue;
    }
    std::optional<std::string>* value = nullptr;
    if (word == "--initial" && may_create) value = &sorted.initial;
    if (word == "--restart" && alters) value = &sorted.restart;
    if (word == "--increment" && alters) value = &sorted.increment;
    if (word == "--min" && has_parameters) value = &sorted.min;
    if (word == "--max" && has_parameters) value = &sorted.max;
    if ((word == "--idempotency-key" || word == "--key") && usage.arguments.contains("--idempotency-key"))
      value = &sorted.key;
    if (word == "--to" && usage.verb == Verb::Leader) value = &sorted.to;
    if (word == "--owner" && usage.arguments.find("--owner") != std::string_view::npos) value = &sorted.owner;
    if (word == "--wait" && locks) value = &sorted.wait;
    if (word == "--slots" && locks) value = &sorted.slots;
    if (word == "--times" && usage.verb == Verb::WatchLock) value = &sorted.times;
    if (word == "--guard" && usage.arguments.find("--guard") != std::string_view::npos) value = &sorted.guard;
    if (word == "--token" && (usage.verb == Verb::ExtendLock || usage.verb == Verb::Unlock))
      value = &sorted.token;
    if (value == nullptr)
      return wrong(fmt::format("{} has no option {}{}; {}", usage.word, word,
                               did_you_mean(word, options_in(usage.arguments)), how_to(usage)));
    if (i + 1 == words.size() || words[i + 1] == "--") return wrong(fmt::format("{} needs a value", word));
    *value = words[++i];
  }
  return sorted;
}

std::expected<void, std::string> read_number(std::string_view what, const std::optional<std::string>& text,
                                             std::optional<std::int64_t>& to) {
  if (!text) return {};
  const auto number = parse_number(what, *text);
  if (!number) return std::unexpected(number.error());
  to = *number;
  return {};
}

std::expected<void, std::string> read_parameters(const Arguments& arguments,
                                                 machine::SequenceParameters& to) {
  const auto plain = [&](std::size_t at) {
    return at < arguments.plain.size() ? std::optional(arguments.plain[at]) : std::nullopt;
  };
  std::optional<std::int64_t> initial;
  std::optional<std::int64_t> increment;
  if (auto read = read_number("the initial value", plain(1), initial); !read) return read;
  if (auto read = read_number("the increment", plain(2), increment); !read) return read;
  if (auto read = read_number("the maximum", plain(3), to.max); !read) return read;
  if (plain(3) && arguments.max) return wrong("the maximum is given twice");
  if (auto read = read_number("--max", arguments.max, to.max); !read) return read;
  if (auto read = read_number("--min", arguments.min, to.min); !read) return read;
  to.initial = initial.value_or(to.initial);
  to.increment = increment.value_or(to.increment);
  to.cycle = arguments.cycle.value_or(false);
  to.follows_clock = arguments.clock;
  return {};
}

std::expected<void, std::string> read_alter(const Arguments& arguments, machine::SequenceAlter& to) {
  if (auto read = read_number("--restart", arguments.restart, to.restart); !read) return read;
  if (auto read = read_number("--increment", arguments.increment, to.increment); !read) return read;
  if (auto read = read_number("--min", arguments.min, to.min); !read) return read;
  if (auto read = read_number("--max", arguments.max, to.max); !read) return read;
  to.cycle = arguments.cycle;
  return {};
}

/// How many plain words a command takes at least and at most.
std::pair<std::size_t, std::size_t> plain_count(Verb verb) {
  switch (verb) {
    case Verb::Create: return {1, 4};
    case Verb::Next:
    case Verb::Delete: return {1, 2};
    case Verb::Reserve: return {2, 3};
    case Verb::Batch: return {2, SIZE_MAX};
    case Verb::Lock: return {1, 2};
    case Verb::ExtendLock: return {2, 2};
    case Verb::Timestamp: return {0, 2};
    case Verb::Unlock:
    case Verb::WatchLock:
    case Verb::GetLock:
    case Verb::Get:
    case Verb::Upgrade:
    case Verb::Inspect:
    case Verb::Backup:
    case Verb::VerifyBackup:
    case Verb::Alter: return {1, 1};
    case Verb::Help:
    case Verb::List:
    case Verb::ListLocks: return {0, 1};
    case Verb::Member:
    case Verb::Leader: return {1, 3};
    case Verb::Group: return {1, 4};
    case Verb::Health: return {0, SIZE_MAX};
    case Verb::Transact:  // it reads its words itself
    case Verb::Resume:
    case Verb::Status:
    case Verb::Store:
    case Verb::Watch:
    case Verb::Access:
    case Verb::Begin:
    case Verb::Commit:
    case Verb::Rollback:
    case Verb::Run:
    case Verb::Quit: return {0, 0};
  }
  std::unreachable();
}

/// None if the verb does not administer the cluster.
std::optional<std::expected<MemberCommand, std::string>> read_admin_words(Verb verb,
                                                                          const Arguments& arguments) {
  switch (verb) {
    case Verb::Member: return read_member_words(arguments.plain);
    case Verb::Group: return read_group_words(arguments.plain);
    case Verb::Leader: return read_leader_words(arguments.plain, arguments.to);
    case Verb::Health: return read_health_words(arguments.plain);
    case Verb::Upgrade: return read_upgrade_words(arguments.plain);
    default: return std::nullopt;
  }
}

}  // namespace

std::span<const Usage> usages() {
  static const std::vector<Usage> all = [] {
    std::vector<Usage> list;
    for (const StoreSyntax& it : store_commands())
      list.push_back({it.step == nullptr ? Verb::Watch : Verb::Store, it.word, it.arguments, it.summary});
    list.insert(list.end(), kUsages.begin(), kUsages.end());
    return list;
  }();
  return all;
}

std::expected<Command, std::string> parse_command(std::span<const std::string> words, StandardInput input) {
  const Usage* usage = usage_of(words.front());
  if (const StoreSyntax* syntax = find_store_command(words); usage == nullptr && syntax != nullptr)
    return parse_store_command(*syntax, words.subspan(syntax->word_count()), input);
  if (auto help = parse_subcommand_help(words)) return *std::move(help);
  if (usage == nullptr) return unknown_command(words.front());
  if (usage->verb == Verb::Access) return parse_access_command(words);
  if (usage->verb == Verb::Run) return parse_run_command(words.subspan(1), input);
  if (usage->verb == Verb::Transact) return read_transact_words(words.subspan(1), input);
  if (usage->verb == Verb::Resume) return parse_resume_command(words.subspan(1));
  for (const std::string& word : std::span(words.begin(), std::ranges::find(words, "--")))
    if (auto valid = require_utf8(word); !valid && usage->verb != Verb::Inspect) return wrong(valid.error());
  if (usage->verb == Verb::Help && words.size() > 1 && usage_of(words[1]) == nullptr &&
      find_store_command(words[1]) == nullptr)
    return unknown_command(words[1]);
  auto arguments = sort_arguments(*usage, words);
  if (!arguments) return std::unexpected(arguments.error());
  std::vector<std::string>& plain = arguments->plain;
  const auto [least, most] = plain_count(usage->verb);
  if (plain.size() < least) return wrong("missing argument; " + how_to(*usage));
  if (plain.size() > most)
    return wrong(fmt::format("unexpected argument '{}'; {}", plain[most], how_to(*usage)));

  Command command{
      .verb = usage->verb, .name = "", .parameters = {}, .alter = {}, .count = 1, .key = arguments->key};
  if (const auto read = read_admin_words(usage->verb, *arguments)) {
    if (!*read) return std::unexpected(read->error());
    command.member = **read;
    return command;
  }
  if (usage->verb == Verb::Create) {
    if (auto read = read_parameters(*arguments, command.parameters); !read)
      return std::unexpected(read.error());
  }
  if (usage->verb == Verb::Alter) {
    if (auto read = read_alter(*arguments, command.alter); !read) return std::unexpected(read.error());
  }
  for (std::size_t at = 0; usage->verb == Verb::Batch && at < plain.size(); at += 2) {
    if (at + 1 == plain.size()) return wrong("a count is missing; " + how_to(*usage));
    const auto count = parse_number("a count", plain[at + 1]);
    if (!count) return std::unexpected(count.error());
    command.transaction.steps.emplace_back(machine::SequenceReserve{plain[at], *count});
  }
  if (usage->verb == Verb::Reserve) {
    const auto count = parse_number("the count", plain[1]);
    if (!count) return std::unexpected(count.error());
    command.count = *count;
  }
  if (arguments->initial && !arguments->create) return wrong("--initial requires --create");
  command.creates = arguments->create;
  if (auto read = read_number("--initial", arguments->initial, command.initial); !read)
    return std::unexpected(read.error());
  if (usage->verb == Verb::Lock || usage->verb == Verb::ExtendLock || usage->verb == Verb::Unlock) {
    auto read =
        read_lock_words(std::span(plain).subspan(1), arguments->wait, arguments->slots, arguments->token);
    if (!read) return std::unexpected(read.error());
    command.lock = *std::move(read);
    command.lock.owner = arguments->owner;
    command.lock.program = std::move(arguments->program);
    // It would be told too late that the other lock is over, and with it this one.
    if (arguments->guard && !command.lock.program.empty())
      return wrong("--guard cannot be used with a command: run the command under the guard lock instead");
    if (arguments->guard && usage->verb == Verb::Lock && plain.size() == 1) command.lock.lease = {};
    if (usage->word == kElect) {
      if (command.lock.program.empty())
        return wrong("elect requires a command after --, as in: elect " + plain.front() + " -- serve");
      command.lock.wait = kForYears;
    }
    // A repetition would be told of the first holding, which may be over.
    if (command.key && (command.lock.wait || !command.lock.program.empty()))
      return wrong("--idempotency-key cannot be used with --wait or a command, which send several requests");
  }
  if (arguments->guard) {
    auto guard = read_guard(*arguments->guard);
    if (!guard) return std::unexpected(guard.error());
    command.guard = *std::move(guard);
  }
  if (arguments->times) {
    const auto times = parse_number("--times", *arguments->times);
    if (!times) return std::unexpected(times.error());
    if (*times < 1) return wrong(fmt::format("--times is {}: must be at least 1", *times));
    command.lock.times = static_cast<std::uint64_t>(*times);
  }
  if (usage->verb == Verb::Timestamp) command.name = kTimestamps;
  const bool takes_plain_key = usage->verb == Verb::Next || usage->verb == Verb::Reserve ||
                               usage->verb == Verb::Delete || usage->verb == Verb::Timestamp;
  if (takes_plain_key && plain.size() == most) {
    if (command.key) return wrong("the idempotency key is given twice");
    command.key = plain[most - 1];
  }
  if (!plain.empty()) command.name = plain.front();
  return command;
}

machine::Operation operation_of(const Command& command) {
  switch (command.verb) {
    case Verb::Create: return machine::SequenceCreate{.name = command.name, .parameters = command.parameters};
    case Verb::Next:
    case Verb::Reserve: {
      const machine::SequenceReserve reserve{
          command.name, command.count,
          command.creates ? machine::OnMissing::Create : machine::OnMissing::Refuse};
      if (!command.initial) return reserve;
      return machine::Transaction{
          {}, {machine::SequenceCreate{command.name, {.initial = *command.initial}}, reserve}};
    }
    case Verb::Timestamp:
      return machine::SequenceReserve{command.name, 1, machine::OnMissing::CreateFollowingClock};
    case Verb::Alter: {
      machine::SequenceAlter alter = command.alter;
      alter.name = command.name;
      return alter;
    }
    case Verb::Batch:
    case Verb::Transact: return command.transaction;
    default: PAWL_CHECK(command.verb == Verb::Delete); return machine::SequenceDelete{command.name};
  }
}

}  // namespace pawl::real::cli
