#include "real/cli/store_command.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/wire/store_api.h"
#include "real/cli/completion.h"
#include "real/cli/help.h"
#include "real/cli/store_fields.h"
#include "real/cli/suggestion.h"

namespace pawl::real::cli {
namespace {

class StoreParser {
 public:
  StoreParser(const StoreSyntax& syntax, StandardInput input, bool is_step)
      : syntax_(syntax),
        input_(input),
        is_step_(is_step),
        request_(is_watch() ? store_->watch
                            : *v1::Step::GetReflection()->MutableMessage(&store_->step, syntax.step)) {}

  std::expected<Command, std::string> take(std::span<const std::string>& words) {
    bool accepts_options = true;
    while (!words.empty() && !ends_step(words.front())) {
      const std::string& word = words.front();
      words = words.subspan(1);
      if (!accepts_options || !word.starts_with("--")) {
        plain_.push_back(word);
      } else if (word == "--") {
        accepts_options = false;
      } else if (word == "--follow" && store_->step.has_read_stream()) {
        store_->follow = true;
      } else if (word == "--yes" && store_->step.has_delete_range() && !is_step_) {
        store_->is_confirmed = true;
      } else if (word == "--raw" && store_->step.has_append_stream() && !is_step_) {
        store_->is_raw = true;
      } else if (auto taken = take_option(word, words); !taken) {
        return std::unexpected(taken.error());
      }
    }
    if (auto assigned = assign_positionals(); !assigned) return std::unexpected(assigned.error());
    if (auto valid = check_watch(); !valid) return std::unexpected(valid.error());
    if (store_->is_raw && !store_->step.append_stream().values().empty())
      return misuse("--raw is for records on standard input; those on the command line are always exact");
    if (store_->step.has_get() && !is_given("include_sequence")) {
      v1::GetKeyRequest& get = *store_->step.mutable_get();
      get.set_include_sequence(get.space().empty() && !get.ephemeral() && get.revision() == 0 &&
                               get.as_of() == 0);
    }
    command_.verb = is_watch() ? Verb::Watch : Verb::Store;
    command_.store = store_;
    return command_;
  }

 private:
  using Result = std::expected<void, std::string>;

  bool is_watch() const { return syntax_.step == nullptr; }

  /// A flag such as --keep-value replaces the field that it names.
  bool is_given(const std::string& field) const {
    return given_.contains(field) || given_.contains("keep_" + field);
  }

  bool ends_step(const std::string& word) const {
    if (!is_step_ || (word != "and" && word != "else")) return false;
    return std::ssize(plain_) >=
           std::ranges::count_if(std::span(syntax_.positionals).first(syntax_.required),
                                 [&](const auto* it) { return !is_given(std::string(it->name())); });
  }

  std::unexpected<std::string> misuse(std::string_view problem) const {
    return std::unexpected(fmt::format("{0}; usage: {1} {2} ('help {1}' lists the options)", problem,
                                       syntax_.word, syntax_.arguments));
  }

  Result assign(const StoreFlag& flag, const std::string& text) {
    if (!given_.emplace(flag.field->name()).second && !flag.field->is_repeated())
      return std::unexpected(fmt::format("{} is given twice", flag.name));
    return assign_field(flag, text, input_, request_);
  }

  Result take_option(const std::string& word, std::span<const std::string>& words) {
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const auto flag = std::ranges::find(syntax_.flags, name, &StoreFlag::name);
    const bool is_field = flag != syntax_.flags.end();
    const bool is_write_option = name == "--idempotency-key" || name == "--guard";
    const bool is_known =
        is_field || (is_write_option && syntax_.rules.writes()) || (name == "--times" && is_watch());
    if (!is_known)
      return misuse(fmt::format("{} has no option {}{}", syntax_.word, name,
                                did_you_mean(name, options_in(store_help(syntax_)))));
    std::string value = "true";
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (!is_field || flag->field->type() != pb::FieldDescriptor::TYPE_BOOL) {
      if (words.empty()) return std::unexpected(fmt::format("{} needs a value", name));
      value = words.front();
      words = words.subspan(1);
    }
    if (is_field) return assign(*flag, value);
    return is_write_option ? set_write_option(name, value) : set_times(value);
  }

  Result set_write_option(const std::string& name, const std::string& value) {
    if (auto valid = require_utf8(value); !valid) return valid;
    if (name == "--guard" ? command_.guard.has_value() : command_.key.has_value())
      return std::unexpected(fmt::format("{} is given twice", name));
    if (name != "--guard") {
      command_.key = value;
      return {};
    }
    auto guard = read_guard(value);
    if (!guard) return std::unexpected(guard.error());
    command_.guard = *std::move(guard);
    return {};
  }

  Result set_times(const std::string& value) {
    const std::int64_t times = parse_number("--times", value).value_or(0);
    if (times < 1) return std::unexpected(fmt::format("--times is '{}': expected a positive integer", value));
    store_->times = static_cast<std::uint64_t>(times);
    return {};
  }

  Result assign_positionals() {
    std::size_t used = 0;
    for (std::size_t i = 0; i < syntax_.positionals.size(); ++i) {
      const StoreFlag argument{absl::AsciiStrToUpper(syntax_.positionals[i]->name()), syntax_.positionals[i]};
      if (is_given(std::string(argument.field->name()))) continue;
      if (used == plain_.size() && i >= syntax_.required) break;
      auto assigned = used < plain_.size() ? assign(argument, plain_[used++]) : assign_omitted(argument);
      while (assigned && argument.field->is_repeated() && used < plain_.size())
        assigned = assign(argument, plain_[used++]);
      if (!assigned) return assigned;
    }
    if (used < plain_.size()) return misuse(fmt::format("unexpected argument '{}'", plain_[used]));
    return {};
  }

  /// An omitted value comes from a pipe or redirection. An empty input is more likely a failed producer than
  /// an empty value.
  Result assign_omitted(const StoreFlag& argument) {
    if (argument.field->options().GetExtension(v1::rules).payload() && !is_step_ &&
        input_ == StandardInput::Data && ::isatty(STDIN_FILENO) == 0) {
      auto assigned = assign({argument.name, argument.field, Notation::File}, "-");
      if (!assigned || !request_.GetReflection()->GetString(request_, argument.field).empty())
        return assigned;
    }
    return misuse("missing " + argument.name);
  }

  Result check_watch() const {
    if (!is_watch()) return {};
    const bool has_range = is_given("prefix") || is_given("start") || is_given("end");
    if (store_->watch.key().empty() == has_range) return {};
    return misuse("give either a KEY or a range: --prefix, --start, --end; --prefix '' selects all keys");
  }

  const StoreSyntax& syntax_;
  StandardInput input_;
  bool is_step_;
  std::shared_ptr<StoreCommand> store_ = std::make_shared<StoreCommand>();
  pb::Message& request_;
  Command command_;
  std::vector<std::string> plain_;
  /// Names of the fields that have been assigned.
  std::set<std::string> given_;
};

}  // namespace

std::expected<Command, std::string> parse_store_command(const StoreSyntax& syntax,
                                                        std::span<const std::string> words,
                                                        StandardInput input) {
  return StoreParser(syntax, input, false).take(words);
}

std::expected<Command, std::string> take_store_step(const StoreSyntax& syntax,
                                                    std::span<const std::string>& words,
                                                    StandardInput input) {
  return StoreParser(syntax, input, true).take(words);
}

std::optional<std::expected<Command, std::string>> parse_subcommand_help(std::span<const std::string> words) {
  if (words.front() == "help") words = words.subspan(1);
  if (words.empty() || subcommand_help(words.front()).empty()) return std::nullopt;
  const StoreSyntax* syntax = find_store_command(words);
  if (syntax == nullptr && words.size() > 1)
    return std::unexpected(fmt::format("{0} has no subcommand {1:?}{2}; 'help {0}' lists them", words[0],
                                       words[1], did_you_mean(words[1], completions(words.first(1), ""))));
  Command command;
  command.verb = Verb::Help;
  command.name = syntax != nullptr ? syntax->word : words.front();
  return command;
}

machine::StoreOperation store_operation_of(v1::Step step) {
  const auto call = wire::read_call(std::move(step));
  PAWL_CHECK(call.has_value());
  if (const auto* request = std::get_if<machine::Request>(&call->content))
    return std::get<machine::StoreOperation>(request->operation);
  return std::get<machine::StoreOperation>(std::get<machine::Query>(call->content));
}

}  // namespace pawl::real::cli
