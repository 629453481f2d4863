#include "real/edges/etcd/concurrency.h"

#include <fmt/format.h>

#include "real/edges/etcd/kv.h"
#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/txn.h"

namespace pawl::real::etcd {
namespace {

using v3electionpb::LeaderKey;

constexpr std::int64_t kDefaultSessionSeconds = 60;
constexpr KnownStatus kSessionExpired{Code::Unknown, "mutex: session is expired"};
constexpr KnownStatus kNotElected{Code::Unknown, "election: not leader"};
constexpr KnownStatus kNobodyElected{Code::Unknown, "election: no leader"};
constexpr KnownStatus kMissingLeaderKey{Code::Unknown, "\"leader\" field must be provided"};

/// etcd runs these services as clients of itself, which keeps the text of such errors but not their code.
Status as_client_error(Status status) {
  if (status.code == Code::NotFound || status.code == Code::InvalidArgument) status.code = Code::Unknown;
  return status;
}

pb::RangeRequest contenders(const std::string& name, pb::RangeRequest::SortOrder order, std::int64_t limit) {
  pb::RangeRequest request;
  request.set_key(name + '/');
  request.set_range_end(store::range_of(request.key(), "", "").end);
  request.set_sort_target(pb::RangeRequest::CREATE);
  request.set_sort_order(order);
  request.set_limit(limit);
  return request;
}

pb::TxnRequest if_created_at_rev(const LeaderKey& claim) {
  pb::TxnRequest request;
  pb::Compare& compare = *request.add_compare();
  compare.set_key(claim.key());
  compare.set_target(pb::Compare::CREATE);
  compare.set_create_revision(claim.rev());
  return request;
}

pb::TxnRequest put_claim(const LeaderKey& claim, const std::string& value) {
  pb::TxnRequest request = if_created_at_rev(claim);
  pb::PutRequest& put = *request.add_success()->mutable_request_put();
  put.set_key(claim.key());
  put.set_value(value);
  put.set_lease(claim.lease());
  return request;
}

Task<Status> update_claim(Context& context, const LeaderKey& claim, const std::string& value,
                          pb::ResponseHeader& header) {
  pb::TxnResponse result;
  const Status status = co_await txn(context, put_claim(claim, value), result);
  header = result.header();
  if (status.ok() && !result.succeeded()) co_return kNotElected;
  co_return as_client_error(status);
}

Task<Status> delete_claim(Context& context, const LeaderKey& claim, pb::ResponseHeader& header) {
  pb::TxnRequest request = if_created_at_rev(claim);
  request.add_success()->mutable_request_delete_range()->set_key(claim.key());
  pb::TxnResponse result;
  const Status status = co_await txn(context, request, result);
  header = result.header();
  co_return as_client_error(status);
}

/// Returns false to stop.
using EventVisitor = std::function<bool(const store::Event&)>;

/// Visits the events after `revision`. Also returns OK if they were compacted, so read the keys again.
Task<Status> follow_events(Context& context, const store::KeyRange& range, std::uint64_t revision,
                           const EventVisitor& visit) {
  Call& call = *context.call;
  Subscriber subscriber(context.backend.feed, call.changed());
  subscriber.add(range, revision + 1, false, false);
  while (call.is_open()) {
    if (subscriber.has_overflowed()) co_return kTooManyRequests;
    const std::optional<Delivery> delivery = call.is_congested() ? std::nullopt : subscriber.take();
    if (!delivery) {
      co_await call.changed().wait();
      continue;
    }
    if (Status status = co_await identify(context); !status.ok()) co_return status;
    if (!context.permits(auth::Right::Read, range)) co_return kPermissionDenied;
    if (delivery->error && delivery->error->code != ErrorCode::Compacted)
      co_return status_of(*delivery->error);
    if (delivery->error ||
        !std::ranges::all_of(delivery->batch.events(), std::cref(visit), &client::SharedEvent::event))
      co_return kOk;
  }
  co_return kCanceled;
}

Task<Status> await_turn(Context& context, const LeaderKey& claim, pb::ResponseHeader& header) {
  // The claim and its predecessor.
  pb::RangeRequest request = contenders(claim.name(), pb::RangeRequest::DESCEND, 2);
  request.set_max_create_revision(claim.rev());
  request.set_keys_only(true);
  const EventVisitor until_deleted = [](const store::Event& event) { return !event.deleted; };
  while (true) {
    // The right may have been revoked during the wait.
    if (!context.permits(auth::Right::Write, key_range(claim.key(), ""))) co_return kPermissionDenied;
    pb::RangeResponse queue;
    if (Status status = co_await get_range(context, request, queue); !status.ok()) co_return status;
    if (queue.kvs().empty() || queue.kvs(0).key() != claim.key()) co_return kSessionExpired;
    header = queue.header();
    if (queue.kvs_size() == 1) co_return kOk;
    const store::KeyRange predecessor = key_range(queue.kvs(1).key(), "");
    const Status status = co_await follow_events(context, predecessor, revision_of(queue), until_deleted);
    if (!status.ok()) co_return status;
  }
}

/// `claim` has its name and lease. Without `value`, an existing key keeps its own.
Task<Status> contend(Context& context, LeaderKey& claim, const std::string* value,
                     pb::ResponseHeader& header) {
  if (!context.permits(auth::Right::Read, store::range_of(claim.name() + '/', "", "")))
    co_return kPermissionDenied;
  if (claim.lease() == 0) {
    pb::LeaseGrantRequest grant;
    grant.set_ttl(kDefaultSessionSeconds);
    pb::LeaseGrantResponse granted;
    if (Status status = co_await grant_lease(context, grant, granted); !status.ok()) co_return status;
    claim.set_lease(granted.id());
  }
  claim.set_key(fmt::format("{}/{:x}", claim.name(), claim.lease()));
  pb::TxnRequest create = put_claim(claim, value != nullptr ? *value : "");
  create.add_failure()->mutable_request_range()->set_key(claim.key());
  // A canceled call must still learn whether it created the key, and delete it.
  Context uncancelable(context.backend);
  uncancelable.user = context.user;
  pb::TxnResponse created;
  Status status = co_await txn(uncancelable, create, created);
  if (!status.ok()) co_return as_client_error(status);
  claim.set_rev(created.header().revision());
  for (const pb::KeyValue& existing : created.responses(0).response_range().kvs()) {
    claim.set_rev(existing.create_revision());
    if (value != nullptr && existing.value() != *value)
      status = co_await update_claim(context, claim, *value, header);
  }
  if (status.ok()) status = co_await await_turn(context, claim, header);
  if ((!status.ok() || context.is_canceled()) && created.succeeded())
    co_await delete_claim(uncancelable, claim, header);
  co_return status;
}

}  // namespace

Task<Status> acquire_lock(Context& context, const v3lockpb::LockRequest& request,
                          v3lockpb::LockResponse& response) {
  LeaderKey claim;
  claim.set_name(request.name());
  claim.set_lease(request.lease());
  const Status status = co_await contend(context, claim, nullptr, *response.mutable_header());
  response.set_key(claim.key());
  co_return status;
}

Task<Status> release_lock(Context& context, const v3lockpb::UnlockRequest& request,
                          v3lockpb::UnlockResponse& response) {
  pb::DeleteRangeRequest deletion;
  deletion.set_key(request.key());
  pb::DeleteRangeResponse deleted;
  const Status status = co_await delete_range(context, deletion, deleted);
  *response.mutable_header() = deleted.header();
  co_return as_client_error(status);
}

Task<Status> campaign(Context& context, const v3electionpb::CampaignRequest& request,
                      v3electionpb::CampaignResponse& response) {
  LeaderKey& claim = *response.mutable_leader();
  claim.set_name(request.name());
  claim.set_lease(request.lease());
  return contend(context, claim, &request.value(), *response.mutable_header());
}

Task<Status> proclaim(Context& context, const v3electionpb::ProclaimRequest& request,
                      v3electionpb::ProclaimResponse& response) {
  if (!request.has_leader()) co_return kMissingLeaderKey;
  co_return co_await update_claim(context, request.leader(), request.value(), *response.mutable_header());
}

Task<Status> resign(Context& context, const v3electionpb::ResignRequest& request,
                    v3electionpb::ResignResponse& response) {
  if (!request.has_leader()) co_return kMissingLeaderKey;
  co_return co_await delete_claim(context, request.leader(), *response.mutable_header());
}

Task<Status> get_leader(Context& context, const v3electionpb::LeaderRequest& request,
                        v3electionpb::LeaderResponse& response) {
  pb::RangeResponse oldest;
  const Status status =
      co_await get_range(context, contenders(request.name(), pb::RangeRequest::ASCEND, 1), oldest);
  if (!status.ok()) co_return status;
  *response.mutable_header() = oldest.header();
  if (oldest.kvs().empty()) co_return kNobodyElected;
  response.mutable_kv()->Swap(oldest.mutable_kvs(0));
  co_return kOk;
}

Task<Status> observe_leaders(Context& context) {
  v3electionpb::LeaderRequest request;
  const bool has_request = co_await context.call->read(request);
  if (!has_request) co_return kNoRequest;
  if (!context.call->begin_watch()) co_return kOk;
  const store::KeyRange candidates = store::range_of(request.name() + '/', "", "");
  v3electionpb::LeaderResponse leader;
  const EventVisitor until_deposed = [&](const store::Event& event) {
    if (leader.has_kv() && leader.kv().key() != event.entry->key) return true;
    if (event.deleted) return false;
    *leader.mutable_kv() = key_value(*event.entry);
    set_revision(leader, event.entry->revision);
    context.send(leader);
    return true;
  };
  while (true) {
    leader.Clear();
    Status status = co_await get_leader(context, request, leader);
    if (status.ok()) context.send(leader);
    if (status.ok() || status == kNobodyElected)
      status = co_await follow_events(context, candidates, revision_of(leader), until_deposed);
    if (!status.ok()) co_return status;
  }
}

}  // namespace pawl::real::etcd
