#include "sim/cli/help.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <type_traits>
#include <variant>

#include "core/base/help_layout.h"
#include "core/base/overloaded.h"

namespace pawl::sim {
namespace {

struct OptionSubject {
  std::string_view title;
  /// Separated by spaces. The subject without any takes the options that no other one lists.
  std::string_view options;
};

constexpr auto kOptionSubjects = std::to_array<OptionSubject>({
    {"Options", ""},
    {"Results",
     "--out --no-evidence --report --json --junit --html --marks --marks-out --save --save-choices "
     "--save-sparse --history --story --log-stderr --log-net-send --log-net-recv"},
    {"Further options", "--shard --rerun-every --oracles-off --coverage --coverage-out --recorded-images"},
    {"Worker processes", "--jobs --step-timeout --in-process"},
    {"Faults at sites", "--each-site --site-faults --site-visits --site-depth --site-filter --at-site"},
    {"Races between threads", "--holds --hold-in"},
    {"Real servers and external nodes",
     "-w,--workload --time-limit --nemesis --nemesis-interval --rate --concurrency --latency --latency-dist "
     "--consistency-models,--level --availability --allow-silent-nodes --key-count --max-txn-length "
     "--max-writes-per-key --cpus --file-system --keep --stall-permille"},
    {"External nodes", "--bin --nodes -n,--node --node-count --topology"},
});

struct VerbExample {
  std::string_view verb;
  std::string_view arguments;
  /// The example applies only to a simulator whose verb has this option.
  std::string_view option{};
};

constexpr auto kVerbExamples = std::to_array<VerbExample>({
    {"run", "crashes.textproto --runs 100 --jobs 4 --stop --minimize"},
    {"run", "--workload lin-kv --runs 20 -- python3 kv.py", "--bin"},
    {"run", "etcd.textproto --each-site --nemesis none", "--each-site"},
    {"sites", "etcd.textproto"},
    {"init", "--client postgres -- postgres -D db"},
    {"init", "etcd"},
    {"replay", "pawl-failures/crashes-9"},
    {"replay", "crashes.textproto --seed 9"},
    {"minimize", "pawl-failures/crashes-9 --save small.textproto"},
    {"cause", "pawl-failures/crashes-9"},
    {"exec", "pawl-failures/shop-5 --at 7.2s db -- psql -c 'table charges'"},
    {"gdb", "pawl-failures/shop-5 --at 7.2s worker"},
    {"hash", "crashes.textproto --seed 1 --runs 10"},
    {"test", "-w broadcast --bin broadcast.rb --node-count 5 --time-limit 20", "--bin"},
    {"merge", "shard-1.json shard-2.json --junit results.xml"},
    {"explore", "--seconds 60"},
});

bool is_positional(const Option& option) { return !option.name.starts_with('-'); }

const OptionSubject& subject_of(const Option& option) {
  for (const OptionSubject& subject : kOptionSubjects)
    if (fmt::format(" {} ", subject.options).contains(" " + option.name + " ")) return subject;
  return kOptionSubjects.front();
}

template <class Value, class Place>
std::string_view value_name_of(const Bounded<Value, Place>& /*number*/) {
  return std::is_integral_v<Value> ? "N" : "NUMBER";
}
std::string_view value_name_of(const bool* /*place*/) { return ""; }
std::string_view value_name_of(const std::string* /*place*/) { return "TEXT"; }
std::string_view value_name_of(const std::vector<std::string>* /*place*/) { return "TEXT..."; }

constexpr std::uint32_t kShownBoundMax = 100'000;

/// Empty for a bound that only guards against overflow.
std::string range_of(const Option& option) {
  return std::visit(Overloaded{[](auto* /*place*/) { return std::string(); },
                               []<class Value, class Place>(const Bounded<Value, Place>& number) {
                                 return number.max > kShownBoundMax
                                            ? std::string()
                                            : fmt::format("; {} to {}", number.min, number.max);
                               }},
                    option.place);
}

std::string option_row(const Option& option) {
  const std::string_view value = std::visit([](const auto& it) { return value_name_of(it); }, option.place);
  return fmt::format("  {} {}  {}{}{}{}\n", option.name, is_positional(option) ? "" : value, option.about,
                     range_of(option), option.needs.empty() ? "" : "; needs " + option.needs,
                     option.excludes.empty() ? "" : "; not with " + option.excludes);
}

std::string usage_line(std::string_view program, const Verb& verb) {
  std::string text = fmt::format("Usage: {} {} [OPTIONS]", program, verb.name);
  for (const Option& option : verb.options) {
    if (!is_positional(option)) continue;
    const bool repeats = std::holds_alternative<std::vector<std::string>*>(option.place);
    const std::string name = option.name + (repeats ? "..." : "");
    text += option.need == Option::Need::MustBeThere ? " " + name : " [" + name + "]";
  }
  return text + "\n";
}

std::string examples_of(std::string_view program, const Verb& verb) {
  std::string text;
  for (const VerbExample& example : kVerbExamples)
    if (example.verb == verb.name &&
        (example.option.empty() || std::ranges::count(verb.options, example.option, &Option::name) != 0))
      text += fmt::format("  {} {} {}\n", program, verb.name, example.arguments);
  return text.empty() ? "" : "\nExample:\n" + text;
}

std::string exit_code_paragraph() {
  std::string text = kExitCodes;
  std::ranges::replace(text, '\n', ' ');
  return "\n" + text + "\n";
}

}  // namespace

std::string program_help(std::string_view program, std::string_view about, std::span<const Verb> verbs) {
  std::string text = fmt::format("{}\n\nUsage: {} COMMAND [OPTIONS]\n\nCommands:\n", about, program);
  for (const Verb& verb : verbs) text += fmt::format("  {}  {}\n", verb.name, verb.about);
  text += "\nOptions:\n  -h,--help  print this text; after a command, its options and an example\n";
  text += "  --version  print the version\n";
  return lay_out_help(text + exit_code_paragraph());
}

std::string verb_help(std::string_view program, const Verb& verb) {
  std::string text = verb.about + "\n\n" + usage_line(program, verb) + examples_of(program, verb);
  for (const OptionSubject& subject : kOptionSubjects) {
    std::string rows;
    for (const Option& option : verb.options)
      if (&subject_of(option) == &subject) rows += option_row(option);
    if (!rows.empty()) text += fmt::format("\n{}:\n{}", subject.title, rows);
  }
  return lay_out_help(text + exit_code_paragraph());
}

}  // namespace pawl::sim
