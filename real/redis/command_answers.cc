#include "real/redis/command_answers.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include "real/redis/commands.h"
#include "real/redis/syntax.h"

namespace pawl::real::resp {
namespace {

/// Each is answered with up to some kilobytes.
constexpr std::size_t kCommandsAskedMax = 128;

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    words.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

void add_words(std::string& out, const std::vector<std::string_view>& words, std::string_view prefix) {
  add_array(out, words.size());
  for (const std::string_view word : words) add_simple(out, std::string(prefix).append(word));
}

/// As Redis sorts commands for its permissions.
std::vector<std::string_view> categories_of(const CommandFacts& command) {
  std::vector<std::string_view> categories{command.group};
  for (const std::string_view flag : words_of(command.flags)) {
    if (flag == "write" || flag == "fast") categories.push_back(flag);
    if (flag == "readonly") categories.push_back("read");
  }
  return categories;
}

/// What COMMAND LIST FILTERBY leaves.
struct CommandFilter {
  std::string_view word;
  bool (*leaves)(const CommandFacts& command, std::string_view value);
};
constexpr std::array kCommandFilters = std::to_array<CommandFilter>({
    {"MODULE", [](const CommandFacts&, std::string_view) { return false; }},
    {"ACLCAT",
     [](const CommandFacts& command, std::string_view value) {
       return std::ranges::count(categories_of(command), lower(value)) > 0;
     }},
    {"PATTERN",
     [](const CommandFacts& command, std::string_view value) { return is_like(command.name, lower(value)); }},
});

void add_text_field(std::string& out, std::string_view name, std::string_view text) {
  add_bulk(out, name);
  add_bulk(out, text);
}

void add_number_field(std::string& out, std::string_view name, std::int64_t number) {
  add_bulk(out, name);
  add_integer(out, number);
}

/// The fields of its spec follow.
void add_search(std::string& out, std::string_view type, std::size_t fields, Protocol protocol) {
  add_map(out, 2, protocol);
  add_text_field(out, "type", type);
  add_bulk(out, "spec");
  add_map(out, fields, protocol);
}

void add_key_spec(std::string& out, const CommandFacts& command, Protocol protocol) {
  const bool is_counted = command.has_flag("movablekeys");
  add_map(out, 3, protocol);
  add_bulk(out, "flags");
  add_words(out, words_of(command.has_flag("write") ? "RW access update" : "RO access"), "");
  add_bulk(out, "begin_search");
  add_search(out, "index", 1, protocol);
  add_number_field(out, "index", command.first_key - (is_counted ? 1 : 0));
  add_bulk(out, "find_keys");
  add_search(out, is_counted ? "keynum" : "range", 3, protocol);
  if (is_counted) {
    add_number_field(out, "keynumidx", 0);
    add_number_field(out, "firstkey", 1);
  } else {
    add_number_field(out, "lastkey", command.last_key < 0 ? -1 : command.last_key - command.first_key);
  }
  add_number_field(out, "keystep", command.key_step);
  if (!is_counted) add_number_field(out, "limit", 0);
}

/// Ten fields; there are no tips.
void add_info(std::string& out, const CommandFacts& command, Protocol protocol) {
  add_array(out, 10);
  add_bulk(out, command.name);
  add_integer(out, command.arity);
  add_words(out, words_of(command.flags), "");
  add_integer(out, command.first_key);
  add_integer(out, command.last_key);
  add_integer(out, command.key_step);
  add_words(out, categories_of(command), "@");
  add_array(out, 0);
  add_array(out, command.first_key == 0 ? 0 : 1);
  if (command.first_key != 0) add_key_spec(out, command, protocol);
  add_array(out, subcommands_of(command).size());
  for (const CommandFacts& subcommand : subcommands_of(command)) add_info(out, subcommand, protocol);
}

std::string_view type_of(const Argument& argument, const CommandFacts& command) {
  constexpr auto kNumbers = std::to_array<std::string_view>(
      {"n", "count", "token", "ms", "lease-ms", "cursor", "slot", "id", "version", "seconds", "unix-seconds",
       "unix-ms", "start", "end", "offset"});
  switch (argument.kind) {
    case Argument::Kind::Token: return "pure-token";
    case Argument::Kind::Block: return "block";
    case Argument::Kind::OneOf: return "oneof";
    case Argument::Kind::Value: break;
  }
  if (argument.name == "name" && argument.token.empty() && command.first_key != 0) return "key";
  if (argument.name == "pattern") return "pattern";
  return std::ranges::count(kNumbers, argument.name) > 0 ? "integer" : "string";
}

void add_arguments(std::string& out, std::span<const Argument> arguments, const CommandFacts& command,
                   Protocol protocol) {
  add_bulk(out, "arguments");
  add_array(out, arguments.size());
  for (const Argument& argument : arguments) {
    const std::string_view type = type_of(argument, command);
    std::vector<std::string_view> flags;
    if (argument.is_optional) flags.emplace_back("optional");
    if (argument.is_multiple) flags.emplace_back("multiple");
    const std::array has{type == "key", !argument.token.empty(), !flags.empty(), !argument.parts.empty()};
    add_map(out, 2 + static_cast<std::size_t>(std::ranges::count(has, true)), protocol);
    add_text_field(out, "name", lower(argument.name));
    add_text_field(out, "type", type);
    if (type == "key") add_number_field(out, "key_spec_index", 0);
    if (!argument.token.empty()) add_text_field(out, "token", argument.token);
    if (!flags.empty()) {
      add_bulk(out, "flags");
      add_words(out, flags, "");
    }
    if (!argument.parts.empty()) add_arguments(out, argument.parts, command, protocol);
  }
}

/// Its name, and the map that belongs to it.
void add_docs(std::string& out, const CommandFacts& command, Protocol protocol) {
  const std::span<const CommandFacts> subcommands = subcommands_of(command);
  add_bulk(out, command.name);
  add_map(out, command.arguments.empty() ? 3 : 4, protocol);
  add_text_field(out, "summary", command.summary);
  add_text_field(out, "since", "1.0.0");
  add_text_field(out, "group", command.group);
  if (command.arguments.empty()) return;
  if (subcommands.empty()) return add_arguments(out, read_syntax(command.arguments), command, protocol);
  add_bulk(out, "subcommands");
  add_map(out, subcommands.size(), protocol);
  for (const CommandFacts& subcommand : subcommands) add_docs(out, subcommand, protocol);
}

/// "get", or "client|list".
const CommandFacts* find_named(std::string_view name) {
  const std::size_t bar = name.find('|');
  const CommandFacts* command = find_command(name.substr(0, bar));
  return command == nullptr || bar == std::string_view::npos
             ? command
             : find_subcommand(*command, name.substr(bar + 1));
}

enum class Telling : std::uint8_t { Info, Docs };

std::string text_of_commands(std::vector<const CommandFacts*> wanted, Telling telling, Protocol protocol) {
  std::string out;
  if (telling == Telling::Docs) std::erase(wanted, nullptr);
  telling == Telling::Docs ? add_map(out, wanted.size(), protocol) : add_array(out, wanted.size());
  for (const CommandFacts* command : wanted) {
    if (command == nullptr) {
      add_nil(out, protocol);
    } else {
      telling == Telling::Docs ? add_docs(out, *command, protocol) : add_info(out, *command, protocol);
    }
  }
  return out;
}

/// Written once: many clients ask for it with each connection.
template <Telling kTelling, Protocol kProtocol>
const std::string& text_of_all() {
  static const std::string kText = [] {
    std::vector<const CommandFacts*> all;
    for (const CommandFacts& command : commands()) all.push_back(&command);
    return text_of_commands(std::move(all), kTelling, kProtocol);
  }();
  return kText;
}

template <Telling kTelling>
void add_commands(std::string& out, const Command& command, Protocol protocol) {
  if (command.size() <= 2) {
    out += protocol == Protocol::Resp3 ? text_of_all<kTelling, Protocol::Resp3>()
                                       : text_of_all<kTelling, Protocol::Resp2>();
    return;
  }
  if (command.size() - 2 > kCommandsAskedMax)
    return add_error(out, "ERR give at most 128 command names, or none for all commands");
  std::vector<const CommandFacts*> wanted;
  for (const std::string_view name : command.arguments().subspan(2)) wanted.push_back(find_named(name));
  out += text_of_commands(std::move(wanted), kTelling, protocol);
}

void add_bulks(std::string& out, std::span<const std::string_view> texts) {
  add_array(out, texts.size());
  for (const std::string_view text : texts) add_bulk(out, text);
}

void add_command_list(std::string& out, const Command& command) {
  const auto is_named = [&](const CommandFilter& it) {
    return command.size() == 5 && is_word(command[3], it.word);
  };
  const auto filter = std::ranges::find_if(kCommandFilters, is_named);
  const bool is_filtered = command.size() > 2;
  if (is_filtered && (!is_word(command[2], "FILTERBY") || filter == kCommandFilters.end()))
    return add_error(out, "ERR syntax error");
  if (is_filtered && command[4].size() > kPatternBytesMax) return add_error(out, kPatternTooLong);
  std::vector<std::string_view> names;
  for (const auto table : {commands(), subcommands()})
    for (const CommandFacts& facts : table)
      if (!is_filtered || filter->leaves(facts, command[4])) names.push_back(facts.name);
  add_bulks(out, names);
}

void add_command_keys(std::string& out, std::span<const std::string_view> words) {
  const CommandFacts* command = find_command(words[0]);
  if (command == nullptr) return add_error(out, "ERR Invalid command specified");
  if (command->first_key == 0) return add_error(out, "ERR The command has no key arguments");
  if (!command->takes(words.size()))
    return add_error(out, "ERR Invalid number of arguments specified for command");
  const std::vector<std::string_view> names = names_among(words, *command);
  names.empty() ? add_error(out, "ERR Invalid arguments specified for command") : add_bulks(out, names);
}

}  // namespace

void add_command_answer(std::string& out, const Command& command, Protocol protocol) {
  const std::string_view verb = command.size() > 1 ? command[1] : "INFO";
  if (is_word(verb, "INFO")) return add_commands<Telling::Info>(out, command, protocol);
  if (is_word(verb, "DOCS")) return add_commands<Telling::Docs>(out, command, protocol);
  if (is_word(verb, "COUNT")) return add_integer(out, std::ssize(commands()));
  if (is_word(verb, "LIST")) return add_command_list(out, command);
  if (is_word(verb, "GETKEYS")) return add_command_keys(out, command.arguments().subspan(2));
  add_error(out, "ERR unknown subcommand '" + std::string(verb.substr(0, 64)) +
                     "'. Usage: COMMAND [COUNT|LIST|INFO|DOCS|GETKEYS ...]");
}

}  // namespace pawl::real::resp
