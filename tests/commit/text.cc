#include "tests/commit/text.h"

#include <fmt/format.h>

#include <stdexcept>

#include "core/base/overloaded.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/key_table.h"

namespace pawl::commit::story {
namespace {

struct Word {
  std::string verb;
  std::string space;
  std::string key;
  std::string value;
};

Word parse_word(std::string rest) {
  const auto take_until = [&](char separator) {
    const std::size_t end = rest.find(separator);
    std::string part = rest.substr(0, end);
    rest.erase(0, end == std::string::npos ? end : end + 1);
    return part;
  };
  Word word;
  word.verb = take_until(':');
  if (rest.contains('@')) word.space = take_until('@');
  word.key = take_until('=');
  word.value = rest;
  return word;
}

machine::Step parse_step(const Word& it) {
  if (it.verb == "set") return store::operation({store::SetKeyRequest{it.space, it.key, Bytes(it.value)}});
  if (it.verb == "get") return store::operation({store::GetKeyRequest{it.space, it.key}});
  if (it.verb == "next") return machine::SequenceReserve{it.key, 1, machine::OnMissing::Create};
  if (it.verb == "drop") return machine::SequenceDelete{it.key};
  if (it.verb == "numbered")
    return store::operation({store::SetKeyRequest{.key = it.key, .append_number = true}});
  if (it.verb == "skip")
    return store::operation({store::CompactRequest{.space = it.key, .skip_to = std::stoull(it.value)}});
  if (it.verb == "move")
    return store::operation(
        {store::MoveRangeRequest{it.space, it.key, static_cast<std::uint32_t>(std::stoul(it.value))}});
  throw std::runtime_error("unknown step " + it.verb);
}

std::string verdict_at(std::uint64_t timestamp, bool took_else) {
  return timestamp == 0 ? "abort" : fmt::format("commit{} at {}", took_else ? " else" : "", timestamp);
}

std::string message_text(const CommitRequest& message) {
  return std::visit(
      Overloaded{
          [](const Prepare& it) {
            return fmt::format("prepare{}{}{}", it.replaces != 0 ? " again" : "", it.wait ? ", waiting" : "",
                               it.transfer ? fmt::format(", move of {} keys", it.transfer->keys.size()) : "");
          },
          [](const Decide& it) { return "decide " + verdict_at(it.timestamp, it.took_else); },
          [](const Finish& it) {
            return fmt::format("finish hold {}: {}", it.number, verdict_at(it.timestamp, it.took_else));
          },
          [](const Resolve& it) { return fmt::format("resolve hold {} of g{}", it.number, it.group); },
          [](const Forget& it) { return fmt::format("forget {} decisions", it.holds.size()); },
          [](const Probe& it) { return std::string(it.since == 0 ? "read" : "read again"); },
          [](const Abandon&) { return std::string("abandon"); },
          [](const auto&) { return std::string("other"); }},
      message.value);
}

std::string reply_text(const CommitReply& reply) {
  return std::visit(
      Overloaded{[](const Vote& it) {
                   return it.busy ? "busy"
                                  : fmt::format("vote at {}{}", it.timestamp,
                                                it.failed_condition ? ", a condition fails" : "");
                 },
                 [](const Decided& it) { return it.instead ? "instead " + text_of(*it.instead) : "decided"; },
                 [](const Finish& it) { return verdict_at(it.timestamp, it.took_else); },
                 [](const Queued&) { return std::string("queued"); },
                 [](const Done&) { return std::string("done"); }},
      reply.value);
}

std::string answer_text(const auto& answer) {
  if (const auto* it = std::get_if<machine::Reserved>(&answer))
    return fmt::format("number {}{}", it->first, it->incarnation_ended ? ", ended" : "");
  if (const auto* it = store::reply_as<store::WriteReply>(answer))
    return fmt::format("written at {}", it->timestamp);
  if (const auto* it = store::reply_as<store::GetKeyReply>(answer))
    return fmt::format("{} at revision {}", it->entry ? it->entry->value.view() : "missing", it->revision);
  return "ok";
}

}  // namespace

machine::Request parse_request(std::span<const std::string> words) {
  std::optional<std::string> key;
  machine::Transaction transaction;
  for (const std::string& text : words) {
    const Word word = parse_word(text);
    if (word.verb == "key")
      key = word.key;
    else if (word.verb == "if")
      transaction.conditions.emplace_back(store::condition({.space = word.space,
                                                            .key = word.key,
                                                            .target = store::Target::Value,
                                                            .value = Bytes(word.value)}));
    else if (word.verb == "else")
      transaction.else_steps.emplace();
    else
      (transaction.else_steps ? *transaction.else_steps : transaction.steps).push_back(parse_step(word));
  }
  const auto* single =
      words.size() == 1 ? std::get_if<machine::StoreOperation>(&transaction.steps.at(0)) : nullptr;
  return single != nullptr ? machine::Request{key, *single} : machine::Request{key, transaction};
}

std::string text_of(const node::Ask& ask) {
  const auto* request = std::get_if<machine::Request>(&ask);
  if (request == nullptr) return "query";
  const auto* message = std::get_if<machine::CommitOperation>(&request->operation);
  return message == nullptr ? "request" : message_text(*message->request);
}

std::string text_of(const machine::Outcome& outcome) {
  if (!outcome) return std::string(name(outcome.error().code));
  if (const auto* it = std::get_if<machine::CommitResult>(&*outcome)) return reply_text(*it->reply);
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  if (done == nullptr) return answer_text(*outcome);
  std::string text = done->branch == machine::Branch::Else ? "else" : "then";
  for (const machine::StepAnswer& answer : done->answers) text += " [" + answer_text(answer) + "]";
  return text;
}

std::string text_of(const machine::StateMachine& state) {
  std::string text;
  for (const char* space : {"", "ranged:r"})
    state.keys().space(space).for_each_live({}, [&](const store::VersionPtr& it) {
      text += fmt::format(" {}={}", it->key(), it->view());
      return true;
    });
  const Ledger& ledger = state.ledger();
  for (const auto& [number, hold] : ledger.holds()) text += fmt::format(" [hold {}]", number);
  if (!ledger.queue().empty()) text += fmt::format(" [{} queued]", ledger.queue().size());
  for (const auto& [hold, decision] : ledger.decisions())
    text += fmt::format(" [decision on hold {} of g{}]", hold.second, hold.first);
  return text;
}

}  // namespace pawl::commit::story
