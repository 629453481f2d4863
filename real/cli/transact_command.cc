#include "real/cli/transact_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/machine/store/operations.h"
#include "core/wire/store_api.h"
#include "real/cli/option_mistakes.h"
#include "real/cli/store_command.h"
#include "real/cli/store_fields.h"

namespace pawl::real::cli {
namespace {

/// What is not read yet.
using Unread = std::span<const std::string>;

// In the order of machine::Compared and machine::Relation. Letters need no quotes in a shell.
constexpr std::array<std::string_view, 3> kComparedWords{"value", "revision", "incarnation"};
constexpr std::array<std::string_view, 6> kRelationSigns{"=", "!=", "<", "<=", ">", ">="};
constexpr std::array<std::string_view, 6> kRelationWords{"eq", "ne", "lt", "le", "gt", "ge"};

constexpr std::array kStepVerbs{Verb::Create, Verb::Next,  Verb::Reserve,  Verb::Get,
                                Verb::Delete, Verb::Alter, Verb::Timestamp};

std::optional<std::uint8_t> place_among(std::span<const std::string_view> all, std::string_view word) {
  const auto at = std::ranges::find(all, word);
  return at == all.end() ? std::nullopt : std::optional(static_cast<std::uint8_t>(at - all.begin()));
}

bool take_word(Unread& words, std::string_view word) {
  if (words.empty() || words.front() != word) return false;
  words = words.subspan(1);
  return true;
}

/// From the end.
std::expected<void, std::string> take_options(Unread& words, Command& command) {
  while (words.size() >= 2) {
    if (words.back().starts_with(kJoinedKeyOption) && !command.key && std::ranges::count(words, "--") == 0) {
      if (auto valid = require_utf8(words.back()); !valid) return valid;
      command.key = words.back().substr(kJoinedKeyOption.size());
      words = words.first(words.size() - 1);
      continue;
    }
    const std::string& option = words[words.size() - 2];
    const bool is_key = option == "--idempotency-key" && !command.key;
    if (!is_key && (option != "--guard" || command.guard)) break;
    if (auto valid = require_utf8(words.back()); !valid) return valid;
    const std::string& value = words.back();
    words = words.first(words.size() - 2);
    if (is_key) {
      command.key = value;
      continue;
    }
    auto guard = read_guard(value);
    if (!guard) return std::unexpected(guard.error());
    command.guard = *std::move(guard);
  }
  return {};
}

std::expected<std::uint8_t, std::string> parse_relation(const std::string& word) {
  auto relation = place_among(kRelationSigns, word);
  if (!relation) relation = place_among(kRelationWords, word);
  if (!relation)
    return std::unexpected(
        fmt::format("unknown relation '{}': use = != < <= > >=, or eq ne lt le gt ge", word));
  return *relation;
}

/// The part of a key condition after the key: `exists`, `unchanged-since TIME`, `value = x` and so on.
std::expected<void, std::string> take_key_test(Unread& words, v1::KeyCompare& compare) {
  const std::string& test = words.front();
  words = words.subspan(1);
  if (test == "exists" || test == "missing") {
    compare.set_target(v1::KeyCompare::VERSION);
    compare.set_relation(test == "exists" ? v1::Compare::GREATER : v1::Compare::EQUAL);
    return {};
  }
  std::string tests = "exists, missing";
  const pb::EnumDescriptor& targets = *v1::KeyCompare::Target_descriptor();
  int index = 0;
  for (; index < targets.value_count() && dashed_name(targets.value(index)->name()) != test; ++index)
    tests += ", " + dashed_name(targets.value(index)->name());
  if (index == targets.value_count())
    return std::unexpected(fmt::format("unknown key condition '{}': use one of {}", test, tests));
  compare.set_target(static_cast<v1::KeyCompare::Target>(targets.value(index)->number()));
  const bool has_relation = compare.target() != v1::KeyCompare::UNCHANGED_SINCE;
  const std::size_t length = has_relation ? 2 : 1;
  if (words.size() < length) return std::unexpected(fmt::format("the condition '{}' is incomplete", test));
  if (has_relation) {
    const auto relation = parse_relation(words.front());
    if (!relation) return std::unexpected(relation.error());
    compare.set_relation(static_cast<v1::Compare::Relation>(v1::Compare::EQUAL + *relation));
  }
  const std::string& operand = words[length - 1];
  words = words.subspan(length);
  if (compare.target() == v1::KeyCompare::VALUE || compare.target() == v1::KeyCompare::SESSION) {
    compare.set_value(operand);
    return {};
  }
  const auto number = has_relation ? parse_number(test, operand) : parse_timestamp(test, operand);
  if (!number) return std::unexpected(number.error());
  compare.set_number(*number);
  return {};
}

/// `key KEY TEST [--space SPACE] [--ephemeral]`, or the same with `prefix PREFIX`.
std::expected<machine::Condition, std::string> take_key_condition(Unread& words) {
  v1::KeyCompare compare;
  if (words[0] == "key" && words[1].empty()) return std::unexpected("the key of a condition is empty");
  *(words[0] == "key" ? compare.mutable_key() : compare.mutable_prefix()) = words[1];
  words = words.subspan(2);
  if (auto taken = take_key_test(words, compare); !taken) return std::unexpected(taken.error());
  compare.set_ephemeral(take_word(words, "--ephemeral"));
  if (words.size() >= 2 && words[0] == "--space") {
    if (auto valid = require_utf8(words[1]); !valid) return std::unexpected(valid.error());
    compare.set_space(words[1]);
    words = words.subspan(2);
  }
  if (take_word(words, "--ephemeral")) compare.set_ephemeral(true);
  store::KeyCompare converted;
  const bool is_known = wire::from_proto(compare, converted);
  PAWL_CHECK(is_known);
  return store::condition(std::move(converted));
}

std::expected<machine::Condition, std::string> take_compare(Unread& words) {
  // A sequence may be named `key` or `prefix`. The third word is then a relation.
  if (words.size() >= 3 && (words[0] == "key" || words[0] == "prefix") && !parse_relation(words[2]))
    return take_key_condition(words);
  if (words.size() < 4) return std::unexpected("a comparison has four words, as in: orders value lt 100");
  const Unread own = words.first(4);
  words = words.subspan(4);
  if (auto valid = require_utf8(own[0]); !valid) return std::unexpected(valid.error());
  const auto what = place_among(kComparedWords, own[1]);
  if (!what)
    return std::unexpected(fmt::format(
        "'{}' cannot be compared: use value, revision or incarnation, or begin with `key`", own[1]));
  const auto relation = parse_relation(own[2]);
  if (!relation) return std::unexpected(relation.error());
  const auto number = parse_number("the number in a comparison", own[3]);
  if (!number) return std::unexpected(number.error());
  return machine::SequenceCompare{.name = own[0],
                                  .what = static_cast<machine::Compared>(*what),
                                  .relation = static_cast<machine::Relation>(*relation),
                                  .number = *number};
}

/// Up to and with the `then`.
std::expected<void, std::string> take_compares(Unread& words, std::vector<machine::Condition>& to) {
  do {
    auto compare = take_compare(words);
    if (!compare) return std::unexpected(compare.error());
    to.emplace_back(*std::move(compare));
  } while (take_word(words, "and"));
  if (!take_word(words, "then")) return std::unexpected("expected `and` or `then` after a comparison");
  return {};
}

std::expected<Command, std::string> take_step_command(Unread& words, StandardInput input) {
  const StoreSyntax* syntax = find_store_command(words);
  if (syntax != nullptr && !syntax->rules.standalone()) {
    words = words.subspan(syntax->word_count());
    return take_store_step(*syntax, words, input);
  }
  if (words.size() < 2)
    return std::unexpected("a step needs a command and a name, as in: next-sequence orders");
  const auto usage = std::ranges::find(usages(), words.front(), &Usage::word);
  if (usage == usages().end() || std::ranges::find(kStepVerbs, usage->verb) == kStepVerbs.end())
    return std::unexpected(
        fmt::format("'{}' cannot be a step; 'help' lists the allowed steps", words.front()));
  // The word behind the command is a name, even `and` or `else`.
  const auto end = std::find_if(words.begin() + 2, words.end(),
                                [](const std::string& it) { return it == "and" || it == "else"; });
  auto command = parse_command(Unread(words.begin(), end));
  words = Unread(end, words.end());
  return command;
}

std::expected<machine::Step, std::string> take_step(Unread& words, StandardInput input) {
  const auto command = take_step_command(words, input);
  if (!command) return std::unexpected(command.error());
  if (command->key || command->guard)
    return std::unexpected(
        "a step cannot have its own idempotency key or guard: give --idempotency-key and --guard once, at "
        "the end");
  if (command->initial)
    return std::unexpected("a step cannot have --initial: put a create-sequence step before it");
  if (command->verb == Verb::Store) return store_operation_of(command->store->step);
  if (command->verb == Verb::Get) return machine::SequenceGet{command->name};
  return *machine::step_of(operation_of(*command));
}

/// Up to an `else`, or the end.
std::expected<void, std::string> take_branch(Unread& words, StandardInput input,
                                             std::vector<machine::Step>& to) {
  if (words.empty() || words.front() == "else") return {};
  do {
    auto step = take_step(words, input);
    if (!step) return std::unexpected(step.error());
    to.push_back(*std::move(step));
  } while (take_word(words, "and"));
  return {};
}

}  // namespace

std::expected<Command, std::string> read_transact_words(std::span<const std::string> words,
                                                        StandardInput input) {
  Command command{.verb = Verb::Transact, .name = "", .parameters = {}, .alter = {}, .count = 1, .key = {}};
  machine::Transaction& transaction = command.transaction;
  auto read = take_options(words, command);
  if (read && take_word(words, "if")) read = take_compares(words, transaction.conditions);
  if (read) read = take_branch(words, input, transaction.steps);
  if (read && !transaction.conditions.empty() && take_word(words, "else"))
    read = take_branch(words, input, transaction.else_steps.emplace());
  if (!read) return std::unexpected(read.error());
  if (!words.empty()) return std::unexpected("`else` is allowed only once, after an `if`");
  if (transaction.steps.empty() && machine::steps_of(transaction, machine::Branch::Else).empty())
    return std::unexpected("a step is missing; 'help' shows the transaction syntax");
  return command;
}

}  // namespace pawl::real::cli
