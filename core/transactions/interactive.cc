#include "core/transactions/interactive.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/name_kinds.h"

namespace pawl::transactions {
namespace {

/// Steps that run before other calls get a turn.
const tunable::Limit kStepsPerTask({"limit.steps-per-task", 64, 1, 2});

std::unexpected<Error> call_error(ErrorCode code, std::string detail) {
  return std::unexpected(Error{code, std::move(detail)});
}

/// A snapshot has no sequences, so a key that it lacks may be one.
bool may_be_sequence(const machine::Step& step, const machine::StepAnswer& answer) {
  if (const auto* write = store::reply_as<store::WriteReply>(answer))
    return !write->applied && !write->existed && name_of(step).space.empty();
  if (!machine::fails_on_sequence(step)) return false;
  if (const auto* get = store::reply_as<store::GetKeyReply>(answer)) return !get->entry;
  return !store::reply_as<store::KeyExistsReply>(answer)->exists;
}

/// The transaction then knows the sequence, and may have deleted it.
bool has_read_sequence(const Optimistic& work, const std::string& name) {
  return std::ranges::any_of(work.state().work.conditions, [&](const machine::Condition& condition) {
    const auto* read = std::get_if<machine::SequenceStands>(&condition);
    return read != nullptr && read->name == name;
  });
}

std::unexpected<Error> step_error(std::size_t at, std::size_t count, const Error& error) {
  return call_error(error.code,
                    "step " + std::to_string(at + 1) + " of " + std::to_string(count) + ": " + error.detail);
}

}  // namespace

void InteractiveCall::submit(Ask ask, std::function<void(const Port::Response&)> next) {
  port_->submit(std::move(ask),
                [self = shared_from_this(), next = std::move(next)](const Port::Response& it) {
                  self->group_count_ = it.group_count;
                  next(it);
                });
}

void InteractiveCall::read_clock(std::function<void()> next) {
  submit(machine::Query(store::operation({store::GetSpaceRequest{}})),
         [this, next = std::move(next)](const Port::Response& response) {
           if (!response.outcome) return finish(std::unexpected(response.outcome.error()));
           const auto* space = store::reply_as<store::SpaceReply>(*response.outcome);
           if (space == nullptr)
             return finish(call_error(ErrorCode::NotLeader, "the leader sent a response of the wrong type"));
           timestamp_ = space->timestamp;
           next();
         });
}

void InteractiveCall::begin() {
  if (transaction_.ticket.age == 0) transaction_.ticket.age = age_at(port_->wall());
  read_clock([this] {
    transaction_.work = Optimistic(timestamp_);
    transaction_.idempotency_key = port_->fresh_key();
    steps_.empty() ? finish() : start_steps();
  });
}

void InteractiveCall::begin_with(std::vector<machine::Step> steps) {
  steps_ = std::move(steps);
  begin();
}

void InteractiveCall::retry() {
  Ticket& ticket = transaction_.ticket;
  // The tokens of release 0.1 have no age.
  if (ticket.age == 0) ticket.age = transaction_.work.state().snapshot;
  read_clock([this] {
    end_turn();
    pins_ = transaction_.ticket.next_turn(transaction_.work.state().work.conditions, group_count_,
                                          port_->fresh_id());
    request_turn(0);
  });
}

/// A turn only helps progress, so the attempt begins without one too.
void InteractiveCall::request_turn(std::size_t next) {
  if (next == pins_.size()) return begin();
  transaction_.ticket.requested(pins_[next]);
  submit(std::move(pins_[next]), [this, next](const Port::Response& response) {
    if (response.outcome) return request_turn(next + 1);
    end_turn();
    begin();
  });
}

void InteractiveCall::end_turn() {
  for (machine::Request& request : transaction_.ticket.end_turn(group_count_))
    port_->post(std::move(request));
}

void InteractiveCall::execute(std::vector<machine::Step> steps) {
  steps_ = std::move(steps);
  start_steps();
}

void InteractiveCall::start_steps() {
  if (steps_.size() > 2) prefetch_ = SnapshotPrefetch(transaction_.work.first_reads(steps_));
  run_steps();
}

void InteractiveCall::read(const machine::Query& query) {
  submit(query, [this, query](const Port::Response& response) {
    if (const auto status = transaction_.work.supply(response.outcome); !status) return finish(status);
    const std::optional<machine::Request> request = prefetch_.request_after(query, group_count_);
    if (!request) return run_steps();
    submit(*request, [this, request](const Port::Response& fetched) {
      prefetch_.supply(*request, fetched.outcome);
      run_steps();
    });
  });
}

void InteractiveCall::run_steps() {
  if (port_->is_past_deadline())
    return finish(
        call_error(ErrorCode::Overloaded, "the deadline passed while the steps ran; send fewer at once"));
  for (std::uint64_t i = 0; !kStepsPerTask.is_reached_by(i); ++i) {
    const std::size_t at = results_.answers.size();
    if (result_bytes_ > kResultBytesMax)
      return finish(call_error(ErrorCode::Exhausted, "the results would exceed 4 MiB: read less at once"));
    if (at == steps_.size()) return finish();
    transaction_.work.set_level(port_->feature_level());
    auto progress = transaction_.work.execute(steps_[at], port_->wall());
    if (auto* query = std::get_if<machine::Query>(&progress)) {
      const std::optional<machine::Outcome> fetched = prefetch_.find(*query);
      if (!fetched) return read(*query);
      if (const auto status = transaction_.work.supply(*fetched); !status) return finish(status);
      continue;
    }
    if (const auto* error = std::get_if<Error>(&progress))
      return finish(step_error(at, steps_.size(), *error));
    results_.answers.push_back(std::get<machine::StepAnswer>(std::move(progress)));
    if (const auto* result = std::get_if<machine::StoreResult>(&results_.answers.back()))
      result_bytes_ += encoded_size(*result->result);
    if (may_be_sequence(steps_[at], results_.answers.back()) &&
        !prefetch_.is_known_as_no_sequence(name_of(steps_[at]).key))
      return check_for_sequence(at);
  }
  port_->yield([self = shared_from_this()] { self->run_steps(); });
}

void InteractiveCall::check_for_sequence(std::size_t step) {
  const std::string name = name_of(steps_[step]).key;
  submit(machine::Query(store::operation({store::KeyExistsRequest{.key = name}})),
         [this, step, name](const Port::Response& response) {
           if (response.outcome || has_read_sequence(transaction_.work, name)) return run_steps();
           finish(step_error(step, steps_.size(), response.outcome.error()));
         });
}

/// The caller's key belongs to the first name that was read, which no rerun can choose differently. In
/// records from before release 0.2.0 it belongs to the first name that was written, and they must be found.
void InteractiveCall::commit(std::optional<std::string> callers_key, std::optional<machine::Guard> guard) {
  const Optimistic& work = transaction_.work;
  store::Receipt receipt = work.receipt(callers_key.has_value());
  receipt.pin_owner = transaction_.ticket.owner;
  const auto send = [this, key = callers_key.value_or(transaction_.idempotency_key),
                     guard = std::move(guard)](const store::Receipt& named) {
    submit(machine::Request{key, transaction_.work.commit(named), guard},
           [this](const Port::Response& response) { finish_commit(response.outcome); });
  };
  const std::optional<store::Receipt> at_first_read =
      callers_key ? work.at_first_read(receipt) : std::nullopt;
  if (!at_first_read) return send(receipt);
  submit(machine::Request{std::move(callers_key), work.lookup(receipt)},
         [this, send, at_first_read](const Port::Response& response) {
           const bool has_record = response.outcome || response.outcome.error().code != ErrorCode::Conflict;
           if (has_record) return finish_commit(response.outcome);
           PAWL_SOMETIMES("transaction.key-belongs-to-the-first-read");
           send(*at_first_read);
         });
}

void InteractiveCall::finish_commit(const machine::Outcome& outcome) {
  const auto timestamp = transaction_.work.commit_timestamp(outcome);
  if (timestamp) transaction_.ticket.committed(transaction_.work.state().work, group_count_);
  end_turn();
  if (!timestamp) return finish(std::unexpected(timestamp.error()));
  timestamp_ = *timestamp;
  finish();
}

void InteractiveCall::rollback() {
  if (transaction_.ticket.groups.empty()) return finish();
  read_clock([this] {
    end_turn();
    finish();
  });
}

}  // namespace pawl::transactions
