#include "real/cli/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/wire/utf8.h"
#include "real/cli/access_command.h"
#include "real/cli/etcd/command.h"
#include "real/cli/help.h"
#include "real/cli/option_mistakes.h"
#include "real/cli/resume_command.h"
#include "real/cli/script_command.h"
#include "real/cli/store_command.h"
#include "real/cli/suggestion.h"
#include "real/cli/transact_command.h"
#include "real/cli/transfer_command.h"
#include "real/cli/usages.h"

namespace pawl::real::cli {
namespace {

/// As long as an election may take.
constexpr Duration kForYears = seconds(std::int64_t{10} * 365 * 24 * 3600);
constexpr const char* kTimestamps = "timestamps";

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
  std::optional<std::string> zone;
  std::optional<bool> cycle;
  bool clock = false;
  bool create = false;
  bool in_memory = false;
  bool force = false;
  bool forget = false;
  bool expirable = false;
  bool rewind = false;
  bool yes = false;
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
    bool* flag = nullptr;
    if (word == "--force" && (usage.verb == Verb::Init || usage.verb == Verb::Takeover)) flag = &sorted.force;
    if (word == "--forget" && usage.verb == Verb::Takeover) flag = &sorted.forget;
    if (word == "--expirable" && usage.verb == Verb::Create) flag = &sorted.expirable;
    if (word == "--rewind" && alters) flag = &sorted.rewind;
    if (flag != nullptr) {
      *flag = true;
      continue;
    }
    if (word == "--yes" && usage.verb == Verb::Delete) {
      sorted.yes = true;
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
    if (word == "--in-memory" && usage.arguments.contains(word)) {
      sorted.in_memory = true;
      continue;
    }
    const bool locks = usage.verb == Verb::Lock && usage.word != kElect;
    if ((word == "--shared" || word == "--slots") && locks && sorted.slots)
      return wrong("the holder limit is given twice: use either --slots N or --shared");
    if (word == "--shared" && locks) {
      sorted.slots = std::to_string(kLockHoldersMax);
      continue;
    }
    if (word.starts_with(kJoinedKeyOption) && usage.arguments.contains("--idempotency-key")) {
      sorted.key = word.substr(kJoinedKeyOption.size());
      continue;
    }
    std::optional<std::string>* value = nullptr;
    if (word == "--initial" && may_create) value = &sorted.initial;
    if (word == "--restart" && alters) value = &sorted.restart;
    if (word == "--increment" && alters) value = &sorted.increment;
    if (word == "--min" && has_parameters) value = &sorted.min;
    if (word == "--max" && has_parameters) value = &sorted.max;
    if (word == "--idempotency-key" && usage.arguments.contains("--idempotency-key")) value = &sorted.key;
    if (word == "--to" && usage.verb == Verb::Leader) value = &sorted.to;
    if (word == "--owner" && usage.arguments.find("--owner") != std::string_view::npos) value = &sorted.owner;
    if (word == "--zone" && usage.verb == Verb::Health) value = &sorted.zone;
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
  to.rewind = arguments.rewind;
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
    case Verb::VerifyBackup:
    case Verb::Alter: return {1, 1};
    case Verb::Help:
    case Verb::List:
    case Verb::Top:
    case Verb::ListSpaces:
    case Verb::ListLocks: return {0, 1};
    case Verb::Member:
    case Verb::Leader: return {1, 3};
    case Verb::Group: return {1, 4};
    case Verb::Takeover:
    case Verb::Health: return {0, SIZE_MAX};
    case Verb::Transact:  // it reads its words itself
    case Verb::Resume:
    case Verb::Export:
    case Verb::Import:
    case Verb::Etcd:
    case Verb::Backup:
    case Verb::Status:
    case Verb::Init:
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
    case Verb::Health: return read_health_words(arguments.plain, arguments.zone);
    case Verb::Init: return MemberCommand{.address = {}, .is_forced = arguments.force};
    case Verb::Takeover:
      for (const std::string& word : arguments.plain)
        if (const auto address = parse_address(word); !address) return wrong(address.error());
      return MemberCommand{.address = {},
                           .is_forced = arguments.force,
                           .old_addresses = arguments.plain,
                           .forgets = arguments.forget};
    case Verb::Upgrade: return read_upgrade_words(arguments.plain);
    default: return std::nullopt;
  }
}

/// For an idempotency key that was given as the last argument, which is easily done by mistake.
std::string note_on_plain_key(const Command& command) {
  const std::string& key = *command.key;
  std::string note = fmt::format(
      "'{}' is taken as the idempotency key, so a repetition returns the same result and changes nothing",
      key);
  if (command.verb == Verb::Delete) note += fmt::format("; only '{}' is deleted", command.name);
  if (command.verb == Verb::Next && parse_number("", key).value_or(0) > 0)
    note += fmt::format("; for {} values, use reserve-sequence", key);
  return note + " (--idempotency-key avoids this note)";
}

std::expected<Command, std::string> read_command_words(std::span<const std::string> words,
                                                       StandardInput input) {
  const Usage* usage = usage_of(words.front());
  if (const StoreSyntax* syntax = find_store_command(words); usage == nullptr && syntax != nullptr)
    return parse_store_command(*syntax, words.subspan(syntax->word_count()), input);
  if (auto help = parse_subcommand_help(words)) return *std::move(help);
  if (usage == nullptr) return unknown_command(words.front());
  if (usage->verb == Verb::Access) return parse_access_command(words);
  if (usage->verb == Verb::Run) return parse_run_command(words.subspan(1), input);
  if (usage->verb == Verb::Transact) return read_transact_words(words.subspan(1), input);
  if (usage->verb == Verb::Etcd) return parse_etcd_command(words.subspan(1));
  if (usage->verb == Verb::Resume) return parse_resume_command(words.subspan(1));
  if (usage->verb == Verb::Export || usage->verb == Verb::Import || usage->verb == Verb::Backup)
    return parse_transfer_command(*usage, words.subspan(1), input);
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
  if (usage->verb == Verb::Top) {
    command.count = parse_number("", plain.empty() ? "10" : plain.front()).value_or(0);
    if (command.count < 1) return wrong("the count must be a positive number; " + how_to(*usage));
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
  command.is_confirmed = arguments->yes;
  command.is_expirable = arguments->expirable;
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
  command.lock.in_memory = arguments->in_memory;
  if (arguments->in_memory && usage->verb == Verb::Lock && plain.size() == 1)
    command.lock.lease = kEphemeralLeaseMax;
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
  if (!plain.empty()) command.name = plain.front();
  const bool takes_plain_key = usage->verb == Verb::Next || usage->verb == Verb::Reserve ||
                               usage->verb == Verb::Delete || usage->verb == Verb::Timestamp;
  if (takes_plain_key && plain.size() == most) {
    if (command.key) return wrong("the idempotency key is given twice");
    command.key = plain[most - 1];
    if (std::ranges::count(words.first(words.size() - 1), "--") == 0)
      if (auto valid = refuse_option_as_key(*command.key); !valid) return wrong(valid.error());
    command.notes.push_back(note_on_plain_key(command));
  }
  return command;
}

}  // namespace

std::expected<Command, std::string> parse_command(std::span<const std::string> words, StandardInput input) {
  if (auto valid = refuse_options_as_keys(words); !valid) return wrong(valid.error());
  auto command = read_command_words(words, input);
  if (command) std::ranges::move(notes_on_options(words), std::back_inserter(command->notes));
  return command;
}

machine::Operation operation_of(const Command& command) {
  switch (command.verb) {
    case Verb::Create:
      return machine::SequenceCreate{
          .name = command.name, .parameters = command.parameters, .is_expirable = command.is_expirable};
    case Verb::Next:
    case Verb::Reserve: {
      const machine::SequenceReserve reserve{
          command.name, command.count,
          command.creates ? machine::OnMissing::Create : machine::OnMissing::Refuse};
      if (!command.initial) return reserve;
      return machine::Transaction{
          {},
          {machine::SequenceCreate{
               .name = command.name, .parameters = {.initial = *command.initial}, .is_expirable = true},
           reserve}};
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
