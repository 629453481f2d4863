#include "sim/programs/workloads/history.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <utility>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kProcessStride = 10'000;

}  // namespace

std::string with_client_names(std::string_view reason) {
  constexpr std::string_view kWord = "process ";
  std::string text;
  for (std::size_t at = 0; (at = reason.find(kWord)) != std::string_view::npos;) {
    std::uint64_t process = 0;
    const auto [end, error] = std::from_chars(reason.begin() + at + kWord.size(), reason.end(), process);
    text += reason.substr(0, at);
    text += error == std::errc() ? fmt::format("c{}", process % kProcessStride) : std::string(kWord);
    reason = {error == std::errc() ? end : reason.begin() + at + kWord.size(), reason.end()};
  }
  return text.append(reason);
}

std::size_t OperationHistory::begin(std::uint32_t client, Operation operation, SimTime now) {
  events_.push_back({calls_.size(), false});
  calls_.push_back({client, client + unknown_outcomes_[client] * kProcessStride, std::move(operation), now});
  return calls_.size() - 1;
}

void OperationHistory::end(std::size_t call, Completion completion, SimTime now) {
  events_.push_back({call, true});
  if (completion.end == CallEnd::Unknown && calls_[call].operation.is_for_checker)
    ++unknown_outcomes_[calls_[call].client];
  if (completion.is_provisional) calls_[call].operation.is_final = false;
  calls_[call].completion = std::move(completion);
  calls_[call].ended = now;
}

std::string OperationHistory::to_edn() const {
  constexpr std::array kEndTypes{"ok", "fail", "info"};
  std::string text;
  for (const Event& event : events_) {
    const Call& call = calls_[event.call];
    const Operation& operation = call.operation;
    if (call.completion.is_omitted || !operation.is_for_checker) continue;
    const bool has_result = event.is_end && !call.completion.value.empty();
    text +=
        fmt::format("{{:process {}, :type :{}, :f :{}, {}:value {}, {}:time {}}}\n", call.process,
                    event.is_end ? kEndTypes[static_cast<std::size_t>(call.completion.end)] : "invoke",
                    operation.function, operation.key.empty() ? "" : fmt::format(":key {}, ", operation.key),
                    has_result ? call.completion.value : operation.value,
                    operation.is_final ? ":final? true, " : "", (event.is_end ? call.ended : call.began).ns);
  }
  return text;
}

std::vector<Story::Call> OperationHistory::told() const {
  std::vector<Story::Call> told;
  for (const Call& call : calls_) {
    const Operation& operation = call.operation;
    std::string request = (operation.is_final ? "final " : "") + operation.function;
    if (!operation.key.empty()) request += " key " + operation.key;
    if (operation.value != "nil") request += (operation.key.empty() ? " " : ": ") + operation.value;
    std::string answer = call.completion.error;
    if (call.completion.end == CallEnd::Done)
      answer = call.completion.value.empty() ? "ok" : call.completion.value;
    told.push_back({call.client, std::move(request), excerpt(answer, 2'000), call.began, call.ended,
                    call.completion.end});
  }
  return told;
}

}  // namespace pawl::sim::external
