#include "checker/own/remembered.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "checker/model/hash.h"
#include "checker/own/form.h"

namespace pawl::checker {
namespace {

std::uint64_t hash_of_maybe(const std::optional<Value>& value) { return value ? hash_of(*value) : 0; }

std::expected<Possible, std::string> one_possible(const Value& reply) {
  Possible possible;
  bool has_state = false;
  if (reply.map()) {
    for (const auto& [key, value] : *reply.map()) {
      if (is_word(key, "state")) {
        possible.state = value;
        has_state = true;
      } else if (is_word(key, "answer")) {
        possible.answer = value;
      } else {
        return std::unexpected(fmt::format("unexpected {}", to_json(key)));
      }
    }
  }
  if (has_state) return possible;
  return std::unexpected(std::string("the next state is missing"));
}

}  // namespace

std::size_t Remembered::Hash::operator()(const Question& question) const {
  std::uint64_t hash = mix_hash(hash_of(question.f), hash_of(question.state));
  hash = mix_hash(hash, hash_of(question.argument));
  hash = mix_hash(hash, hash_of_maybe(question.answer));
  return static_cast<std::size_t>(mix_hash(hash, hash_of_maybe(question.process)));
}

Remembered::Answer Remembered::ask(const Question& question) {
  const std::lock_guard lock(asking_);
  const auto known = answers_.find(question);
  if (known != answers_.end()) return known->second;
  Answer answer = step_(question);
  if (!answer) return answer;
  const auto [place, is_new] = answers_.emplace(question, *answer);
  if (is_new) asked_.push_back(&place->first);
  return answer;
}

std::expected<void, std::string> Remembered::ask_again(std::size_t count_max) {
  const std::lock_guard lock(asking_);
  for (std::size_t i = std::min(count_max, asked_.size()); i-- > 0;) {
    const Question& question = *asked_[i];
    const Answer answer = step_(question);
    if (!answer) return std::unexpected(answer.error());
    const std::vector<Possible>& before = answers_.at(question);
    if (*answer == before) continue;
    return std::unexpected(
        fmt::format("request {} got the response {} and later {}: a response must depend only on its "
                    "request, so keep no state between requests",
                    to_json(question), to_json(before), to_json(*answer)));
  }
  return {};
}

std::string to_json(const Question& question) {
  std::string json = R"({"ask":"step","state":)";
  append_json(json, question.state);
  json += R"(,"f":)";
  append_json(json, Value::of(question.f));
  json += R"(,"argument":)";
  append_json(json, question.argument);
  if (question.answer) {
    json += R"(,"answer":)";
    append_json(json, *question.answer);
  }
  if (question.process) {
    json += R"(,"process":)";
    append_json(json, *question.process);
  }
  return json + '}';
}

std::string to_json(const std::vector<Possible>& possible) {
  std::string json = "[";
  for (const Possible& it : possible) {
    json += json.size() > 1 ? R"(,{"state":)" : R"({"state":)";
    append_json(json, it.state);
    if (it.answer) {
      json += R"(,"answer":)";
      append_json(json, *it.answer);
    }
    json += '}';
  }
  return json + ']';
}

Remembered::Answer possible_of(const Value& reply) {
  std::vector<Possible> all;
  const auto add = [&](const Value& one) -> std::expected<void, std::string> {
    auto possible = one_possible(one);
    if (!possible) return std::unexpected(std::move(possible.error()));
    all.push_back(std::move(*possible));
    return {};
  };
  if (!reply.list()) {
    if (auto added = add(reply); !added) return std::unexpected(std::move(added.error()));
    return all;
  }
  for (const Value& one : *reply.list()) {
    if (auto added = add(one); !added) return std::unexpected(std::move(added.error()));
  }
  return all;
}

}  // namespace pawl::checker
