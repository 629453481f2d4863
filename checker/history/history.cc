#include "checker/history/history.h"

#include <fmt/format.h>

#include <string>

namespace pawl::checker {
namespace {

constexpr EventNumber kEventCountMax = kNever - 1;

std::unexpected<Damage> damage(const RawEvent& event, std::string what) {
  return std::unexpected(Damage{.place = event.place, .what = std::move(what)});
}

void keep_log_fields(const RawEvent& completion, std::uint32_t operation, History& history) {
  if (completion.rebalances_run.count > 0)
    history.rebalances.emplace_back(operation, value_of(completion.run(completion.rebalances_run)));
  if (completion.type == EventType::Ok) return;
  Value value = value_of(completion.value());
  if (value.list() && value != history.operations[operation].argument)
    history.partial_results.emplace_back(operation, std::move(value));
}

}  // namespace

std::expected<void, Damage> HistoryBuilder::add(const RawEvent& event) {
  if (!event.is_client) {
    history_.marks.emplace_back(history_.event_count, event_of(event));
    return {};
  }
  if (history_.event_count >= kEventCountMax) {
    return damage(event, "more than 4294967294 events: split the history by key and check the parts");
  }
  history_.lacks_values = event.value_run.count == 0 && (history_.lacks_values || history_.event_count == 0);
  return event.type == EventType::Invoke ? invoke(event) : complete(event);
}

// A transaction of which nobody knows when it began.
std::expected<void, Damage> HistoryBuilder::add_alone(const RawEvent& event, Value value) {
  if (history_.event_count >= kEventCountMax / 2) return damage(event, "more than 2147483647 transactions");
  history_.has_calls = false;
  Operation& operation = history_.operations.emplace_back();
  operation.process = event.process;
  operation.call = history_.event_count++;
  operation.f = event.f;
  operation.argument = value;
  operation.call_line = event.place.line;
  operation.outcome = event.type == EventType::Ok     ? Outcome::Ok
                      : event.type == EventType::Fail ? Outcome::Fail
                                                      : Outcome::Unknown;
  if (event.type != EventType::Info) operation.ret = operation.call;
  if (event.type == EventType::Ok) operation.result = std::move(value);
  return {};
}

// Of completions alone: all begins come before all ends.
void HistoryBuilder::part_calls(History& history) {
  if (history.has_calls) return;
  for (Operation& operation : history.operations) {
    if (operation.ret != kNever) operation.ret += history.event_count;
  }
  history.event_count *= 2;
}

std::expected<void, Damage> HistoryBuilder::invoke(const RawEvent& event) {
  if (!history_.has_calls) {
    return damage(event, fmt::format("an invocation follows completions that had no invocation; {}",
                                     kCompletionsAlone));
  }
  Open& slot = processes_[event.process];
  if (slot.is_retired) {
    return damage(
        event,
        fmt::format("process {} appears again after its :info: the worker must continue as a new process, {}",
                    process_text(event),
                    event.process < kNamedProcessesEnd ? "with another name"
                                                       : "usually process + number of workers"));
  }
  if (slot.is_open) {
    return damage(event, fmt::format("process {} invokes {} while its {} on line {} is still open: a process "
                                     "runs one operation at a time",
                                     process_text(event), names().text(event.f),
                                     history_.f_name(history_.operations[slot.operation]),
                                     history_.operations[slot.operation].call_line));
  }
  slot.is_open = true;
  slot.operation = static_cast<std::uint32_t>(history_.operations.size());
  Operation& operation = history_.operations.emplace_back();
  operation.process = event.process;
  operation.call = history_.event_count++;
  operation.f = event.f;
  operation.key = value_of(event.key());
  operation.argument = value_of(event.value());
  note_witness(event, operation.witness);
  operation.call_ns = event.time_ns;
  operation.call_line = event.place.line;
  return {};
}

std::expected<void, Damage> HistoryBuilder::complete(const RawEvent& event) {
  const auto found = processes_.find(event.process);
  if (found == processes_.end() || !found->second.is_open) {
    if (history_.operations.empty() || !history_.has_calls) {
      Value value = value_of(event.value());
      if (has_steps(value)) return add_alone(event, std::move(value));
    }
    return damage(event,
                  fmt::format("process {} completes {} that it has not invoked{}{}", process_text(event),
                              names().text(event.f), history_.operations.empty() ? ": " : "",
                              history_.operations.empty() ? kCompletionsAlone : ""));
  }
  Open& slot = found->second;
  Operation& operation = history_.operations[slot.operation];
  if (operation.f != event.f) {
    return damage(event, fmt::format("process {} completes {} but its open operation on line {} is {}",
                                     process_text(event), names().text(event.f), operation.call_line,
                                     history_.f_name(operation)));
  }
  slot.is_open = false;
  operation.ret_ns = event.time_ns;
  operation.ret_line = event.place.line;
  const EventNumber position = history_.event_count++;
  if (Value error = value_of(event.error()); !error.is_nil()) {
    history_.errors.emplace_back(slot.operation, std::move(error));
  }
  note_witness(event, operation.witness);
  if (event.f == f::Send || event.f == f::Poll || event.f == f::Txn)
    keep_log_fields(event, slot.operation, history_);
  switch (event.type) {
    case EventType::Ok:
      operation.outcome = Outcome::Ok;
      operation.ret = position;
      operation.result = value_of(event.value());
      if (Value key = value_of(event.key()); operation.key.is_nil()) {
        operation.key = std::move(key);
      } else if (!key.is_nil() && key != operation.key) {
        return damage(event, fmt::format("a {} of key {} completes with key {}", names().text(event.f),
                                         to_edn(operation.key), to_edn(key)));
      }
      break;
    case EventType::Fail:
      operation.outcome = Outcome::Fail;
      operation.ret = position;
      break;
    default: slot.is_retired = true; break;
  }
  return {};
}

History HistoryBuilder::take() {
  processes_.clear();
  part_calls(history_);
  return std::exchange(history_, History{});
}

}  // namespace pawl::checker
