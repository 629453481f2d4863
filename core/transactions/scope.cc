#include "core/transactions/scope.h"

#include <utility>

#include "core/machine/store/decimal.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/operations.h"

namespace pawl::transactions {

std::expected<machine::StepAnswer, Error> Scope::run(Optimistic& work, const machine::Step& step,
                                                     WallTime now, const Read& read) const {
  if (is_default()) return work.run(step, now, read);
  const auto read_here = [&](machine::Query query) {
    if (ephemeral) query = store::as_ephemeral(std::get<machine::StoreOperation>(query));
    return read(std::move(query));
  };
  const auto run_here = [&](auto request) {
    if constexpr (requires { request.space; }) request.space = space;
    if constexpr (requires { request.include_sequence; }) request.include_sequence = false;
    return work.run(store::operation({std::move(request)}), now, read_here);
  };
  if (const auto* operation = std::get_if<machine::StoreOperation>(&step))
    return std::visit(run_here, operation->step->value);
  const auto* reserve = std::get_if<machine::SequenceReserve>(&step);
  if (reserve == nullptr) return std::unexpected(Error{ErrorCode::InvalidArgument, kScopeHasNoSequences});
  auto answer =
      run_here(store::IncrementKeyRequest{.key = reserve->name, .delta = std::to_string(reserve->count)});
  if (!answer) return answer;
  const std::int64_t last = *store::parse_integer(store::reply_as<store::WriteReply>(*answer)->number);
  return machine::Reserved{.first = last - (reserve->count - 1), .last = last, .count = reserve->count};
}

machine::Transaction Scope::outgoing(machine::Transaction work) const {
  if (ephemeral) work = store::as_ephemeral(work);
  return work;
}

}  // namespace pawl::transactions
