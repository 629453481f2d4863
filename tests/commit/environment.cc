#include "tests/commit/environment.h"

#include <fmt/format.h>

#include <stdexcept>

#include "core/machine/commit/footprint.h"
#include "core/machine/commit/probe.h"
#include "core/recovery/recovered_ranges.h"
#include "core/recovery/recovered_store.h"
#include "tests/commit/text.h"

namespace pawl::commit::story {
namespace {

constexpr std::size_t kGroups = 4;

class ValuesInMemory final : public recovery::ValueStore {
 public:
  bool set_aside(const Bytes& /*value*/) override { return false; }
  std::optional<Bytes> load(const Bytes& /*cold*/) override { return std::nullopt; }
};

machine::Outcome timed_out() { return std::unexpected(Error{ErrorCode::TimedOut, ""}); }

}  // namespace

Environment::Environment() : groups_(kGroups) {
  options_.groups = kGroups;
  options_.raft.self = NodeId{1};
  options_.life = 1;
}

std::string Environment::run(const Command& command) {
  try {
    perform(command);
  } catch (const std::exception& error) {
    return fmt::format("error: line {}: {}\n", command.line, error.what());
  }
  const std::string printed = std::exchange(printed_, {});
  return command.has("quiet") ? "" : printed;
}

void Environment::perform(const Command& command) {
  const std::string& verb = command.verb;
  const auto number = [&] { return std::stoull(command.arguments.at(0)); };
  if (verb == "begin") {
    begin(command);
  } else if (verb == "deliver" && command.arguments.empty()) {
    for (const std::uint64_t it : in_flight()) deliver(it);
  } else if (verb == "deliver" || verb == "repeat") {
    for (const std::string& it : command.arguments) deliver(std::stoull(it));
  } else if (verb == "run") {
    while (!in_flight().empty()) deliver(in_flight().front());
  } else if (verb == "lose" || verb == "delay" || verb == "lose-reply") {
    respond(number(), timed_out());
    if (verb == "lose") messages_.at(number()).is_in_flight = false;
    if (verb == "lose-reply") deliver(number());
  } else if (verb == "crash") {
    coordinator_ = {};
    ++options_.life;
    for (auto& [it, message] : messages_) message.client.reset();
  } else if (verb == "tick") {
    tick(seconds(command.arguments.empty() ? 0 : std::stoll(command.arguments.front())));
  } else if (verb == "show") {
    for (std::size_t group = 0; group < kGroups; ++group)
      if (const std::string text = text_of(groups_[group]); !text.empty())
        printed_ += fmt::format("g{}:{}\n", group, text);
  } else if (verb == "copy") {
    copies_[number()] = groups_.at(number()).rows();
  } else if (verb == "recover") {
    recover();
  } else {
    throw std::runtime_error("unknown command " + verb);
  }
}

void Environment::begin(const Command& command) {
  client_names_.push_back(command.arguments.at(0));
  const machine::Request request = parse_request(std::span(command.arguments).subspan(1));
  node::FromClient input{ClientRef{client_names_.size()}, request};
  if (const auto group = group_of(request, kGroups)) return send(*group, std::move(input));
  coordinator_.begin(std::move(input), options_);
  collect_output();
}

void Environment::send(GroupId group, node::FromClient request) {
  const std::uint64_t number = messages_.size() + 1;
  printed_ += fmt::format("  #{} to g{}: {}\n", number, group.value, text_of(request.content));
  messages_.emplace(number, Message{group, std::move(request.content), request.client});
}

std::vector<std::uint64_t> Environment::in_flight() const {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, message] : messages_)
    if (message.is_in_flight) numbers.push_back(number);
  return numbers;
}

machine::Outcome Environment::execute(const Message& message) {
  machine::StateMachine& state = groups_[message.group.value];
  const ClusterTime now{time_.ns};
  if (const auto* query = std::get_if<machine::Query>(&message.content)) return state.query(*query, now);
  const auto& request = std::get<machine::Request>(message.content);
  if (const auto* probe = request_as<Probe>(request)) return answer_probe(state, *probe, now);
  index_ = index_.next();
  time_ = time_ + microseconds(1);
  std::vector<machine::Outcome> outcomes;
  state.apply({.index = index_, .now = now, .wall = {time_.ns}}, {request}, outcomes);
  return outcomes.front();
}

void Environment::deliver(std::uint64_t number) {
  Message& message = messages_.at(number);
  message.is_in_flight = false;
  machine::Outcome outcome = execute(message);
  printed_ += fmt::format("g{} answers #{}: {}\n", message.group.value, number, text_of(outcome));
  if (const auto* queued = outcome ? reply_as<Queued>(*outcome) : nullptr)
    queued_[{message.group, queued->ticket}] = number;
  else
    respond(number, std::move(outcome));
  for (auto& [ticket, late] : groups_[message.group.value].take_completions()) {
    const std::uint64_t waiting = queued_.at({message.group, ticket});
    printed_ += fmt::format("g{} answers the queued #{}: {}\n", message.group.value, waiting, text_of(late));
    respond(waiting, std::move(late));
  }
}

void Environment::respond(std::uint64_t number, machine::Outcome outcome) {
  const auto client = std::exchange(messages_.at(number).client, std::nullopt);
  if (!client) return;
  if (node::Coordinator::owns(*client))
    coordinator_.on_reply({*client, std::move(outcome), kNobody}, options_, {time_.ns});
  else
    printed_ += fmt::format("  {} gets {}\n", client_names_[client->value - 1], text_of(outcome));
  collect_output();
}

void Environment::collect_output() {
  node::Coordinator::Output output = coordinator_.take_output();
  for (auto& [group, request] : output.requests) send(group, std::move(request));
  for (const node::ClientReply& reply : output.replies)
    printed_ += fmt::format("  {} gets {}\n", client_names_[reply.client.value - 1], text_of(reply.outcome));
}

void Environment::tick(Duration duration) {
  time_ = time_ + duration;
  for (GroupId group; group.value < kGroups; group = group.next())
    coordinator_.observe(group, true, groups_[group.value]);
  coordinator_.tick([&](GroupId group) -> const machine::StateMachine& { return groups_[group.value]; },
                    node::Liveness(seconds(1)), options_, {time_.ns});
  collect_output();
}

void Environment::recover() {
  std::vector<recovery::GroupState> states;
  std::set<std::size_t> truncated;
  for (std::size_t group = 0; group < kGroups; ++group) {
    if (copies_.contains(group)) truncated.insert(group);
    states.push_back(
        {{Term{1}, index_}, {time_.ns}, copies_.contains(group) ? copies_.at(group) : groups_[group].rows()});
  }
  ValuesInMemory values;
  if (const auto settled = recovery::settle_holds(states, truncated, values); !settled)
    throw std::runtime_error(settled.error());
  recovery::reconcile_ranges(states);
  recovery::restart_history(states, 0);
  for (std::size_t group = 0; group < kGroups; ++group) {
    machine::StoredState stored;
    for (machine::Row& row : states[group].rows) stored.add(std::move(row));
    groups_[group] = machine::StateMachine(std::move(stored));
  }
}

}  // namespace pawl::commit::story
