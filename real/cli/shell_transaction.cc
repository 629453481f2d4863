#include "real/cli/shell_transaction.h"

#include <utility>

#include "core/base/overloaded.h"
#include "core/wire/api.h"
#include "real/base/clock.h"
#include "real/cli/render.h"

namespace pawl::real::cli {
namespace {

bool can_be_step(const Command& command) {
  switch (command.verb) {
    case Verb::Store:
    case Verb::Create:
    case Verb::Next:
    case Verb::Reserve:
    case Verb::Batch:
    case Verb::Get:
    case Verb::Delete:
    case Verb::Alter: return true;
    default: return false;
  }
}

std::unexpected<Error> misplaced(std::string detail) {
  return std::unexpected(Error{ErrorCode::InvalidArgument, std::move(detail)});
}

/// Sequences have no history, so a get that includes them cannot be served from the snapshot. It needs to
/// only if the name is a sequence.
machine::Step without_needless_sequence(const machine::Step& step, const ShellTransaction::Send& send) {
  const auto* get = store::request_as<store::GetKeyRequest>(step);
  if (get == nullptr || !get->include_sequence) return step;
  store::GetKeyRequest changed = *get;
  changed.omit_value = true;
  const machine::Outcome now = send(machine::Query(store::operation({changed})));
  const auto* reply = now ? store::reply_as<store::GetKeyReply>(*now) : nullptr;
  if (reply == nullptr || (reply->entry && reply->entry->is_sequence)) return step;
  changed.omit_value = get->omit_value;
  changed.include_sequence = false;
  return store::operation({std::move(changed)});
}

}  // namespace

ShellTransaction::ShellTransaction(Send send, std::string idempotency_key)
    : send_(std::move(send)), idempotency_key_(std::move(idempotency_key)) {}

std::unexpected<Error> ShellTransaction::abort_with(Error error) {
  abort();
  error.detail += " (the transaction is aborted; end it with rollback)";
  return std::unexpected(std::move(error));
}

std::expected<std::uint64_t, Error> ShellTransaction::begin() {
  const machine::Outcome outcome = send_(machine::Query(store::operation({store::GetSpaceRequest{}})));
  if (!outcome) return abort_with(outcome.error());
  const auto* space = store::reply_as<store::SpaceReply>(*outcome);
  if (space == nullptr)
    return abort_with({ErrorCode::NotLeader, "the node sent a response of the wrong type"});
  work_ = transactions::Optimistic(space->timestamp);
  // The cluster applies the rules of a higher level at the commit.
  work_.set_level(kOldestLevel);
  return space->timestamp;
}

std::expected<void, Error> ShellTransaction::admit(const Command& command) {
  if (command.verb == Verb::Commit || command.verb == Verb::Rollback || command.verb == Verb::Help) return {};
  if (is_in_doubt()) return misplaced("the outcome of the commit is unknown: repeat commit");
  if (is_aborted_) return misplaced("an earlier error aborted the transaction: end it with rollback");
  if (!can_be_step(command))
    return abort_with({ErrorCode::InvalidArgument, "this command cannot run inside a transaction"});
  if (command.key || command.guard)
    return abort_with({ErrorCode::InvalidArgument, "give the idempotency key and the guard to commit"});
  return {};
}

machine::Outcome ShellTransaction::execute(client::Content content) {
  auto* request = std::get_if<machine::Request>(&content);
  const auto* batch = request == nullptr ? nullptr : std::get_if<machine::Transaction>(&request->operation);
  std::vector<machine::Step> steps;
  if (batch != nullptr)
    steps = batch->steps;
  else if (request != nullptr)
    steps = {*machine::step_of(std::move(request->operation))};
  else
    steps = {*wire::step_in({std::get<machine::Query>(content)})};

  machine::Transacted done;
  for (const machine::Step& step : steps) {
    auto answer = work_.run(without_needless_sequence(step, send_), read_wall(), send_);
    if (!answer) return abort_with(answer.error());
    done.answers.push_back(*std::move(answer));
  }
  if (batch != nullptr) return done;
  const auto of_missing = [](const machine::Missing&) -> machine::Outcome {
    return std::unexpected(Error{ErrorCode::NotFound, "no such sequence"});
  };
  return std::visit(Overloaded{of_missing, [](const auto& it) { return machine::Outcome(it); }},
                    done.answers.front());
}

std::expected<std::uint64_t, Error> ShellTransaction::commit(const Command& command) {
  const bool was_in_doubt = is_in_doubt();
  if (!was_in_doubt) {
    if (is_aborted_) return misplaced("an earlier error aborted the transaction; nothing was changed");
    commit_in_doubt_ = machine::Request{.key = command.key.value_or(idempotency_key_),
                                        .operation = work_.commit(work_.receipt(command.key.has_value())),
                                        .guard = command.guard};
  }
  auto timestamp = work_.commit_timestamp(send_(*commit_in_doubt_));
  if (!timestamp && leaves_in_doubt(timestamp.error(), was_in_doubt))
    return std::unexpected(
        Error{ErrorCode::TimedOut, "the transaction may have committed; repeat commit to find out"});
  commit_in_doubt_.reset();
  return timestamp;
}

}  // namespace pawl::real::cli
