#include "core/transactions/preview.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/overloaded.h"
#include "core/machine/name_kinds.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/key_table.h"

namespace pawl::transactions {
namespace {

/// Above every real revision and timestamp, so that those of the scratch machine can be recognised.
constexpr std::uint64_t kScratchClock = store::kTimestampMax / 4 * 3;

/// A state machine that holds one name. It has no locks, so keys go in and out without their sessions.
class Scratch {
 public:
  Scratch(Name name, WallTime now, FeatureLevel level)
      : name_(std::move(name)), context_{.index = {1}, .now = {}, .wall = now, .rules = {.level = level}} {}

  [[nodiscard]] bool seed(const Content& content) {
    if (!machine_.restore(store::row_of({commit::StoreHead{kScratchClock}})) ||
        !machine_.restore(store::row_of({commit::SpaceHead{.name = name_.space, .revision = kScratchClock}})))
      return false;
    if (!content.entry) return true;
    return content.sequence ? seed_sequence(*content.sequence, content.entry->ttl_ms)
                            : seed_key(*content.entry);
  }

  machine::Outcome run(const machine::Step& step) {
    return std::visit(Overloaded{[&](const machine::SequenceGet& get) { return machine_.query(get); },
                                 [&](const auto& write) { return apply(write); }},
                      step);
  }

  Content content() const {
    const machine::Outcome read = machine_.query(store::operation(
        {store::GetKeyRequest{.space = name_.space, .key = name_.key, .include_sequence = true}}));
    Content result{.entry = store::reply_as<store::GetKeyReply>(*read)->entry};
    if (!result.entry) return result;
    if (result.entry->is_sequence) {
      result.sequence = std::get<machine::Found>(*machine_.query(machine::SequenceGet{name_.key})).sequence;
      return result;
    }
    result.entry->revision = result.entry->timestamp = 0;
    if (result.entry->create_revision >= kScratchClock) result.entry->create_revision = 0;
    return result;
  }

 private:
  machine::Outcome apply(machine::Operation operation) {
    const machine::Request request{.key = {}, .operation = std::move(operation)};
    if (auto valid = machine::validate(request); !valid) return std::unexpected(valid.error());
    std::vector<machine::Outcome> outcomes;
    machine_.apply(context_, {request}, outcomes);
    return std::move(outcomes.front());
  }

  bool seed_key(const store::KeyValue& entry) {
    const store::Lifetime lifetime{context_.now + milliseconds(static_cast<std::int64_t>(entry.ttl_ms))};
    const store::VersionFields version{.key = name_.key,
                                       .value = entry.value,
                                       .position = {entry.revision == 0 ? kScratchClock : entry.revision},
                                       .timestamp = kScratchClock,
                                       .create_revision = entry.create_revision,
                                       .count = entry.version,
                                       .lifetime = lifetime};
    return machine_.restore(
        machine::StoreRow{.space = name_.space, .version = store::Version::make(version)});
  }

  bool seed_sequence(const machine::Sequence& sequence, std::uint64_t ttl_ms) {
    const machine::MachineHead head{.next_incarnation =
                                        std::max(sequence.incarnation, sequence.revision) + 1};
    if (!machine_.restore(head) || !machine_.restore(sequence)) return false;
    const store::ExtendKeyRequest extend{.key = name_.key, .ttl_ms = ttl_ms, .include_sequence = true};
    return ttl_ms == 0 || apply(store::operation({extend})).has_value();
  }

  Name name_;
  machine::ApplyContext context_;
  machine::StateMachine machine_;
};

store::GetKeyReply read_entry(const store::GetKeyRequest& get, const Content& content) {
  store::GetKeyReply reply{.entry = content.entry};
  if (reply.entry && get.omit_value && !content.sequence) reply.entry->value = {};
  return reply;
}

machine::Step without_session(store::SetKeyRequest set) {
  set.session.reset();
  return store::operation({std::move(set)});
}

machine::StepAnswer provisional(machine::Answer answer, const Content& before) {
  if (const auto* write = store::reply_as<store::WriteReply>(answer)) {
    store::WriteReply reply = *write;
    reply.revision = reply.timestamp = 0;
    if (reply.previous) reply.previous = before.entry;
    return store::result({std::move(reply)});
  }
  std::vector<machine::StepAnswer> answers;
  machine::add_step_answer(std::move(answer), answers);
  return std::move(answers.front());
}

std::expected<Preview, Error> run_on_scratch(const machine::Step& step, const Content& content, WallTime now,
                                             FeatureLevel level) {
  Scratch scratch(name_of(step), now, level);
  if (!scratch.seed(content))
    return std::unexpected(Error{ErrorCode::Exhausted, "the name's revision or size is out of range"});
  const auto* set = store::request_as<store::SetKeyRequest>(step);
  machine::Outcome outcome = scratch.run(set != nullptr ? without_session(*set) : step);
  const bool is_get = std::holds_alternative<machine::SequenceGet>(step);
  if (!outcome) {
    const bool may_be_missing = is_get || std::holds_alternative<machine::SequenceDelete>(step);
    if (may_be_missing && outcome.error().code == ErrorCode::NotFound) return Preview{machine::Missing{}};
    return std::unexpected(outcome.error());
  }
  Preview result{provisional(*std::move(outcome), content)};
  const auto* write = store::reply_as<store::WriteReply>(result.answer);
  if (is_get || (write != nullptr && !write->applied)) return result;

  auto& [entry, sequence] = result.written.emplace(scratch.content());
  if (sequence && sequence->parameters.follows_clock &&
      std::holds_alternative<machine::SequenceReserve>(step))
    return std::unexpected(Error{ErrorCode::InvalidArgument,
                                 "the next value of a timestamp sequence is unknown before the commit; "
                                 "use a conditional transaction"});
  if (entry && content.entry) entry->session = content.entry->session;
  if (entry && set != nullptr && !set->keep_ttl) entry->session = set->session;
  return result;
}

}  // namespace

Name name_of(const machine::Step& step) {
  return std::visit(Overloaded{[](const machine::StoreOperation& it) {
                                 const store::Selection selection = store::selection_of(*it.step);
                                 return Name{std::string(selection.space), std::string(selection.key)};
                               },
                               [](const auto& it) { return Name{"", it.name}; }},
                    step);
}

Name name_of(const machine::Condition& condition) {
  return std::visit(
      Overloaded{[](const machine::StoreCondition& it) { return Name{it.compare->space, it.compare->key}; },
                 [](const auto& it) { return Name{"", it.name}; }},
      condition);
}

std::expected<Preview, Error> preview(const machine::Step& step, const Content& content, WallTime now,
                                      FeatureLevel level) {
  if (content.sequence && machine::fails_on_sequence(step))
    return std::unexpected(Error{ErrorCode::WrongType, machine::kNameIsSequence});
  if (const auto* get = store::request_as<store::GetKeyRequest>(step))
    return Preview{store::result({read_entry(*get, content)})};
  if (store::request_as<store::KeyExistsRequest>(step) != nullptr)
    return Preview{store::result({store::KeyExistsReply{.exists = content.entry.has_value()}})};
  return run_on_scratch(step, content, now, level);
}

}  // namespace pawl::transactions
