#include "real/cli/resume_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "core/machine/sequences/sequence.h"
#include "core/machine/store/operations.h"
#include "real/backup/suspension.h"
#include "real/cli/output.h"

namespace pawl::real::cli {
namespace {

/// Creates the sequence if the backup did not have it. A sequence in use only moves forward, so repeating the
/// command repeats no value.
std::expected<machine::Transaction, Error> plan_restart(api::Session& session, Duration timeout,
                                                        const machine::SequenceAlter& alter) {
  const machine::Outcome found = api::call_and_wait(
      session, {.content = machine::Query{machine::SequenceGet{alter.name}}, .deadline = timeout});
  if (!found && found.error().code != ErrorCode::NotFound) return std::unexpected(found.error());
  if (!found)
    return machine::Transaction{{machine::SequenceStands{alter.name}},
                                {machine::SequenceCreate{alter.name, {}}, alter}};
  const machine::Sequence& sequence = std::get<machine::Found>(*found).sequence;
  const bool is_ahead = sequence.parameters.increment > 0 ? *alter.restart > sequence.current
                                                          : *alter.restart < sequence.current;
  if (!is_ahead && machine::values_left(sequence.parameters, sequence.current) > 0)
    return std::unexpected(Error{
        ErrorCode::Conflict,
        fmt::format(
            "the sequence is not suspended and has reached {}; to go back, use alter-sequence --restart",
            sequence.current)});
  return machine::Transaction{{machine::SequenceStands{alter.name, sequence.incarnation, sequence.revision}},
                              {alter}};
}

}  // namespace

std::expected<Command, std::string> parse_resume_command(std::span<const std::string> words) {
  Command command;
  command.verb = Verb::Resume;
  if (words.size() == 3 && words[0] == "sequence") {
    if (auto valid = require_utf8(words[1]); !valid) return std::unexpected(valid.error());
    const auto next = parse_number("the next value", words[2]);
    if (!next) return std::unexpected(next.error());
    command.name = words[1];
    command.alter = {.name = command.name, .restart = *next};
    return command;
  }
  std::vector<machine::Step>& steps = command.transaction.steps;
  for (const std::string& word : words) {
    if (std::ranges::count(backup::kSuspensions, word) == 0)
      return std::unexpected(fmt::format("resume takes `sequence NAME NEXT`, or any of {}",
                                         fmt::join(backup::kSuspensions, ", ")));
    steps.emplace_back(
        store::operation({store::DeleteKeyRequest{.space = backup::kSuspensionSpace, .key = word}}));
  }
  steps.emplace_back(store::operation({store::ScanKeysRequest{.space = backup::kSuspensionSpace}}));
  return command;
}

std::expected<int, Error> run_resume(api::Session& session, const Flags& flags, const Command& command) {
  const auto transaction =
      command.alter.restart ? plan_restart(session, flags.timeout, command.alter) : command.transaction;
  if (!transaction) return std::unexpected(transaction.error());
  const machine::Outcome outcome = api::call_and_wait(
      session, {.content = machine::Request{session.make_key(), *transaction}, .deadline = flags.timeout});
  if (!outcome) return std::unexpected(outcome.error());
  const auto print = [&](const nlohmann::json& object, const std::string& text) {
    return write_out((flags.format == Format::Json ? object.dump() : text) + "\n", 0, true);
  };
  const auto& done = std::get<machine::Transacted>(*outcome);
  if (const auto next = command.alter.restart) {
    const bool is_new = std::holds_alternative<machine::SequenceCreate>(transaction->steps.front());
    return print(
        {{"name", command.name}, {"next", *next}, {"created", is_new}},
        fmt::format("{} {}: the next value is {}", is_new ? "created" : "resumed", command.name, *next));
  }
  const auto* listing =
      store::reply_as<store::ScanKeysReply>(std::get<machine::StoreResult>(done.answers.back()));
  std::vector<std::string> left;
  for (const store::KeyValue& entry : listing->entries)
    if (std::ranges::count(backup::kSuspensions, entry.key) != 0) left.push_back(entry.key);
  return print({{"suspended", left}},
               left.empty() ? "suspended: none" : fmt::format("suspended: {}", fmt::join(left, " ")));
}

}  // namespace pawl::real::cli
