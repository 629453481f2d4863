#include "sim/cli/program.h"

#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <limits>
#include <system_error>
#include <type_traits>

#include "checker/cli/decimal_options.h"
#include "core/base/overloaded.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/cli/complain.h"
#include "sim/cli/help.h"
#include "sim/cli/named_failure.h"
#include "sim/cli/verbs.h"

namespace pawl::sim {
namespace {

template <class Value, class Place>
CLI::Option* add_number(CLI::App& command, const Option& option, const Bounded<Value, Place>& number) {
  CLI::Option* added = command.add_option(option.name, *number.place, option.about);
  // CLI11's own check would name the largest double, in 309 digits.
  const auto digits_alone = [](const std::string& word) {
    return parse_integer<std::uint64_t>(word) ? std::string()
                                              : "'" + word + "' is not a non-negative integer of 64 bits";
  };
  if (std::is_integral_v<Value>) added->transform(checker::decimal_integer());
  if (std::is_integral_v<Value> && number.min == Value{} && number.max == std::numeric_limits<Value>::max())
    return added->check(CLI::Validator(digits_alone, ""));
  return added->check(CLI::Range(number.min, number.max));
}

CLI::Option* add_option(CLI::App& command, const Option& option) {
  return std::visit(
      Overloaded{[&](bool* place) { return command.add_flag(option.name, *place, option.about); },
                 [&](std::string* place) { return command.add_option(option.name, *place, option.about); },
                 [&](std::vector<std::string>* place) {
                   return command.add_option(option.name, *place, option.about);
                 },
                 [&](const auto& number) { return add_number(command, option, number); }},
      option.place);
}

CLI::App* add_verb(CLI::App& app, const Verb& verb) {
  CLI::App* command = app.add_subcommand(verb.name, verb.about);
  for (const Option& option : verb.options) {
    CLI::Option* added = add_option(*command, option);
    added->required(option.need == Option::Need::MustBeThere);
    if (option.complaint)
      added->check(CLI::Validator(
          [complaint = option.complaint](std::string& words) { return complaint(words); }, ""));
  }
  for (const Option& option : verb.options) {
    if (option.excludes.empty() && option.needs.empty()) continue;
    CLI::Option* added = command->get_option(option.name);
    if (!option.excludes.empty()) added->excludes(command->get_option(option.excludes));
    if (!option.needs.empty()) added->needs(command->get_option(option.needs));
  }
  return command;
}

/// Each worker takes three descriptors, and each file of a simulated disk one. The usual soft limit is 1,024.
void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

GivenOptions given_options(CLI::App& command) {
  return {[&command](const std::string& name) { return command.get_option(name)->count() > 0; },
          [&command](const std::string& name, const std::string& value) -> std::string {
            try {
              command.get_option(name)->add_result(value)->run_callback();
              return {};
            } catch (const CLI::Error& error) {
              return error.what();
            }
          }};
}

ExitCode perform(const Verb& verb, CLI::App& command) {
  if (const std::string complaint = open_named_failure(verb, given_options(command)); !complaint.empty())
    return fail_with(kDamaged, complaint);
  for (const Option& option : verb.options) {
    if (option.set_default && command.count(option.name) == 0) option.set_default();
    if (!option.is_output) continue;
    const std::string complaint = claim_output(option.name, *std::get<std::string*>(option.place));
    if (!complaint.empty()) return fail_with(kUsage, complaint);
  }
  return verb.act();
}

}  // namespace

int simulate(const Subject& subject, int argc, char** argv) {
  CLI::App app(subject.about);
  app.set_version_flag("--version", subject.version);
  app.require_subcommand(1);
  std::vector<Verb> verbs = verbs_of(subject, argv[0]);
  // A system's own verb replaces a built-in one of the same name.
  std::erase_if(verbs, [&](const Verb& verb) {
    return std::ranges::count(subject.verbs, verb.name, &Verb::name) != 0;
  });
  verbs.insert(verbs.end(), subject.verbs.begin(), subject.verbs.end());
  std::ranges::for_each(verbs, accept_failures);
  std::vector<CLI::App*> commands;
  const std::string program = std::filesystem::path(argv[0]).filename();
  for (const Verb& verb : verbs) {
    commands.push_back(add_verb(app, verb));
    commands.back()->formatter_fn([&](const auto&...) { return verb_help(program, verb); });
  }
  app.formatter_fn([&](const auto&...) { return program_help(program, subject.about, verbs); });
  try {
    app.parse(argc, argv);
  } catch (const CLI::RequiredError& error) {
    // The parser looks for what is missing before it looks at what it does not know.
    const auto unknown = app.remaining(true);
    app.exit(unknown.empty() ? static_cast<const CLI::ParseError&>(error) : CLI::ExtrasError(unknown));
    return kUsage;
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? kWell : kUsage;
  }
  take_over_checks();
  raise_descriptor_limit();
  try {
    for (std::size_t i = 0; i < verbs.size(); ++i)
      if (commands[i]->parsed()) return perform(verbs[i], *commands[i]);
  } catch (const std::system_error& error) {
    return fail_with(kUnknown, std::string(error.what()) + "; try fewer --jobs, or --in-process");
  } catch (const std::bad_alloc&) {
    return fail_with(kDamaged, kOutOfMemory);
  }
  return kUsage;
}

}  // namespace pawl::sim
