#include "checker/own/program.h"

#include <fmt/format.h>

#include <utility>

#include "checker/own/form.h"

namespace pawl::checker {
namespace {

constexpr std::size_t kConfirmed = 1000;

// Takes what the program says of itself. False: it is not that.
bool read_start(const Value& reply, OwnModel& model) {
  if (!reply.map()) return false;
  bool has_state = false;
  for (const auto& [key, value] : *reply.map()) {
    if (is_word(key, "state")) {
      model.initial = value;
      has_state = true;
    } else if (is_word(key, "sees") && value.list()) {
      for (const Value& seen : *value.list()) {
        const bool is_answer = is_word(seen, "answer");
        if (!is_answer && !is_word(seen, "process")) return false;
        (is_answer ? model.sees_answers : model.sees_processes) = true;
      }
    } else {
      return false;
    }
  }
  return has_state;
}

}  // namespace

ModelProgram::ModelProgram(Talk talk, std::string command, std::chrono::milliseconds patience)
    : talk_(std::move(talk)),
      command_(std::move(command)),
      patience_(patience),
      remembered_([this](const Question& question) { return step(question); }) {}

std::expected<std::unique_ptr<ModelProgram>, std::string> ModelProgram::start(
    const std::string& command, std::chrono::milliseconds patience) {
  auto talk = Talk::start(command);
  if (!talk) return std::unexpected(std::move(talk.error()));
  std::unique_ptr<ModelProgram> program(new ModelProgram(std::move(*talk), command, patience));
  const auto reply = program->reply_to(R"({"ask":"start"})");
  if (!reply) return program->named(reply.error());
  program->model_.name = command;
  if (read_start(*reply, program->model_)) return program;
  return program->named(fmt::format(
      R"(the start request got the response {}: expected {{"state":S}}, with "sees":["answer","process"] if steps depend on these)",
      to_json(*reply)));
}

OwnModel ModelProgram::model() {
  OwnModel model = model_;
  model.step = [this](const Question& question) -> Remembered::Answer {
    auto answer = remembered_.ask(question);
    if (!answer) return named(answer.error());
    return answer;
  };
  return model;
}

std::expected<void, std::string> ModelProgram::confirm() {
  if (const auto same = remembered_.ask_again(kConfirmed); !same) return named(same.error());
  return {};
}

std::expected<Value, std::string> ModelProgram::reply_to(const std::string& line) {
  const auto reply = talk_.ask(line, patience_);
  if (!reply) return std::unexpected(fmt::format("request {}: {}", line, reply.error()));
  auto value = read_json(*reply);
  if (value) return std::move(*value);
  return std::unexpected(fmt::format("request {} got the response '{}', which is not valid JSON: {}", line,
                                     *reply, value.error().what));
}

Remembered::Answer ModelProgram::step(const Question& question) {
  const std::string line = to_json(question);
  const auto reply = reply_to(line);
  if (!reply) return std::unexpected(reply.error());
  auto possible = possible_of(*reply);
  if (possible) return possible;
  return std::unexpected(fmt::format(
      R"(request {} got the response {}: {}; expected {{"state":S}} with an optional "answer":A, a list of these, or [] for an illegal operation)",
      line, to_json(*reply), possible.error()));
}

std::unexpected<std::string> ModelProgram::named(const std::string& what) const {
  return std::unexpected(fmt::format("the model `{}`: {}", command_, what));
}

}  // namespace pawl::checker
