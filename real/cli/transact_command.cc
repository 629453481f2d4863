#include "real/cli/transact_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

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
  for (; words.size() >= 2; words = words.first(words.size() - 2)) {
    const std::string& option = words[words.size() - 2];
    if (option == "--key" && !command.key) {
      command.key = words.back();
      continue;
    }
    if (option != "--guard" || command.guard) break;
    auto guard = read_guard(words.back());
    if (!guard) return std::unexpected(guard.error());
    command.guard = *std::move(guard);
  }
  return {};
}

std::expected<machine::SequenceCompare, std::string> take_compare(Unread& words) {
  if (words.size() < 4) return std::unexpected("a comparison has four words, as in: orders value lt 100");
  const Unread own = words.first(4);
  words = words.subspan(4);
  const auto what = place_among(kComparedWords, own[1]);
  if (!what)
    return std::unexpected(
        fmt::format("'{}' cannot be compared: use value, revision or incarnation", own[1]));
  auto relation = place_among(kRelationSigns, own[2]);
  if (!relation) relation = place_among(kRelationWords, own[2]);
  if (!relation)
    return std::unexpected(
        fmt::format("unknown relation '{}': use = != < <= > >=, or eq ne lt le gt ge", own[2]));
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

std::expected<machine::Step, std::string> take_step(Unread& words) {
  if (words.size() < 2)
    return std::unexpected("a step needs a command and a name, as in: next-sequence orders");
  const auto usage = std::ranges::find(usages(), words.front(), &Usage::word);
  if (usage == usages().end() || std::ranges::find(kStepVerbs, usage->verb) == kStepVerbs.end())
    return std::unexpected(
        fmt::format("'{}' cannot be a step; 'help' lists the allowed steps", words.front()));
  // The word behind the command is a name, even `and` or `else`.
  const auto end = std::find_if(words.begin() + 2, words.end(),
                                [](const std::string& it) { return it == "and" || it == "else"; });
  const auto command = parse_command(Unread(words.begin(), end));
  words = Unread(end, words.end());
  if (!command) return std::unexpected(command.error());
  if (command->key || command->guard)
    return std::unexpected(
        "a step cannot have its own key or guard: give --key and --guard once, at the end");
  if (command->verb == Verb::Get) return machine::SequenceGet{command->name};
  return *machine::step_of(operation_of(*command));
}

/// Up to an `else`, or the end.
std::expected<void, std::string> take_branch(Unread& words, std::vector<machine::Step>& to) {
  if (words.empty() || words.front() == "else") return {};
  do {
    auto step = take_step(words);
    if (!step) return std::unexpected(step.error());
    to.push_back(*std::move(step));
  } while (take_word(words, "and"));
  return {};
}

}  // namespace

std::expected<Command, std::string> read_transact_words(std::span<const std::string> words) {
  Command command{.verb = Verb::Transact, .name = "", .parameters = {}, .alter = {}, .count = 1, .key = {}};
  machine::Transaction& transaction = command.transaction;
  auto read = take_options(words, command);
  if (read && take_word(words, "if")) read = take_compares(words, transaction.conditions);
  if (read) read = take_branch(words, transaction.steps);
  if (read && !transaction.conditions.empty() && take_word(words, "else"))
    read = take_branch(words, transaction.else_steps.emplace());
  if (!read) return std::unexpected(read.error());
  if (!words.empty()) return std::unexpected("`else` is allowed only once, after an `if`");
  if (transaction.steps.empty() && machine::steps_of(transaction, machine::Branch::Else).empty())
    return std::unexpected("a step is missing; 'help' shows the transaction syntax");
  return command;
}

}  // namespace pawl::real::cli
