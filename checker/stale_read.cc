#include "checker/stale_read.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>

namespace pawl::checker {
namespace {

// Each read of the counterexample costs a pass over the history.
constexpr std::size_t kStaleReadCoreMax = 16;

bool reads_register(const Operation& op) { return op.f == f::Read || op.f == f::Get; }

// What the register holds after the operation. Null for an append or a delete.
const Value* value_after(const Operation& op) {
  if (reads_register(op)) return &op.result;
  if (op.f == f::Write || op.f == f::Put) return &op.argument;
  return op.f == f::Cas && op.argument.pair() ? &op.argument.pair()->back() : nullptr;
}

// The event from which on no write can have supplied the read's value. kNever if there is no such event, or
// if the register never held the value.
EventNumber written_before(const History& history, Members members, const Operation& read,
                           const Value& initial) {
  std::size_t sources = read.result == initial ? 1 : 0;
  EventNumber last_write = 0;
  EventNumber first_read = kNever;
  for (const std::uint32_t index : members) {
    const Operation& op = history.operations[index];
    if (op.outcome == Outcome::Fail || precedes(read, op)) continue;
    const Value* value = value_after(op);
    if (!value) return kNever;
    if (*value != read.result) continue;
    if (reads_register(op)) {
      first_read = std::min(first_read, op.ret);
    } else {
      ++sources;
      last_write = std::max(last_write, op.ret);
    }
  }
  if (sources == 0) return kNever;
  return sources == 1 ? std::min(last_write, first_read) : last_write;
}

std::string newer_value_text(const History& history, const Operation& op) {
  const std::string value = to_edn(*value_after(op));
  if (!reads_register(op)) return fmt::format("the write of {} had completed", value);
  return fmt::format("process {} had read the newer value {}", history.process_text(op), value);
}

std::string write_text(const History& history, const Operation& op) {
  if (reads_register(op))
    return fmt::format("process {} had read {}", history.process_text(op), to_edn(op.result));
  return fmt::format("the write of {} by process {} had completed", to_edn(*value_after(op)),
                     history.process_text(op));
}

// The counterexample ends with a cas that found another value than one that was certainly written before.
std::optional<std::string> failed_cas_text(const History& history, Members members, const PartResult& part) {
  if (part.core.empty()) return std::nullopt;
  const Operation& cas = history.operations[std::ranges::max(part.core, {}, [&](std::uint32_t index) {
    return history.operations[index].ret == kNever ? 0 : history.operations[index].ret;
  })];
  if (cas.f != f::Cas || cas.outcome != Outcome::Fail || !cas.argument.pair()) return std::nullopt;
  const Value& expected = cas.argument.pair()->front();
  for (const std::uint32_t index : members) {
    const Operation& op = history.operations[index];
    if (op.outcome != Outcome::Ok || !precedes(op, cas) || !value_after(op) || *value_after(op) != expected)
      continue;
    return fmt::format(
        "lost write: the cas of process {} did not find {} after {}, and no other write explains that",
        history.process_text(cas), to_edn(expected), write_text(history, op));
  }
  return std::nullopt;
}

std::string stale_read_text(const History& history, const Operation& read, const Operation& newer) {
  if (read.witness->is_final)
    return fmt::format("lost write: the final read of process {} returned {} after {}",
                       history.process_text(read), to_edn(read.result), write_text(history, newer));
  return fmt::format("stale read: process {} read {} after {}", history.process_text(read),
                     to_edn(read.result), newer_value_text(history, newer));
}

}  // namespace

void name_stale_read(const History& history, Members members, const CheckOptions& options, PartResult& part) {
  if (part.verdict != Verdict::NotLinearizable || part.core.size() > kStaleReadCoreMax) return;
  const bool is_register =
      options.model == "register" || options.model == "cas-register" || options.model == "kv";
  if (!is_register || !options.partition) return;
  const Value initial = options.init.value_or(Value{});
  for (const std::uint32_t read_index : part.core) {
    const Operation& read = history.operations[read_index];
    if (!reads_register(read) || read.outcome != Outcome::Ok) continue;
    const EventNumber written = written_before(history, members, read, initial);
    for (const std::uint32_t index : part.core) {
      const Operation& newer = history.operations[index];
      if (newer.outcome != Outcome::Ok || newer.call < written || !precedes(newer, read)) continue;
      if (*value_after(newer) == read.result) continue;
      // A read of a value that was written earlier may itself be the stale one.
      if (reads_register(newer) && written_before(history, members, newer, initial) < written) continue;
      part.reason = stale_read_text(history, read, newer);
      return;
    }
  }
  if (options.cas_fail != CasFail::Differs) return;
  if (auto text = failed_cas_text(history, members, part)) part.reason = *std::move(text);
}

}  // namespace pawl::checker
