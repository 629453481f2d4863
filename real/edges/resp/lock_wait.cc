#include "real/edges/resp/lock_wait.h"

#include <utility>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {
namespace {
/// A node keeps each question while a leader is elected; who is refused so often has none to wait for.
constexpr int kFailuresMax = 5;
}  // namespace

bool LockWait::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  if (wait_.token() != 0 && is_revoked(single, asks, out)) return true;
  const client::LockWait::State state = wait_.on_outcome(outcome);
  if (state == client::LockWait::State::Failed) return refused(outcome.error(), single, asks, out);
  if (state == client::LockWait::State::Held) {
    add_integer(out, static_cast<std::int64_t>(wait_.token()));
    return true;
  }
  failures_ = 0;
  ask_on(single, asks);
  return false;
}

bool LockWait::is_revoked(const Single& single, Asks& asks, std::string& out) const {
  node::Ask question = wait_.await();
  const auth::Denial denial = single.responder->access().authorize(question);
  if (!denial || denial->code == ErrorCode::NotLeader) return false;
  const machine::LockRelease release = wait_.revocation();
  single.responder->lock_places().update(release.name, machine::Released{release.token});
  asks.left_lines().leave(release.name, release.token, release.only_in_line);
  add_error(out, *denial);
  return true;
}

bool LockWait::refused(const Error& error, const Single& single, Asks& asks, std::string& out) {
  const std::uint64_t token = wait_.token();
  if (token != 0 && error.code != ErrorCode::Fenced && ++failures_ < kFailuresMax) {
    ask_on(single, asks);
    return false;
  }
  if (token == 0) {
    add_error(out, error);
    return true;
  }
  single.responder->lock_places().update(wait_.wanted().name, machine::Released{token});
  if (error.code == ErrorCode::Fenced) {
    add_error(out, Error{ErrorCode::LockHeld, "the lock was not granted before the wait ended: try again"});
    return true;
  }
  // Its client does not know the token, and only under a key can it come back to its place.
  if (!wait_.has_key()) asks.left_lines().leave(wait_.wanted().name, token);
  add_error(out,
            Error{ErrorCode::TimedOut, "no leader confirmed whether the lock was granted: " + error.detail});
  return true;
}

void LockWait::ask_on(const Single& single, Asks& asks) const {
  asks.ask(single, wait_.needs_renewal() ? node::Ask(wait_.renewal()) : node::Ask(wait_.await()),
           node::WhenNotLeader::Forward);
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
