#include "checker/c/pawl_check.h"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <exception>
#include <expected>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/check.h"
#include "checker/cli/option_words.h"
#include "checker/cli/report.h"
#include "checker/cli/version.h"
#include "checker/history/event_reader.h"
#include "checker/model/catalog.h"
#include "checker/notes.h"
#include "checker/own/form.h"
#include "checker/own/own_model.h"
#include "checker/own/remembered.h"
#include "checker/own/table.h"
#include "checker/page/page_of.h"

using namespace pawl::checker;

struct pawl_check {
  CheckOptions options;
  std::shared_ptr<const OwnModel> own;  // instead of the one that the options name
  std::string lines;                    // all that was added
  std::optional<History> history;       // that was judged
  std::optional<Result> result;
  std::string report;
  std::string error;
};

struct pawl_check_following {
  std::vector<Possible> all;
  std::string error;  // of a text that is no JSON
};

namespace {

constexpr auto kDeadline = std::chrono::seconds(60);
constexpr auto kPageTime = std::chrono::seconds(3);

struct Refusal {
  int code;
  std::string what;
};
using Done = std::expected<void, Refusal>;

std::unexpected<Refusal> refused(int code, std::string what) {
  return std::unexpected(Refusal{code, std::move(what)});
}

std::string at(const Damage& damage) {
  if (damage.place.line == 0) return damage.what;
  return fmt::format("line {}, column {}: {}", damage.place.line, damage.place.column, damage.what);
}

void keep_words(pawl_check& check, const char* words) noexcept {
  try {
    check.error = words;
  } catch (const std::bad_alloc&) {
    check.error = "out of memory";
  }
}

// Does `act`, whose error becomes the check's, and lets no exception out. `failed` is returned then.
template <class T, class Act>
T kept_in(pawl_check& check, T failed, const Act& act) noexcept {
  try {
    return act();
  } catch (const std::bad_alloc&) {
    check.error = "out of memory";  // short enough to need none
  } catch (const std::exception& exception) {
    keep_words(check, exception.what());
  } catch (...) {
    keep_words(check, "unexpected exception");
  }
  return failed;
}

int code_of(pawl_check& check, const Done& done) {
  if (done) return PAWL_CHECK_OK;
  check.error = done.error().what;
  return done.error().code;
}

std::expected<std::string, Refusal> read_file(const char* path) {
  std::ifstream file(path, std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  if (!file) return refused(PAWL_CHECK_DAMAGED, fmt::format("cannot read {}", path));
  return text;
}

Done set_table(pawl_check& check, std::string_view text, std::string name) {
  auto model = read_table(text, std::move(name));
  if (!model) return refused(PAWL_CHECK_DAMAGED, at(model.error()));
  check.own = std::make_shared<OwnModel>(std::move(*model));
  return {};
}

Done set(pawl_check& check, std::string_view option, const char* value) {
  if (option == "model") {
    if (auto made = find_model(value, {}); !made) return refused(PAWL_CHECK_USAGE, made.error());
    check.options.model = value;
    check.own = nullptr;
    return {};
  }
  if (option == "table") return set_table(check, value, "table");
  if (option == "model-file") {
    const auto text = read_file(value);
    return text ? set_table(check, *text, std::filesystem::path(value).stem())
                : std::unexpected(text.error());
  }
  if (option == "init") {
    auto init = read_value(value);
    if (!init) return refused(PAWL_CHECK_USAGE, at(init.error()));
    check.options.init = std::move(*init);
    return {};
  }
  if (option == "deadline") {
    double seconds = 0;
    const std::string_view text = value;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (read.ptr != text.data() + text.size() || !(seconds > 0) || seconds > 1e8)
      return refused(PAWL_CHECK_USAGE, "deadline must be greater than 0 and at most 100000000 seconds");
    check.options.deadline = std::chrono::nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
    return {};
  }
  if (!is_option_of_words(option)) {
    return refused(PAWL_CHECK_USAGE,
                   fmt::format("unknown option {}; the options are model, model-file, table, init, nil-read, "
                               "cas-fail, tuples, level and deadline",
                               option));
  }
  if (auto chosen = set_option(check.options, option, value); !chosen)
    return refused(PAWL_CHECK_USAGE, std::move(chosen.error()));
  return {};
}

// What the callback says to a question.
Remembered::Answer ask(pawl_check_step step, void* context, const Question& question) {
  const std::string state = to_json(question.state);
  const std::string argument = to_json(question.argument);
  const std::string answer = question.answer ? to_json(*question.answer) : "";
  const std::string process = question.process ? to_json(*question.process) : "";
  const pawl_check_operation operation{.f = question.f.c_str(),
                                       .argument = argument.c_str(),
                                       .answer = question.answer ? answer.c_str() : nullptr,
                                       .process = question.process ? process.c_str() : nullptr};
  pawl_check_following following;
  const int code = step(context, state.c_str(), &operation, &following);
  if (code != 0) return std::unexpected(fmt::format("the model returned {} for {}", code, to_json(question)));
  if (following.error.empty()) return std::move(following.all);
  return std::unexpected(fmt::format("for {} the model returned {}", to_json(question), following.error));
}

std::expected<int, Refusal> judge(pawl_check& check) {
  check.result.reset();
  auto history = read_history(ByteSource::memory(check.lines));
  if (!history) return refused(PAWL_CHECK_DAMAGED, at(history.error()));
  check.history = std::move(*history);
  auto result = check.own ? check_own(*check.history, check.own, check.options)
                          : pawl::checker::check(*check.history, check.options);
  if (!result) return refused(PAWL_CHECK_DAMAGED, at(result.error()));
  check.result = std::move(*result);
  return static_cast<int>(check.result->verdict);
}

std::string page_of(const pawl_check& check) {
  const History& history = *check.history;
  std::optional<MachineFactory> own;
  if (check.own) own = own_machine(history, check.own, std::make_shared<Fault>());
  return pawl::checker::page_of(
      {.history = history,
       .result = *check.result,
       .options = check.options,
       .title = "history",
       .own = std::move(own),
       .budget = {Budget::Clock::now() + kPageTime, check.options.memory_bytes_max}});
}

std::expected<std::string, Refusal> report_as(const pawl_check& check, std::string_view form) {
  if (!check.result) return refused(PAWL_CHECK_USAGE, "no result yet: call pawl_check_judge first");
  if (form == "html") return page_of(check);
  constexpr Choice<Output> kForms[] = {
      {"text", Output::Text}, {"json", Output::Json}, {"edn", Output::Edn}, {"html", Output::Text}};
  Output output = Output::Text;
  if (auto chosen = choose<Output>("the report format", form, kForms, output); !chosen)
    return refused(PAWL_CHECK_USAGE, chosen.error());
  return report({.history = *check.history,
                 .result = *check.result,
                 .notes = notes_of(*check.history, *check.result, check.options)},
                output);
}

}  // namespace

const char* pawl_check_version() { return pawl::checker::program_version(); }

pawl_check* pawl_check_new() {
  auto* check = new (std::nothrow) pawl_check;
  if (check) check->options.deadline = kDeadline;
  return check;
}

void pawl_check_free(pawl_check* check) { delete check; }

int pawl_check_set(pawl_check* check, const char* option, const char* value) {
  return kept_in(*check, int{PAWL_CHECK_FAILED}, [&] { return code_of(*check, set(*check, option, value)); });
}

int pawl_check_set_step(pawl_check* check, const char* first_state, pawl_check_step step, void* context,
                        int sees_processes) {
  return kept_in(*check, int{PAWL_CHECK_FAILED}, [&] {
    auto initial = read_json(first_state);
    if (!initial) {
      return code_of(*check,
                     refused(PAWL_CHECK_USAGE, fmt::format("the initial state {} is not valid JSON: {}",
                                                           first_state, initial.error().what)));
    }
    const auto remembered = std::make_shared<Remembered>(
        [step, context](const Question& question) { return ask(step, context, question); });
    check->own = std::make_shared<OwnModel>(
        OwnModel{.name = "step",
                 .initial = std::move(*initial),
                 .sees_answers = true,
                 .sees_processes = sees_processes != 0,
                 .step = [remembered](const Question& question) { return remembered->ask(question); }});
    return int{PAWL_CHECK_OK};
  });
}

void pawl_check_follows(pawl_check_following* following, const char* state, const char* answer) {
  try {
    Possible possible;
    for (const auto& [text, place] : {std::pair(state, true), std::pair(answer, false)}) {
      if (!text && !place) continue;
      auto value = read_json(text ? text : "");
      if (!value) {
        following->error =
            fmt::format("'{}', which is not valid JSON: {}", text ? text : "", value.error().what);
        return;
      }
      if (place) {
        possible.state = std::move(*value);
      } else {
        possible.answer = std::move(*value);
      }
    }
    following->all.push_back(std::move(possible));
  } catch (const std::exception&) {
    following->error = "out of memory";
  }
}

int pawl_check_add(pawl_check* check, const char* text, size_t bytes) {
  return kept_in(*check, int{PAWL_CHECK_FAILED}, [&] {
    check->lines.append(text, bytes);
    if (!check->lines.empty() && check->lines.back() != '\n') check->lines += '\n';
    return int{PAWL_CHECK_OK};
  });
}

int pawl_check_add_file(pawl_check* check, const char* path) {
  return kept_in(*check, int{PAWL_CHECK_FAILED}, [&] {
    const auto text = read_file(path);
    if (!text) return code_of(*check, std::unexpected(text.error()));
    return pawl_check_add(check, text->data(), text->size());
  });
}

void pawl_check_clear(pawl_check* check) {
  check->lines.clear();
  check->result.reset();
  check->history.reset();
}

int pawl_check_judge(pawl_check* check) {
  return kept_in(*check, int{PAWL_CHECK_FAILED}, [&] {
    const auto verdict = judge(*check);
    return verdict ? *verdict : code_of(*check, std::unexpected(verdict.error()));
  });
}

const char* pawl_check_report(pawl_check* check, const char* form) {
  return kept_in(*check, static_cast<const char*>(nullptr), [&]() -> const char* {
    auto text = report_as(*check, form);
    if (!text) {
      code_of(*check, std::unexpected(text.error()));
      return nullptr;
    }
    check->report = std::move(*text);
    return check->report.c_str();
  });
}

const char* pawl_check_error(const pawl_check* check) { return check->error.c_str(); }
