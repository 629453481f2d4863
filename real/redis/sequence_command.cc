#include "real/redis/sequence_command.h"

#include <array>
#include <initializer_list>
#include <utility>

#include "core/base/overloaded.h"
#include "real/redis/commands.h"
#include "real/redis/lease_command.h"
#include "real/redis/lock_command.h"

namespace pawl::real::resp {
namespace {

using machine::Request;

using Read = std::expected<SequenceCommand, std::string>;

/// As Redis says it.
std::unexpected<std::string> no_integer() {
  return std::unexpected<std::string>("ERR value is not an integer or out of range");
}

/// The words behind the fixed ones: options in any order, each at most once.
struct Options {
  std::optional<std::string> key;
  std::optional<machine::Guard> guard;
  std::optional<std::int64_t> initial, increment, min, max, limit, restart;
  std::optional<std::string> prefix, after;
  std::optional<bool> cycle;
  bool create = false;
  bool clock = false;
  bool with_values = false;
  bool expirable = false;
  bool rewind = false;
};

bool set_once(std::optional<std::int64_t>& option, std::string_view text) {
  if (option) return false;
  option = read_integer(text);
  return option.has_value();
}

bool set_once(std::optional<std::string>& option, std::string_view text) {
  if (option) return false;
  option = std::string(text);
  return true;
}

bool set_valued(Options& options, std::string_view word, std::string_view value) {
  if (is_word(word, "KEY")) return set_once(options.key, value);
  if (is_word(word, "INITIAL")) return set_once(options.initial, value);
  if (is_word(word, "INCREMENT")) return set_once(options.increment, value);
  if (is_word(word, "RESTART")) return set_once(options.restart, value);
  if (is_word(word, "MIN")) return set_once(options.min, value);
  if (is_word(word, "MAX")) return set_once(options.max, value);
  if (is_word(word, "LIMIT")) return set_once(options.limit, value);
  if (is_word(word, "PREFIX")) return set_once(options.prefix, value);
  if (is_word(word, "AFTER")) return set_once(options.after, value);
  return false;
}

bool is_among(std::string_view word, std::initializer_list<std::string_view> allowed) {
  for (const std::string_view each : allowed) {
    if (is_word(word, each)) return true;
  }
  return false;
}

/// Nothing if a word is not among `allowed`, comes twice, or lacks its value.
std::optional<Options> read_options(const Command& command, std::size_t at,
                                    std::initializer_list<std::string_view> allowed) {
  Options options;
  while (at < command.size()) {
    const std::string_view word = command[at++];
    if (!is_among(word, allowed)) return std::nullopt;
    if (is_word(word, "CYCLE") || is_word(word, "NOCYCLE")) {
      if (options.cycle) return std::nullopt;
      options.cycle = is_word(word, "CYCLE");
    } else if (is_word(word, "CREATE")) {
      if (std::exchange(options.create, true)) return std::nullopt;
    } else if (is_word(word, "CLOCK")) {
      if (std::exchange(options.clock, true)) return std::nullopt;
    } else if (is_word(word, "WITHVALUES")) {
      if (std::exchange(options.with_values, true)) return std::nullopt;
    } else if (is_word(word, "EXPIRABLE")) {
      if (std::exchange(options.expirable, true)) return std::nullopt;
    } else if (is_word(word, "REWIND")) {
      if (std::exchange(options.rewind, true)) return std::nullopt;
    } else if (is_word(word, "GUARD")) {
      if (options.guard) return std::nullopt;
      options.guard = read_guard(command, at);
      if (!options.guard) return std::nullopt;
      at += 2;
    } else if (at == command.size() || !set_valued(options, word, command[at++])) {
      return std::nullopt;
    }
  }
  return options;
}

Read read_create(const Command& command) {
  const auto options = read_options(
      command, 2, {"INITIAL", "INCREMENT", "MIN", "MAX", "CYCLE", "CLOCK", "EXPIRABLE", "KEY", "GUARD"});
  if (!options) return std::unexpected(wrong_words(command));
  const machine::SequenceParameters parameters{.initial = options->initial.value_or(0),
                                               .increment = options->increment.value_or(1),
                                               .min = options->min,
                                               .max = options->max,
                                               .cycle = options->cycle.value_or(false),
                                               .follows_clock = options->clock};
  return one(
      Request{options->key, machine::SequenceCreate{std::string(command[1]), parameters, options->expirable},
              options->guard},
      Shape::IsNew);
}

Request reserve(std::string_view name, std::int64_t count, const Options& options) {
  const auto on_missing = options.create ? machine::OnMissing::Create : machine::OnMissing::Refuse;
  return {options.key, machine::SequenceReserve{std::string(name), count, on_missing}, options.guard};
}

Read read_reserve(const Command& command) {
  const bool is_next = is_word(command[0], "SEQ.NEXT");
  const auto count = is_next ? std::optional<std::int64_t>(1) : read_integer(command[2]);
  if (!count) return no_integer();
  const auto options = read_options(command, is_next ? 2 : 3, {"CREATE", "INITIAL", "KEY", "GUARD"});
  if (!options || (options->initial && !options->create)) return std::unexpected(wrong_words(command));
  const std::string name(command[1]);
  SequenceCommand read = one(reserve(name, *count, *options), is_next ? Shape::LastNumber : Shape::Range);
  if (!options->initial) return read;
  read.more.push_back(std::move(read.content));
  read.content =
      Request{{},
              machine::SequenceCreate{
                  .name = name, .parameters = {.initial = *options->initial}, .is_expirable = true}};
  read.join = Join::Last;
  return read;
}

/// How many there are stands first, as in Redis's own commands: a name may be any word.
Read read_batch(const Command& command) {
  const auto names = read_integer(command[1]);
  if (!names) return no_integer();
  if (*names < 1 || std::cmp_greater(*names, (command.size() - 2) / 2))
    return std::unexpected(wrong_words(command));
  const std::size_t end = 2 + 2 * static_cast<std::size_t>(*names);
  const auto options = read_options(command, end, {"CREATE", "KEY", "GUARD"});
  if (!options) return std::unexpected(wrong_words(command));
  SequenceCommand read{.content = {}, .shape = Shape::LastNumber, .join = Join::Array, .more = {}};
  // Key and guard of one are those of all.
  Options of_others;
  of_others.create = options->create;
  for (std::size_t at = 2; at < end; at += 2) {
    const auto count = read_integer(command[at + 1]);
    if (!count) return no_integer();
    (at == 2 ? read.content : read.more.emplace_back()) =
        reserve(command[at], *count, at == 2 ? *options : of_others);
  }
  return read;
}

Read read_time(const Command& command) {
  const auto options = read_options(command, 2, {"KEY", "GUARD"});
  if (!options) return std::unexpected(wrong_words(command));
  return one(
      Request{options->key,
              machine::SequenceReserve{std::string(command[1]), 1, machine::OnMissing::CreateFollowingClock},
              options->guard},
      Shape::LastNumber);
}

Read read_delete(const Command& command) {
  const auto options = read_options(command, 2, {"KEY", "GUARD"});
  if (!options) return std::unexpected(wrong_words(command));
  return one(Request{options->key, machine::SequenceDelete{std::string(command[1])}, options->guard},
             Shape::Gone);
}

Read read_alter(const Command& command) {
  const auto options = read_options(
      command, 2, {"RESTART", "INCREMENT", "MIN", "MAX", "CYCLE", "NOCYCLE", "REWIND", "KEY", "GUARD"});
  if (!options) return std::unexpected(wrong_words(command));
  return one(Request{options->key,
                     machine::SequenceAlter{.name = std::string(command[1]),
                                            .restart = options->restart,
                                            .increment = options->increment,
                                            .min = options->min,
                                            .max = options->max,
                                            .cycle = options->cycle,
                                            .rewind = options->rewind},
                     options->guard},
             Shape::Gone);
}

Read read_list(const Command& command) {
  const auto options = read_options(command, 1, {"PREFIX", "AFTER", "LIMIT", "WITHVALUES"});
  if (!options || options->limit.value_or(1) < 1) return std::unexpected(wrong_words(command));
  return one(machine::Query{machine::SequenceList{
                 .prefix = options->prefix.value_or(""),
                 .after = options->after,
                 .limit = static_cast<std::uint64_t>(options->limit.value_or(100))}},
             options->with_values ? Shape::PageOfValues : Shape::Page);
}

Read read_get(const Command& command) {
  return one(machine::Query{machine::SequenceGet{std::string(command[1])}}, Shape::Details);
}

struct Known {
  std::string_view name;
  Read (*read)(const Command&);
};

constexpr std::array kKnown = std::to_array<Known>({{"SEQ.NEXT", read_reserve},
                                                    {"SEQ.RESERVE", read_reserve},
                                                    {"SEQ.BATCH", read_batch},
                                                    {"SEQ.CREATE", read_create},
                                                    {"TS.NEXT", read_time},
                                                    {"SEQ.GET", read_get},
                                                    {"SEQ.DELETE", read_delete},
                                                    {"SEQ.ALTER", read_alter},
                                                    {"SEQ.LIST", read_list},
                                                    {"LOCK.ACQUIRE", read_lock_command},
                                                    {"LOCK.AWAIT", read_lock_command},
                                                    {"LOCK.RENEW", read_lock_command},
                                                    {"LOCK.RELEASE", read_lock_command},
                                                    {"LOCK.GET", read_lock_command},
                                                    {"LOCK.INFO", read_lock_command},
                                                    {"LOCK.LIST", read_lock_list},
                                                    {"LEASE.GRANT", read_lease_command},
                                                    {"LEASE.KEEPALIVE", read_lease_command},
                                                    {"LEASE.REVOKE", read_lease_command},
                                                    {"LEASE.TTL", read_lease_command},
                                                    {"LEASE.LIST", read_lock_list}});

const Known* find(std::string_view name) {
  for (const Known& known : kKnown) {
    if (is_word(name, known.name)) return &known;
  }
  return nullptr;
}

}  // namespace

bool is_sequence_command(std::string_view name) { return find(name) != nullptr; }

Read read_sequence_command(const Command& command) {
  const Known* known = find(command[0]);
  if (known == nullptr) return std::unexpected(unknown_command(command[0]));
  const CommandFacts* facts = find_command(command[0]);
  if (!facts->takes(command.size())) return std::unexpected(wrong_arity(*facts));
  return known->read(command);
}

std::optional<machine::Step> step_of(node::Ask&& content) {
  if (auto* query = std::get_if<machine::Query>(&content)) {
    auto* get = std::get_if<machine::SequenceGet>(query);
    return get == nullptr ? std::nullopt : std::optional<machine::Step>(std::move(*get));
  }
  auto& request = std::get<Request>(content);
  if (request.key || request.guard) return std::nullopt;
  return machine::step_of(std::move(request.operation));
}

}  // namespace pawl::real::resp
