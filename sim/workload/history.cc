#include "sim/workload/history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace pawl::sim {
namespace {

std::string edn_value(Workload workload, const Operation& operation, const Response* response) {
  if (operation.op == Op::Cas) return fmt::format("[{} {}]", operation.expected, operation.value);
  if (operation.op != Op::Read) return fmt::format("{}", operation.value);
  if (response == nullptr) return "nil";
  if (workload == Workload::Set) return fmt::format("[{}]", fmt::join(response->elements, " "));
  return response->value || workload == Workload::Counter ? fmt::format("{}", response->value.value_or(0))
                                                          : "nil";
}

}  // namespace

std::string checker_model_of(Workload workload) {
  switch (workload) {
    case Workload::Register:
    case Workload::KeyValue: return "cas-register";
    case Workload::Counter: return "counter";
    case Workload::Set: return "set";
    case Workload::Lock: return "mutex";
  }
  return {};
}

std::string edn_of(Workload workload, const PlainHistory<WorkloadTypes>& history) {
  return history.edn_with([workload](const Operation& operation, const Response* response) {
    constexpr std::array kNames{"read", "write", "cas", "add", "acquire", "release"};
    return fmt::format(":f :{}, {}:value {}", kNames[static_cast<std::size_t>(operation.op)],
                       operation.key.empty() ? "" : fmt::format(":key \"{}\", ", operation.key),
                       edn_value(workload, operation, response));
  });
}

void count_calls(const PlainHistory<WorkloadTypes>& history, std::vector<Figure>& figures) {
  const auto count = [&](CallEnd end) {
    return static_cast<std::uint64_t>(std::ranges::count(history.call_events(), end, &CallEvent::end));
  };
  figures.push_back({"calls", history.calls().size()});
  figures.push_back({"acknowledged", count(CallEnd::Done)});
  figures.push_back({"failed", count(CallEnd::Refused)});
  figures.push_back({"timed out", count(CallEnd::Unknown)});
}

}  // namespace pawl::sim
