#include "real/edges/resp/lock_wait.h"

#include <utility>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {
namespace {
/// A node keeps each question while a leader is elected; who is refused so often has none to wait for.
constexpr int kFailuresMax = 5;
}  // namespace

LockWait::LockWait(const machine::Request& request)
    : name_(std::get<machine::LockAcquire>(request.operation).name),
      lease_(std::get<machine::LockAcquire>(request.operation).lease),
      has_key_(request.key.has_value()) {}

bool LockWait::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  if (token_ != 0 && is_revoked(single, asks, out)) return true;
  if (!outcome) return refused(outcome.error(), single, asks, out);
  failures_ = 0;
  const bool is_first = token_ == 0;
  if (const auto* in_line = std::get_if<machine::InLine>(&*outcome)) {
    token_ = in_line->token;
    has_waited_ = !is_first || !has_key_;
  } else {
    token_ = std::get<machine::Locked>(*outcome).lock.token;
    if (std::exchange(is_turn_, true) || (is_first && !has_key_) || lease_ == Duration{}) {
      add_integer(out, static_cast<std::int64_t>(token_));
      return true;
    }
  }
  ask_on(single, asks);
  return false;
}

bool LockWait::is_revoked(const Single& single, Asks& asks, std::string& out) const {
  node::Ask question = machine::Query{machine::LockAwait{name_, token_}};
  const auth::Denial denial = single.responder->access().authorize(question);
  if (!denial || denial->code == ErrorCode::NotLeader) return false;
  single.responder->lock_places().update(name_, machine::Released{token_});
  asks.left_lines().leave(name_, token_, !has_waited_);
  add_error(out, *denial);
  return true;
}

bool LockWait::refused(const Error& error, const Single& single, Asks& asks, std::string& out) {
  if (error.code == ErrorCode::AlreadyDone) token_ = error.revision;
  if (token_ != 0 && error.code != ErrorCode::Fenced && ++failures_ < kFailuresMax) {
    ask_on(single, asks);
    return false;
  }
  if (token_ == 0) {
    add_error(out, error);
    return true;
  }
  single.responder->lock_places().update(name_, machine::Released{token_});
  if (error.code == ErrorCode::Fenced) {
    add_error(out, Error{ErrorCode::LockHeld, "the lock was not granted before the wait ended: try again"});
    return true;
  }
  // Its client does not know the token, and only under a key can it come back to its place.
  if (!has_key_) asks.left_lines().leave(name_, token_);
  add_error(out,
            Error{ErrorCode::TimedOut, "no leader confirmed whether the lock was granted: " + error.detail});
  return true;
}

void LockWait::ask_on(const Single& single, Asks& asks) const {
  node::Ask question = machine::Query{machine::LockAwait{name_, token_}};
  // Its lease began when its turn came, which may have been a while ago.
  if (is_turn_) question = machine::Request{{}, machine::LockRenew{name_, token_, lease_}};
  asks.ask(single, std::move(question), node::WhenNotLeader::Forward);
}

bool OneLock::answer(const machine::Outcome& outcome, const Single& single, Asks& /*asks*/,
                     std::string& out) {
  machine::Outcome own = outcome;
  if (auto* page = own ? std::get_if<machine::LocksListed>(&*own) : nullptr) {
    const auto is_another = [&](const machine::ListedClaim& it) { return it.lock.name != name_; };
    if (std::erase_if(page->claims, is_another) > 0) page->more = false;
  }
  add_outcome(out, Shape::Claims, own, single.responder->protocol());
  return true;
}

}  // namespace pawl::real::resp
