#include "real/edges/etcd/kv.h"

#include <algorithm>

#include "core/machine/store/writer.h"
#include "real/edges/etcd/range.h"
#include "real/edges/etcd/txn.h"
#include "real/edges/etcd/validation.h"

namespace pawl::real::etcd {

Task<Status> get_range(Context& context, const pb::RangeRequest& request, pb::RangeResponse& response) {
  Status status = admit(context, request);
  if (!status.ok()) co_return status;
  const auto revision = static_cast<std::uint64_t>(std::max<std::int64_t>(request.revision(), 0));
  // A compaction between two pages must not fail a read of the current revision.
  do {
    context.memory.set(0);
    status = co_await read_range(context, request, revision, response);
  } while (revision == 0 && !status.ok() && status == kCompacted);
  if (!context.memory.fits()) co_return kTooManyRequests;
  if (!status.ok() || revision == 0) co_return status;
  co_return co_await context.read_revision(*response.mutable_header());
}

Task<Status> put_key(Context& context, const pb::PutRequest& request, pb::PutResponse& response) {
  if (Status status = admit(context, request); !status.ok()) co_return status;
  const machine::Outcome outcome = co_await context.run(set_request(request));
  if (outcome) {
    const auto& reply = reply_in<store::WriteReply>(*outcome);
    set_revision(response, reply.revision);
    if (reply.previous) *response.mutable_prev_kv() = key_value(*reply.previous);
    co_return reply.applied ? kOk : kKeyNotFound;
  }
  if (!failed_with(outcome, ErrorCode::AlreadyDone)) co_return status_of(outcome);
  // The first response was lost, and its previous value was too large for the store to remember.
  set_revision(response, outcome.error().revision);
  const store::GetKeyRequest get{
      .space = kSpace, .key = request.key(), .revision = outcome.error().revision - 1};
  const machine::Outcome previous = co_await context.run(get);
  if (!previous) co_return kTimedOut;
  const auto& entry = reply_in<store::GetKeyReply>(*previous).entry;
  if (entry && request.prev_kv()) *response.mutable_prev_kv() = key_value(*entry);
  co_return kOk;
}

namespace {

/// Keys of a large range that one revision deletes. Other requests run between two parts.
constexpr std::uint32_t kKeysPerDeletion = 5000;

Task<Status> delete_atomically(Context& context, const pb::DeleteRangeRequest& request,
                               pb::DeleteRangeResponse& response) {
  pb::TxnRequest wrapped;
  *wrapped.add_success()->mutable_request_delete_range() = request;
  pb::TxnResponse result;
  const Status status = co_await txn(context, wrapped, result);
  if (status.ok()) response.Swap(result.mutable_responses(0)->mutable_response_delete_range());
  co_return status;
}

/// Deletes the range in key order, in several revisions.
Task<Status> delete_in_parts(Context& context, const pb::DeleteRangeRequest& request,
                             pb::DeleteRangeResponse& response) {
  auto scan = request_for<store::ScanKeysRequest>(key_range(request));
  scan.limit = kKeysPerDeletion;
  scan.omit_values = true;
  pb::DeleteRangeRequest part = request;
  while (true) {
    const machine::Outcome page = co_await context.run(scan);
    Status status = status_of(page);
    const std::string next = page ? reply_in<store::ScanKeysReply>(*page).next : "";
    part.set_range_end(next.empty() ? request.range_end() : next);
    pb::DeleteRangeResponse deleted;
    if (status.ok()) status = co_await delete_atomically(context, part, deleted);
    // After a part, any other error would tell the client that nothing changed.
    if (!status.ok()) co_return response.deleted() == 0 ? status : kTimedOut;
    deleted.set_deleted(deleted.deleted() + response.deleted());
    response.MergeFrom(deleted);
    if (next.empty()) co_return kOk;
    part.set_key(next);
    scan.start = next;
  }
}

}  // namespace

Task<Status> delete_range(Context& context, const pb::DeleteRangeRequest& request,
                          pb::DeleteRangeResponse& response) {
  const Status status = co_await delete_atomically(context, request, response);
  const bool is_too_large = status.message.contains(store::too_many_deletions().detail);
  if (!is_too_large || request.prev_kv()) co_return status;
  co_return co_await delete_in_parts(context, request, response);
}

Task<Status> compact(Context& context, const pb::CompactionRequest& request,
                     pb::CompactionResponse& response) {
  if (!context.permits(auth::Right::Admin, {})) co_return kPermissionDenied;
  if (request.revision() < 0) co_return kCompacted;
  store::SpaceReply space;
  if (request.revision() == 0) {
    if (Status status = co_await context.read_space(space); !status.ok()) co_return status;
    if (space.first_revision > 0) co_return kCompacted;
  } else {
    const store::CompactRequest compaction{.space = kSpace,
                                           .revision = static_cast<std::uint64_t>(request.revision())};
    const machine::Outcome outcome = co_await context.run(compaction);
    if (!outcome) co_return status_of(outcome);
    space = reply_in<store::SpaceReply>(*outcome);
  }
  set_revision(response, space.revision);
  co_return kOk;
}

}  // namespace pawl::real::etcd
