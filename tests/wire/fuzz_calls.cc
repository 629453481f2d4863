// Any bytes as a message of an Exchange stream, which has every kind of request in it, all the way that the
// server takes them: read, validated, applied, answered. Nothing may crash, and a client can read every
// answer.

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/machine/state_machine.h"
#include "core/wire/api.h"

namespace pawl::wire {
namespace {

/// The calls of one message meet one state, a second after each other: so leases end.
machine::Outcome outcome_of(const node::Ask& ask, std::int64_t number, machine::StateMachine& state) {
  const auto valid = std::visit([](const auto& it) { return machine::validate(it); }, ask);
  if (!valid) return std::unexpected(valid.error());
  if (const auto* query = std::get_if<machine::Query>(&ask)) return state.query(*query);
  const machine::ApplyContext context{.index = LogIndex{static_cast<std::uint64_t>(number)},
                                      .now = ClusterTime{} + seconds(number),
                                      .wall = WallTime{} + seconds(1'800'000'000 + number)};
  std::vector<machine::Outcome> outcomes;
  state.apply(context, {std::get<machine::Request>(ask)}, outcomes);
  return std::move(outcomes.front());
}

void serve(v1::ExchangeRequest& request) {
  machine::StateMachine state;
  std::int64_t number = 0;
  for (v1::Call& call : *request.mutable_calls()) {
    const auto kind = kind_of(call);
    const auto ask = read_call(std::move(call));
    if (!kind || !ask) continue;
    const machine::Outcome outcome = outcome_of(ask->content, ++number, state);
    v1::Answer answer;
    if (outcome) {
      write_answer(*kind, *outcome, answer);
    } else {
      write_error(outcome.error(), {}, *answer.mutable_error());
    }
    PAWL_CHECK(read_answer(answer).has_value());
  }
}

}  // namespace
}  // namespace pawl::wire

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  // Protobuf would write a line for each text that is not UTF-8, which takes longer than all the rest.
  static const google::protobuf::LogSilencer silence;
  pawl::v1::ExchangeRequest request;
  if (request.ParseFromArray(data, static_cast<int>(size))) pawl::wire::serve(request);
  return 0;
}
