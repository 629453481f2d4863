#include "real/api/lock_stream.h"

#include <utility>

#include "core/wire/api.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

/// For how long a place in line is taken at a time: whose node dies leaves it after that.
constexpr Duration kPlace = seconds(5);
/// Until a node that could not answer is asked again.
constexpr Duration kPause = milliseconds(100);

}  // namespace

Cancel LockStream::canceller() {
  return [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->is_cancelled_ = true;
  };
}

std::function<void()> LockStream::next_step() {
  return [self = shared_from_this()] { self->go_on(); };
}

void LockStream::ask(node::Ask content) {
  gateway_.submit(context_, {std::move(content), node::WhenNotLeader::Forward},
                  [self = shared_from_this()](const Answered& told) { self->answered(told); });
}

void LockStream::pause(Duration duration) { gateway_.run_after(duration, next_step()); }

void LockStream::tell(const machine::Answer& answer) {
  v1::LockReply reply;
  wire::write_answer(answer, reply);
  sink_->write(stream_reply(std::move(reply)), next_step());
}

void LockStream::tell_that_nobody_holds_it() { sink_->write(stream_reply(v1::LockReply()), next_step()); }

bool LockStream::goes_on_after(const Answered& refusal) {
  const ErrorCode code = refusal.outcome.error().code;
  const bool is_passing = code == ErrorCode::NotLeader || code == ErrorCode::Overloaded ||
                          certainty(code) == Certainty::MayHaveHappened;
  if (!is_passing) fail(refusal);
  return is_passing;
}

auth::Denial LockStream::check_rights(const node::Ask& content) const {
  if (gateway_.access().is_open()) return std::nullopt;
  const auth::Identity identity = gateway_.access().recall(*context_.login);
  return identity ? auth::decide(identity->get(), content) : identity.error();
}

void LockStream::release_and_fail(machine::LockRelease release, Error error) {
  gateway_.access().audit().denial(error, context_.client_address);
  gateway_.submit_unchecked(
      {machine::Request{.key = {}, .operation = std::move(release)}, node::WhenNotLeader::Forward},
      [sink = sink_, error = std::move(error)](const Answered&) { sink->finish(wire::ApiError{error, {}}); });
}

Cancel Campaign::start(Gateway& gateway, const CallContext& context, const Message& request,
                       std::shared_ptr<ReplySink> sink) {
  wire::ApiAsk asked = wire::read_call(v1::AcquireRequest(static_cast<const v1::AcquireRequest&>(request)));
  const std::shared_ptr<Campaign> campaign(
      new Campaign(gateway, context, std::move(sink), std::get<machine::Request>(std::move(asked.content))));
  campaign->ask(campaign->request_);
  return campaign->canceller();
}

Campaign::Campaign(Gateway& gateway, const CallContext& context, std::shared_ptr<ReplySink> sink,
                   machine::Request request)
    : LockStream(gateway, context, std::move(sink)),
      request_(std::move(request)),
      wait_(request_),
      // Under a key the place may be an old one, of which little is left.
      place_until_(request_.key ? Instant{} : read_monotonic() + kPlace) {
  std::get<machine::LockAcquire>(request_.operation).wait = kPlace;
}

void Campaign::go_on() {
  if (stage_ == Stage::IsTold) return end();
  if (is_cancelled()) return leave();
  const Instant now = read_monotonic();
  if (wait_.needs_renewal()) return ask(wait_.renewal());
  if (now + nanoseconds(kPlace.ns / 2) < place_until_) return ask(wait_.await());
  renewed_at_ = now;
  ask(wait_.renewal(kPlace));
}

void Campaign::answered(const Answered& told) {
  using State = client::LockWait::State;
  if (stage_ == Stage::Leaves) return end();
  const bool is_first = wait_.token() == 0;
  if (!is_first) {
    if (auto denial = check_rights(request_)) return release_and_fail(wait_.revocation(), *std::move(denial));
  }
  const std::optional<Instant> renewed_at = std::exchange(renewed_at_, std::nullopt);
  const State state = wait_.on_outcome(told.outcome);
  if (state == State::Failed) {
    // A first request that may have been taken must not be made again: a key is what its client needs for
    // that.
    if (is_first) return fail(told);
    if (goes_on_after(told)) pause(kPause);
    return;
  }
  if (state == State::Queued && told.outcome) {
    if (renewed_at) place_until_ = *renewed_at + kPlace;
    if (is_first) return tell(*told.outcome);
  }
  if (state != State::Held) return go_on();
  if (is_cancelled()) return leave();
  stage_ = Stage::IsTold;
  tell(*told.outcome);
}

/// Nobody was told that it leads, so nobody does.
void Campaign::leave() {
  if (request_.key) return end();
  stage_ = Stage::Leaves;
  ask(machine::Request{.key = {}, .operation = wait_.release(false)});
}

Cancel Observation::start(Gateway& gateway, const CallContext& context, const Message& request,
                          std::shared_ptr<ReplySink> sink) {
  const auto& get = static_cast<const v1::GetLockRequest&>(request);
  const std::shared_ptr<Observation> observation(
      new Observation(gateway, context, std::move(sink), {.name = get.name(), .in_memory = get.in_memory()}));
  observation->go_on();
  return observation->canceller();
}

void Observation::go_on() {
  if (is_cancelled()) return end();
  ask(machine::Query{look_});
}

void Observation::answered(const Answered& told) {
  const bool is_free = !told.outcome && told.outcome.error().code == ErrorCode::NotFound;
  if (!told.outcome && !is_free) {
    if (goes_on_after(told)) pause(kPause);
    return;
  }
  machine::HolderSeen now;
  if (told.outcome) {
    const machine::Lock& lock = std::get<machine::Locked>(*told.outcome).lock;
    now = {.token = lock.token, .owner = lock.owner};
  }
  // A node keeps the question for a while; it must not be asked in a circle if it does not.
  if (look_.seen == now) return pause(milliseconds(20));
  look_.seen = now;
  is_free ? tell_that_nobody_holds_it() : tell(*told.outcome);
}

}  // namespace pawl::real::api
