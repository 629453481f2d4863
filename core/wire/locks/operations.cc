#include "core/wire/locks/operations.h"

#include <utility>

namespace pawl::wire {
namespace {

// Most locks are for one alone, and say nothing of it.
std::uint64_t write_holders(std::uint64_t most) { return most == 1 ? 0 : most; }
std::uint64_t read_holders(std::uint64_t most) { return most == 0 ? 1 : most; }

}  // namespace

void write_lock_operation(const machine::LockAcquire& from, proto::LockOperation& to) {
  to.set_in_memory(from.in_memory);
  to.mutable_acquire()->set_owner(from.owner);
  to.mutable_acquire()->set_lease_ns(from.lease.ns);
  to.mutable_acquire()->set_wait_ns(from.wait.ns);
  to.mutable_acquire()->set_holders_max(write_holders(from.holders_max));
}

void write_lock_operation(const machine::LockRenew& from, proto::LockOperation& to) {
  to.set_in_memory(from.in_memory);
  to.mutable_renew()->set_token(from.token);
  to.mutable_renew()->set_lease_ns(from.lease.ns);
  if (from.owner) to.mutable_renew()->set_owner(*from.owner);
  to.mutable_renew()->set_is_generous(from.is_generous);
}

void write_lock_operation(const machine::LockRelease& from, proto::LockOperation& to) {
  to.set_in_memory(from.in_memory);
  to.mutable_release()->set_token(from.token);
  to.mutable_release()->set_is_over(from.is_over);
  to.mutable_release()->set_only_in_line(from.only_in_line);
}

std::expected<machine::Operation, WireError> read_lock_operation(proto::LockOperation& from,
                                                                 std::string name) {
  switch (from.operation_case()) {
    case proto::LockOperation::kAcquire:
      return machine::LockAcquire{.name = std::move(name),
                                  .owner = std::move(*from.mutable_acquire()->mutable_owner()),
                                  .lease = {from.acquire().lease_ns()},
                                  .wait = {from.acquire().wait_ns()},
                                  .holders_max = read_holders(from.acquire().holders_max()),
                                  .in_memory = from.in_memory()};
    case proto::LockOperation::kRenew: {
      machine::LockRenew renew{
          .name = std::move(name), .token = from.renew().token(), .lease = {from.renew().lease_ns()}};
      if (from.renew().has_owner()) renew.owner = std::move(*from.mutable_renew()->mutable_owner());
      renew.is_generous = from.renew().is_generous();
      renew.in_memory = from.in_memory();
      return renew;
    }
    case proto::LockOperation::kRelease:
      return machine::LockRelease{.name = std::move(name),
                                  .token = from.release().token(),
                                  .is_over = from.release().is_over(),
                                  .only_in_line = from.release().only_in_line(),
                                  .in_memory = from.in_memory()};
    case proto::LockOperation::OPERATION_NOT_SET: break;
  }
  return wrong("LockOperation.operation is missing or from a newer version");
}

void write_lock(const machine::Lock& from, proto::Lock& to) {
  to.set_name(from.name);
  to.set_owner(from.owner);
  to.set_token(from.token);
  to.set_lease_ns(from.lease.ns);
  to.set_ends_ns(from.ends.ns);
  to.set_holders_max(write_holders(from.holders_max));
  if (from.session) write_guard(*from.session, *to.mutable_session());
}

machine::Lock read_lock(proto::Lock& from) {
  machine::Lock lock{.name = std::move(*from.mutable_name()),
                     .owner = std::move(*from.mutable_owner()),
                     .token = from.token(),
                     .lease = {from.lease_ns()},
                     .ends = {from.ends_ns()},
                     .holders_max = read_holders(from.holders_max())};
  if (from.has_session()) lock.session = read_guard(*from.mutable_session());
  return lock;
}

void write_guard(const machine::Guard& from, proto::Guard& to) {
  to.set_lock(from.lock);
  to.set_token(from.token);
}

machine::Guard read_guard(proto::Guard& from) {
  return {.lock = std::move(*from.mutable_lock()), .token = from.token()};
}

void write_query(const machine::LockGet& from, proto::LockGet& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  if (!from.seen) return;
  to.mutable_seen()->set_token(from.seen->token);
  to.mutable_seen()->set_owner(from.seen->owner);
}

machine::LockGet read_query(proto::LockGet& from) {
  machine::LockGet get{.name = std::move(*from.mutable_name()), .in_memory = from.in_memory()};
  if (from.has_seen())
    get.seen = {.token = from.seen().token(), .owner = std::move(*from.mutable_seen()->mutable_owner())};
  return get;
}

void write_query(const machine::LockAwait& from, proto::LockAwait& to) {
  to.set_in_memory(from.in_memory);
  to.set_name(from.name);
  to.set_token(from.token);
}

machine::LockAwait read_query(proto::LockAwait& from) {
  return {std::move(*from.mutable_name()), from.token(), from.in_memory()};
}

void write_query(const machine::LockList& from, proto::LockList& to) {
  to.set_in_memory(from.in_memory);
  to.set_prefix(from.prefix);
  to.set_after(from.after);
  to.set_after_token(from.after_token);
  to.set_limit(from.limit);
}

machine::LockList read_query(proto::LockList& from) {
  return {.prefix = std::move(*from.mutable_prefix()),
          .after = std::move(*from.mutable_after()),
          .after_token = from.after_token(),
          .limit = from.limit(),
          .in_memory = from.in_memory()};
}

void write_answer(const machine::Locked& from, proto::Locked& to) {
  write_lock(from.lock, *to.mutable_lock());
  to.set_left_ns(from.left.ns);
}

std::expected<machine::Locked, WireError> read_locked(proto::Locked& from) {
  if (!from.has_lock()) return wrong("Locked.lock is missing");
  return machine::Locked{.lock = read_lock(*from.mutable_lock()), .left = {from.left_ns()}};
}

void write_answer(const machine::LocksListed& from, proto::LocksListed& to) {
  for (const machine::ListedClaim& claim : from.claims) {
    proto::ListedClaim& one = *to.add_claims();
    write_lock(claim.lock, *one.mutable_lock());
    one.set_holds(claim.holds);
  }
  to.set_more(from.more);
}

std::expected<machine::LocksListed, WireError> read_locks(proto::LocksListed& from) {
  machine::LocksListed listed{.claims = {}, .more = from.more()};
  listed.claims.reserve(static_cast<std::size_t>(from.claims_size()));
  for (proto::ListedClaim& one : *from.mutable_claims()) {
    if (!one.has_lock()) return wrong("ListedClaim.lock is missing");
    listed.claims.push_back({.lock = read_lock(*one.mutable_lock()), .holds = one.holds()});
  }
  return listed;
}

}  // namespace pawl::wire
