#include "real/edges/etcd/leases.h"

#include <algorithm>
#include <deque>

#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/range.h"
#include "real/edges/etcd/task_group.h"

namespace pawl::real::etcd {
namespace {

constexpr std::size_t kConcurrentRenewalsMax = 256;

bool may_use_leases(const Context& context) {
  return !context.user || context.user->grants.any([](const auth::Grant& grant) {
    return grant.space == kSpace || grant.space == auth::kAllSpaces;
  }) || context.permits(auth::Right::Write, {});
}

Task<machine::Outcome> start_timer(Context& context, const Lease& lease) {
  return context.run(lease.timer());
}

Task<machine::Outcome> delete_timer(Context& context, const std::string& key) {
  return context.run(store::DeleteKeyRequest{.space = kMetaSpace, .key = key});
}

Task<Status> read_timer(Context& context, const Lease& lease, Duration& left) {
  const store::GetKeyRequest get{.space = kMetaSpace, .key = lease.timer_key()};
  const machine::Outcome outcome = co_await context.run(get);
  if (!outcome) co_return status_of(outcome);
  const auto& timer = reply_in<store::GetKeyReply>(*outcome).entry;
  left = milliseconds(timer ? as_signed(timer->ttl_ms) : 0);
  co_return kOk;
}

Task<machine::Outcome> renew_lock(Context& context, const Lease& lease, Duration duration) {
  return context.write_repeatable(
      machine::LockRenew{lease_lock(lease.id), lease.token, std::clamp(duration, kLeaseMin, kLeaseMax)});
}

Task<Status> follow_timer(Context& context, const store::KeyValue& timer) {
  Lease lease;
  Status status = co_await find_lease(context, lease_id(timer.value.view()), lease);
  if (status == kLeaseNotFound || (status.ok() && lease.timer_key() != timer.key))
    co_return status_of(co_await delete_timer(context, timer.key));
  Duration left;
  if (status.ok()) status = co_await read_timer(context, lease, left);
  if (!status.ok() || left <= lease.left) co_return status;
  co_return status_of(co_await renew_lock(context, lease, left));
}

/// The TTL stays 0 if the lease does not exist.
Task<Status> keep_alive(Context& context, pb::LeaseKeepAliveResponse& response) {
  Lease lease;
  Status status = co_await find_lease(context, response.id(), lease);
  if (status.ok() && lease.has_timer()) status = status_of(co_await start_timer(context, lease));
  if (status.ok()) status = status_of(co_await renew_lock(context, lease, seconds(lease.ttl_seconds)));
  if (status.ok()) response.set_ttl(lease.ttl_seconds);
  if (status == kLeaseNotFound) co_return kOk;
  co_return status;
}

/// Fails unless the caller may read all of them.
Task<Status> find_attached_keys(Context& context, const Lease& lease,
                                google::protobuf::RepeatedPtrField<std::string>& keys) {
  const machine::Guard session{lease_lock(lease.id), lease.token};
  const store::ScanKeysRequest scan{.space = kSpace, .omit_values = true, .of_session = session};
  bool is_permitted = true;
  const KeyVisitor collect = [&](const store::KeyValue& entry) {
    *keys.Add() = entry.key;
    context.memory.add(sizeof entry.key + entry.key.size());
    return is_permitted = context.permits(auth::Right::Read, key_range(entry.key, ""));
  };
  const Status status = co_await for_each_key(context, scan, collect);
  if (!is_permitted) co_return kPermissionDenied;
  co_return status;
}

/// Attached keys do not count for the lease's own user: otherwise anyone could prevent the revocation by
/// attaching a key.
bool may_revoke(const Context& context, const Lease& lease) {
  return !context.user || lease.user == context.user->name || context.permits(auth::Right::Write, {});
}

}  // namespace

Task<Status> find_lease(Context& context, std::int64_t id, Lease& lease) {
  if (id == 0) co_return kLeaseNotFound;
  const machine::LockGet get{lease_lock(id)};
  const machine::Outcome outcome = co_await context.query(get);
  if (failed_with(outcome, ErrorCode::NotFound)) co_return kLeaseNotFound;
  if (!outcome) co_return status_of(outcome);
  const auto& locked = std::get<machine::Locked>(*outcome);
  lease = Lease::of(locked.lock);
  lease.left = locked.left;
  co_return kOk;
}

Task<Status> renew_long_leases(Context& context) {
  store::ScanKeysRequest scan{.space = kMetaSpace, .prefix = kTimerPrefix, .limit = kConcurrentRenewalsMax};
  TaskGroup renewals(context.backend.loop);
  while (true) {
    const machine::Outcome outcome = co_await context.run(scan);
    if (!outcome) co_return status_of(outcome);
    const auto& page = reply_in<store::ScanKeysReply>(*outcome);
    for (const store::KeyValue& timer : page.entries) renewals.start(follow_timer(context, timer));
    const Status status = co_await renewals.join();
    if (page.next.empty()) co_return status;
    scan.start = page.next;
  }
}

Task<Status> grant_lease(Context& context, const pb::LeaseGrantRequest& request,
                         pb::LeaseGrantResponse& response) {
  if (!may_use_leases(context)) co_return kPermissionDenied;
  if (request.ttl() > kTtlSecondsMax) co_return kTtlTooLarge;
  Lease lease{.id = request.id(), .ttl_seconds = std::max(request.ttl(), kTtlSecondsMin)};
  if (lease.id == 0) lease.id = 1 + as_signed(context.backend.choices.choose("lease-id", INT64_MAX));
  if (context.user) lease.user = context.user->name;
  if (Status status = co_await context.read_revision(*response.mutable_header()); !status.ok())
    co_return status;
  const machine::LockAcquire acquire{
      .name = lease_lock(lease.id), .owner = lease.owner(), .lease = lease.lock_lease()};
  const machine::Outcome outcome = co_await context.write(acquire);
  if (!outcome) co_return status_of(outcome);
  lease.token = std::get<machine::Locked>(*outcome).lock.token;
  response.set_id(lease.id);
  response.set_ttl(lease.ttl_seconds);
  if (!lease.has_timer()) co_return kOk;
  // Even if the client has gone, the lease must not stay without its timer.
  Context uncancelable(context.backend);
  const machine::Outcome timer = co_await start_timer(uncancelable, lease);
  const machine::LockRelease release{acquire.name, lease.token};
  if (!timer) co_await uncancelable.write(release);
  co_return status_of(timer);
}

Task<Status> revoke_lease(Context& context, const pb::LeaseRevokeRequest& request,
                          pb::LeaseRevokeResponse& response) {
  if (!may_use_leases(context)) co_return kPermissionDenied;
  Lease lease;
  Status status = co_await find_lease(context, request.id(), lease);
  if (status.ok() && !may_revoke(context, lease)) status = kPermissionDenied;
  const machine::LockRelease release{lease_lock(lease.id), lease.token};
  if (status.ok()) status = status_of(co_await context.write(release));
  if (!status.ok()) co_return status;
  // If this fails, renew_long_leases() deletes the timer.
  if (lease.has_timer()) co_await delete_timer(context, lease.timer_key());
  status = co_await context.read_revision(*response.mutable_header());
  co_return status.ok() ? kOk : kTimedOut;
}

Task<Status> describe_lease(Context& context, const pb::LeaseTimeToLiveRequest& request,
                            pb::LeaseTimeToLiveResponse& response) {
  if (!may_use_leases(context)) co_return kPermissionDenied;
  Lease lease;
  Status status = co_await find_lease(context, request.id(), lease);
  if (status.ok() && lease.has_timer()) status = co_await read_timer(context, lease, lease.left);
  if (status.ok() && request.keys())
    status = co_await find_attached_keys(context, lease, *response.mutable_keys());
  if (!status.ok() && status != kLeaseNotFound) co_return status;
  const std::int64_t left =
      lease.left.ns / seconds(1).ns + std::max<std::int64_t>(lease.ttl_seconds - kTimerSecondsMax, 0);
  response.set_id(request.id());
  response.set_grantedttl(lease.ttl_seconds);
  response.set_ttl(status.ok() ? std::min(left, lease.ttl_seconds) : -1);
  co_return co_await context.read_revision(*response.mutable_header());
}

Task<Status> list_leases(Context& context, const pb::LeaseLeasesRequest& /*request*/,
                         pb::LeaseLeasesResponse& response) {
  if (!may_use_leases(context)) co_return kPermissionDenied;
  const std::function<void(const Lease&)> add = [&](const Lease& lease) {
    response.add_leases()->set_id(lease.id);
    context.memory.add(sizeof(pb::LeaseStatus));
  };
  if (Status status = co_await for_each_lease(context, add); !status.ok()) co_return status;
  co_return co_await context.read_revision(*response.mutable_header());
}

Task<Status> for_each_lease(Context& context, const std::function<void(const Lease&)>& visit) {
  machine::LockList list{.prefix = kLeasePrefix, .limit = kListPageMax};
  while (context.memory.fits()) {
    const machine::Outcome outcome = co_await context.query(list);
    if (!outcome) co_return status_of(outcome);
    const auto& page = std::get<machine::LocksListed>(*outcome);
    for (const machine::ListedClaim& claim : page.claims) {
      if (const Lease lease = Lease::of(claim.lock); lease.id != 0 && claim.holds) visit(lease);
      list.after = claim.lock.name;
      list.after_token = claim.lock.token;
    }
    if (!page.more) co_return kOk;
  }
  co_return kTooManyRequests;
}

Task<Status> keep_leases_alive(Context& context) {
  pb::LeaseKeepAliveRequest request;
  while (co_await context.call->read(request)) {
    if (Status status = co_await identify(context); !status.ok()) co_return status;
    if (!may_use_leases(context)) co_return kPermissionDenied;
    // A client renews all its leases over one stream.
    TaskGroup renewals(context.backend.loop);
    pb::ResponseHeader header;
    renewals.start(context.read_revision(header));
    std::deque<pb::LeaseKeepAliveResponse> responses;
    do {
      responses.emplace_back().set_id(request.id());
      renewals.start(keep_alive(context, responses.back()));
    } while (responses.size() < kConcurrentRenewalsMax &&
             context.call->try_read(request) == Call::Input::Ready);
    if (Status status = co_await renewals.join(); !status.ok()) co_return status;
    for (pb::LeaseKeepAliveResponse& response : responses) {
      *response.mutable_header() = header;
      context.send(response);
    }
  }
  co_return kOk;
}

}  // namespace pawl::real::etcd
