#include "real/cli/flags.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/address.h"
#include "core/base/help_layout.h"
#include "core/base/version.h"
#include "real/base/defaults.h"
#include "real/cli/help.h"
#include "real/cli/option_mistakes.h"
#include "real/cli/store_table.h"
#include "real/cli/suggestion.h"
#include "real/grpc/client_tls.h"

namespace pawl::real::cli {
namespace {

/// The flags as they stand on the command line. Numbers are read by parse_number, so that one that is too
/// large is told like in the shell.
struct Raw {
  std::string endpoints = kDefaultGrpcAddress;  // separated by commas
  std::string format = "text";
  std::string timeout = "10s";
  std::optional<std::string> create;
  std::optional<std::string> next;
  std::optional<std::string> reserve;
  std::optional<std::string> get;
  std::optional<std::string> remove;
  std::optional<std::string> initial;
  std::optional<std::string> increment;
  std::optional<std::string> min;
  std::optional<std::string> max;
  std::optional<std::string> count;
  std::optional<std::string> key;
  std::vector<std::string> list;
  LoginFlags login;
  tls::Files tls;
  bool has_list = false;
  bool cycle = false;
  bool keeps_going = false;
  bool is_insecure = false;
  std::vector<std::string> words;
};

std::unexpected<Failure> usage_error(std::string text) {
  return std::unexpected(Failure{kExitUsage, std::move(text) + "; see pawl --help"});
}

std::vector<std::string> split_at_commas(const std::string& text) {
  std::vector<std::string> parts;
  std::size_t begin = 0;
  for (std::size_t comma = text.find(','); comma != std::string::npos; comma = text.find(',', begin)) {
    parts.push_back(text.substr(begin, comma - begin));
    begin = comma + 1;
  }
  parts.push_back(text.substr(begin));
  return parts;
}

std::string footer() {
  std::string text = "Commands, for the shell or the command line (pawl next-sequence orders):\n";
  for (const Usage& usage : usages()) {
    if (usage.meaning.empty()) continue;
    text += wrap_words("  ", fmt::format("{} {}", usage.word, usage.arguments), 12);
    text += fmt::format("        {}\n", usage.meaning);
  }
  text +=
      wrap_words("  ", "certs DIR [--node HOST[,HOST...]]... [--client NAME]... [--valid-for DURATION]", 12);
  text += "        create a CA and TLS certificates (only as the first argument of pawl)\n";
  text += "pawl COMMAND --help shows the OPTIONS of a command, and an example.\n";
  text += "Lock commands can also be written as flags: pawl --lock deploy 30s.\n";
  text +=
      "Exit codes: 0 success, 1 refused, not found or not applied, 2 outcome unknown, 3 already done "
      "(response too large to store), 64 "
      "usage error, 69 no node available, 74 cannot write the output.\n"
      "With a command under a lock: the command's exit code, 127 if it is not found, 75 if the lock was "
      "lost.\n"
      "A script on standard input stops at the first failed command and exits with its code.\n"
      "Output is never coloured, whether or not NO_COLOR is set.\n";
  return text;
}

void declare(CLI::App& app, Raw& raw) {
  app.set_help_all_flag("--help-all", "print this text");
  app.add_option("--endpoints", raw.endpoints,
                 "comma-separated gRPC addresses (HOST:PORT or a URL); also read from PAWL_ENDPOINTS")
      ->capture_default_str();
  app.add_flag("--keep-going", raw.keeps_going, "continue a script on standard input after a command fails");
  app.add_option("--user", raw.login.user, "log in as this user; also read from PAWL_USER");
  app.add_option("--password-file", raw.login.password_file,
                 "file with the user's password [PAWL_PASSWORD, or a prompt]");
  app.add_option("--token-file", raw.login.token_file, "file with an access token [PAWL_TOKEN]");
  app.add_option("--format", raw.format, "output format: text or json")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  app.add_option("--timeout", raw.timeout, "timeout per command, including retries, as in 500ms or 2m")
      ->type_name("DURATION")
      ->capture_default_str();
  api::declare_tls_flags(app, raw.tls, raw.is_insecure);
  app.add_option("--create-sequence", raw.create, "create this sequence");
  app.add_option("--initial-value", raw.initial,
                 "initial value of a new sequence; the first value is initial + increment [0]");
  app.add_option("--increment", raw.increment, "step between values of a new sequence, not 0 [1]");
  app.add_option("--min-value", raw.min, "minimum value of a new sequence [none]");
  app.add_option("--max-value", raw.max, "maximum value of a new sequence [none]");
  app.add_flag("--cycle", raw.cycle, "make a new sequence wrap around after its last value");
  app.add_option("--next-sequence", raw.next, "allocate the next value of this sequence");
  app.add_option("--reserve-sequence", raw.reserve, "allocate a range of values from this sequence");
  app.add_option("--count", raw.count, "number of values for --reserve-sequence [1]");
  app.add_option("--get-sequence", raw.get, "show this sequence");
  app.add_option("--delete-sequence", raw.remove, "delete this sequence");
  app.add_option("--list-sequences", raw.list, "list all sequences, or those that start with a prefix")
      ->expected(0, 1);
  app.add_option(
      "--idempotency-key", raw.key,
      "a retry with the same key returns the original response and has no second effect [generated]");
  app.add_option("command", raw.words, "a command from the list below");
  app.positionals_at_end();
}

/// The command that the flags name, if they do.
std::expected<std::optional<Command>, std::string> command_of(const Raw& raw) {
  std::optional<Command> command;
  const auto choose = [&](Verb verb, const std::optional<std::string>& name) -> bool {
    if (!name) return true;
    if (command) return false;
    command = Command{.verb = verb, .name = *name, .parameters = {}, .alter = {}, .count = 1, .key = raw.key};
    return true;
  };
  const std::optional<std::string> list =
      raw.has_list ? std::optional(raw.list.empty() ? std::string() : raw.list.front()) : std::nullopt;
  if (!choose(Verb::Create, raw.create) || !choose(Verb::Next, raw.next) ||
      !choose(Verb::Reserve, raw.reserve) || !choose(Verb::Get, raw.get) ||
      !choose(Verb::Delete, raw.remove) || !choose(Verb::List, list)) {
    return std::unexpected("more than one command given: use only one");
  }
  return command;
}

/// Flags that belong to one command only stand with it.
std::expected<void, std::string> check_belongings(const Raw& raw, const std::optional<Command>& command) {
  const auto belongs = [&](bool is_given, const char* flag, Verb verb) -> std::expected<void, std::string> {
    if (!is_given || (command && command->verb == verb)) return {};
    return std::unexpected(fmt::format("{} requires {}", flag,
                                       verb == Verb::Create ? "--create-sequence" : "--reserve-sequence"));
  };
  if (auto fits = belongs(raw.initial.has_value(), "--initial-value", Verb::Create); !fits) return fits;
  if (auto fits = belongs(raw.increment.has_value(), "--increment", Verb::Create); !fits) return fits;
  if (auto fits = belongs(raw.min.has_value(), "--min-value", Verb::Create); !fits) return fits;
  if (auto fits = belongs(raw.max.has_value(), "--max-value", Verb::Create); !fits) return fits;
  if (auto fits = belongs(raw.cycle, "--cycle", Verb::Create); !fits) return fits;
  if (auto fits = belongs(raw.count.has_value(), "--count", Verb::Reserve); !fits) return fits;
  const bool takes_key = command && command->verb != Verb::Get && command->verb != Verb::List;
  if (raw.key && !takes_key)
    return std::unexpected(
        "--idempotency-key requires --create-sequence, --next-sequence, --reserve-sequence or "
        "--delete-sequence (in other commands it follows the command)");
  return {};
}

std::expected<void, std::string> read_numbers(const Raw& raw, Command& command) {
  const auto read = [](const char* what, const std::optional<std::string>& text,
                       auto& to) -> std::expected<void, std::string> {
    if (!text) return {};
    const auto number = parse_number(what, *text);
    if (!number) return std::unexpected(number.error());
    to = *number;
    return {};
  };
  if (auto done = read("--initial-value", raw.initial, command.parameters.initial); !done) return done;
  if (auto done = read("--increment", raw.increment, command.parameters.increment); !done) return done;
  if (auto done = read("--min-value", raw.min, command.parameters.min); !done) return done;
  if (auto done = read("--max-value", raw.max, command.parameters.max); !done) return done;
  if (auto done = read("--count", raw.count, command.count); !done) return done;
  command.parameters.cycle = raw.cycle;
  return {};
}

/// A number without a unit is in seconds.
std::optional<Duration> read_timeout(const std::string& text) {
  double number = 0;
  const bool is_number = CLI::detail::lexical_cast(text, number);
  const std::optional<Duration> timeout = parse_duration(is_number ? fmt::format("{:f}s", number) : text);
  return timeout >= milliseconds(10) && timeout <= seconds(1'000'000) ? timeout : std::nullopt;
}

/// Turns a URL, as etcd's tools take it, into HOST:PORT.
void strip_scheme(std::string& endpoint) {
  if (!endpoint.starts_with("http://") && !endpoint.starts_with("https://")) return;
  endpoint.erase(0, endpoint.find("//") + 2);
  if (endpoint.ends_with('/')) endpoint.pop_back();
}

std::expected<Flags, Failure> check(const Raw& raw) {
  const std::optional<Duration> timeout = read_timeout(raw.timeout);
  if (!timeout)
    return usage_error(
        fmt::format("--timeout is '{}': expected a duration from 10ms to 11d, as in 30s", raw.timeout));
  Flags flags{.endpoints = split_at_commas(raw.endpoints),
              .format = raw.format == "json" ? Format::Json : Format::Text,
              .timeout = *timeout,
              .keeps_going = raw.keeps_going,
              .command = std::nullopt};
  for (std::string& endpoint : flags.endpoints) {
    if (endpoint.starts_with("https://")) flags.needs_tls = true;
    strip_scheme(endpoint);
    if (const auto address = parse_address(endpoint); !address) {
      return usage_error(fmt::format("--endpoints: {}", address.error()));
    }
  }
  auto command = command_of(raw);
  if (!command) return usage_error(command.error());
  if (auto fits = check_belongings(raw, *command); !fits) return usage_error(fits.error());
  if (*command) {
    if (!raw.words.empty()) return usage_error(fmt::format("unexpected argument '{}'", raw.words.front()));
    if (auto read = read_numbers(raw, **command); !read) return usage_error(read.error());
  } else if (!raw.words.empty()) {
    auto parsed = parse_command(raw.words, StandardInput::Data);
    if (!parsed) return usage_error(parsed.error());
    *command = *std::move(parsed);
  }
  flags.login = raw.login;
  flags.tls = raw.tls;
  flags.is_insecure = raw.is_insecure;
  flags.command = *std::move(command);
  return flags;
}

/// Of the verbs of locks `--lock` is `lock`: all that follows it reads as in the shell.
std::string_view without_dashes(std::string_view word) {
  constexpr std::array<std::string_view, 5> kVerbs{"--lock", "--extend-lock", "--unlock", "--get-lock",
                                                   "--list-locks"};
  return std::ranges::find(kVerbs, word) == kVerbs.end() ? word : word.substr(2);
}

/// The words of the command line, those that may stand anywhere first. A command's own words go to
/// `command` instead, because CLI11 would split a value such as [1,2].
std::vector<std::string> in_reading_order(std::span<const char* const> words,
                                          std::vector<std::string>& command) {
  std::vector<std::string> first;
  std::vector<std::string> rest;
  for (std::size_t i = 0; i < words.size();) {
    const std::size_t free_count = std::min(word_count_of_free_flag(words[i]), words.size() - i);
    std::vector<std::string>& to = free_count > 0 ? first : rest;
    for (const char* word : words.subspan(i, std::max<std::size_t>(free_count, 1))) to.emplace_back(word);
    i += std::max<std::size_t>(free_count, 1);
  }
  if (!rest.empty()) rest.front() = std::string(without_dashes(rest.front()));
  std::vector<std::string>& to = rest.empty() || rest.front().starts_with('-') ? first : command;
  to.insert(to.end(), rest.begin(), rest.end());
  return first;
}

}  // namespace

std::size_t word_count_of_free_flag(std::string_view word) {
  if (word == "--help" || word == "-h" || word == "--keep-going" || word == "--insecure") return 1;
  const std::size_t equals = word.find('=');
  const std::string_view name = word.substr(0, equals);
  const bool is_login = name == "--user" || name == "--password-file" || name == "--token-file";
  const bool is_tls = name == "--tls-ca" || name == "--tls-cert" || name == "--tls-key";
  if (!is_login && !is_tls && name != "--endpoints" && name != "--format" && name != "--timeout") return 0;
  return equals == std::string_view::npos ? 2 : 1;
}

std::expected<Flags, Failure> read_flags(int argc, const char* const* argv) {
  Raw raw;
  if (const char* endpoints = std::getenv("PAWL_ENDPOINTS"); endpoints != nullptr && *endpoints != '\0')
    raw.endpoints = endpoints;
  CLI::App app(
      "Command-line client for pawl: gap-free sequences, locks, keys and cluster administration. Starts a "
      "shell if "
      "no command is given.",
      "pawl");
  app.set_help_flag("-h,--help", "print a summary, or the help of a command");
  app.set_version_flag("--version", std::string("pawl ") + program_version());
  declare(app, raw);
  // The options of a command in the shell's form are its own.
  app.prefix_command();
  // What stands behind -- is another program's.
  const auto given = std::span(argv, static_cast<std::size_t>(argc)).subspan(1);
  const auto end = std::ranges::find(given, std::string_view("--"));
  std::vector<std::string> command;
  // The parser takes the last word first.
  std::vector<std::string> words = in_reading_order(std::span(given.begin(), end), command);
  std::ranges::reverse(words);
  try {
    app.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    const StoreSyntax* syntax = find_store_command(command);
    const std::string help =
        command.empty() ? "" : help_text(syntax == nullptr ? command.front() : syntax->word);
    return std::unexpected(Failure{0, help.empty() ? overview_text() : lay_out_help(help)});
  } catch (const CLI::CallForAllHelp&) {
    app.footer(footer());
    return std::unexpected(Failure{0, lay_out_help(app.help())});
  } catch (const CLI::CallForVersion& version) {
    return std::unexpected(Failure{0, version.what()});
  } catch (const CLI::ParseError& error) {
    return usage_error(error.what());
  }
  if (const auto unknown = app.remaining();
      !unknown.empty() && unknown.front().starts_with("--") && unknown.front() != "--")
    return usage_error(fmt::format("unknown option {}{}", unknown.front(),
                                   did_you_mean(unknown.front(), options_in(app.help()))));
  for (const std::string& word : app.remaining()) raw.words.push_back(word);
  raw.words.insert(raw.words.end(), command.begin(), command.end());
  raw.words.insert(raw.words.end(), end, given.end());
  if (raw.key)
    if (auto valid = refuse_options_as_keys(std::vector<std::string>(given.begin(), end)); !valid)
      return usage_error(valid.error());
  raw.has_list = app.count("--list-sequences") > 0;
  return check(raw);
}

}  // namespace pawl::real::cli
