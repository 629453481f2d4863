#include "core/wire/locks/api.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/wire/utf8.h"

namespace pawl::wire {
namespace {

/// A lease that does not fit is above every limit; it stays so.
Duration read_lease(std::int64_t lease_ms) {
  return milliseconds(std::clamp<std::int64_t>(lease_ms, 0, kLeaseMax.ns / milliseconds(1).ns + 1));
}

std::int64_t lease_ms(Duration lease) { return lease.ns / milliseconds(1).ns; }

void write_lock(const machine::Lock& lock, v1::Lock& to) {
  to.set_name(to_utf8(lock.name));
  to.set_owner(to_utf8(lock.owner));
  to.set_token(lock.token);
  to.set_lease_ms(lock.lease.ns / milliseconds(1).ns);
  to.set_holders_max(static_cast<std::uint32_t>(lock.holders_max));
  if (!lock.session) return;
  to.mutable_session()->set_lock(to_utf8(lock.session->lock));
  to.mutable_session()->set_token(lock.session->token);
}

}  // namespace

ApiAsk read_call(v1::AcquireRequest&& request) {
  return ask_of(request, machine::LockAcquire{.name = std::move(*request.mutable_name()),
                                              .owner = std::move(*request.mutable_owner()),
                                              .lease = read_lease(request.lease_ms()),
                                              .wait = read_lease(request.wait_ms()),
                                              .holders_max = std::max(request.holders_max(), 1U),
                                              .in_memory = request.in_memory()});
}

ApiAsk read_call(v1::RenewRequest&& request) {
  machine::LockRenew renew{.name = std::move(*request.mutable_name()),
                           .token = request.token(),
                           .lease = read_lease(request.lease_ms()),
                           .in_memory = request.in_memory()};
  if (request.has_owner()) renew.owner = std::move(*request.mutable_owner());
  return ask_of(request, std::move(renew));
}

ApiAsk read_call(v1::ReleaseRequest&& request) {
  return ask_of(request, machine::LockRelease{.name = std::move(*request.mutable_name()),
                                              .token = request.token(),
                                              .in_memory = request.in_memory()});
}

ApiAsk read_call(v1::GetLockRequest&& request) {
  machine::LockGet get{.name = std::move(*request.mutable_name()), .in_memory = request.in_memory()};
  if (request.has_seen())
    get.seen = {.token = request.seen().token(),
                .owner = std::move(*request.mutable_seen()->mutable_owner())};
  return query_of(request, std::move(get));
}

ApiAsk read_call(v1::AwaitRequest&& request) {
  return query_of(
      request, machine::LockAwait{std::move(*request.mutable_name()), request.token(), request.in_memory()});
}

ApiAsk read_call(v1::ListLocksRequest&& request) {
  machine::LockList list{.prefix = std::move(*request.mutable_prefix()),
                         .after = std::move(*request.mutable_after()),
                         .after_token = request.after_token(),
                         .in_memory = request.in_memory()};
  if (request.limit() != 0) list.limit = request.limit();
  return query_of(request, std::move(list));
}

void write_request(const machine::LockAcquire& from, v1::AcquireRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  to.set_owner(from.owner);
  to.set_lease_ms(lease_ms(from.lease));
  to.set_wait_ms(lease_ms(from.wait));
  if (from.holders_max != 1) to.set_holders_max(at_most_32_bits(from.holders_max));
}

void write_request(const machine::LockRenew& from, v1::RenewRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  to.set_token(from.token);
  to.set_lease_ms(lease_ms(from.lease));
  if (from.owner) to.set_owner(*from.owner);
}

void write_request(const machine::LockRelease& from, v1::ReleaseRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  to.set_token(from.token);
}

void write_request(const machine::LockGet& from, v1::GetLockRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  if (!from.seen) return;
  to.mutable_seen()->set_token(from.seen->token);
  to.mutable_seen()->set_owner(from.seen->owner);
}

void write_request(const machine::LockAwait& from, v1::AwaitRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  to.set_token(from.token);
}

void write_request(const machine::LockList& from, v1::ListLocksRequest& to) {
  to.set_in_memory(from.in_memory);
  to.set_prefix(from.prefix);
  to.set_after(from.after);
  to.set_after_token(from.after_token);
  to.set_limit(at_most_32_bits(from.limit));
}

void write_answer(const machine::Answer& answer, v1::LockReply& reply) {
  v1::Lock& to = *reply.mutable_lock();
  if (const auto* in_line = std::get_if<machine::InLine>(&answer)) {
    to.set_token(in_line->token);
    reply.set_in_line(true);
    return;
  }
  const auto* locked = std::get_if<machine::Locked>(&answer);
  PAWL_CHECK(locked != nullptr);
  write_lock(locked->lock, to);
  to.set_left_ms(locked->left.ns / milliseconds(1).ns);
}

void write_answer(const machine::LocksListed& answer, v1::ListLocksReply& reply) {
  for (const machine::ListedClaim& claim : answer.claims) {
    v1::Claim& one = *reply.add_claims();
    write_lock(claim.lock, *one.mutable_lock());
    one.set_in_line(!claim.holds);
  }
  reply.set_more(answer.more);
}

void write_answer(const machine::Released& answer, v1::ReleaseReply& reply) { reply.set_token(answer.token); }

machine::Lock read_lock(const v1::Lock& from) {
  machine::Lock lock{.name = from.name(),
                     .owner = from.owner(),
                     .token = from.token(),
                     .lease = milliseconds(from.lease_ms()),
                     .ends = {},
                     .holders_max = std::max(from.holders_max(), 1U)};
  if (from.has_session())
    lock.session = machine::Guard{.lock = from.session().lock(), .token = from.session().token()};
  return lock;
}

machine::Answer read_locks(const v1::ListLocksReply& from) {
  machine::LocksListed listed{.claims = {}, .more = from.more()};
  for (const v1::Claim& claim : from.claims())
    listed.claims.push_back({.lock = read_lock(claim.lock()), .holds = !claim.in_line()});
  return listed;
}

}  // namespace pawl::wire
