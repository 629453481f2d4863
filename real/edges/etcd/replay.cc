#include "real/edges/etcd/replay.h"

#include <algorithm>
#include <map>

#include "real/edges/etcd/range.h"

namespace pawl::real::etcd {
namespace {

/// The keys at a revision, with a transaction's changes on top.
class Overlay {
 public:
  Overlay(Context& context, std::uint64_t base) : context_(context), base_(base) {}

  std::uint64_t revision() const { return puts_.empty() && deletions_.empty() ? base_ : base_ + 1; }

  Task<Status> apply(const pb::RequestOp& request, pb::ResponseOp& response) {
    if (request.has_request_range()) return read(request.request_range(), *response.mutable_response_range());
    if (request.has_request_put()) return write(request.request_put(), *response.mutable_response_put());
    return erase(request.request_delete_range(), *response.mutable_response_delete_range());
  }

 private:
  Task<Status> read(const pb::RangeRequest& request, pb::RangeResponse& response) {
    Status status;
    if (request.revision() > 0 || revision() == base_) {
      const std::uint64_t at =
          request.revision() > 0 ? static_cast<std::uint64_t>(request.revision()) : base_;
      status = co_await read_range(context_, request, at, response);
    } else {
      status = co_await read_merged(request, response);
    }
    set_revision(response, revision());
    co_return status;
  }

  Task<Status> read_merged(const pb::RangeRequest& request, pb::RangeResponse& response) {
    const store::KeyRange range = key_range(request);
    RangeBuilder builder(request, context_.memory);
    const auto add = [&](pb::KeyValue entry) {
      response.set_count(response.count() + 1);
      builder.add(std::move(entry));
    };
    auto put = puts_.lower_bound(range.start);
    const KeyVisitor merge = [&](const store::KeyValue& entry) {
      for (; put != puts_.end() && put->first <= entry.key; ++put) add(put->second);
      const auto covers = [&](const store::KeyRange& it) { return it.contains(entry.key); };
      if (!puts_.contains(entry.key) && std::ranges::none_of(deletions_, covers)) add(key_value(entry));
      return true;
    };
    auto scan = request_for<store::ScanKeysRequest>(range);
    scan.revision = base_;
    scan.omit_values = !needs_values(request);
    const Status status = co_await for_each_key(context_, scan, merge);
    for (; put != puts_.end() && range.contains(put->first); ++put) add(put->second);
    builder.finish(response);
    co_return status;
  }

  Task<Status> write(const pb::PutRequest& request, pb::PutResponse& response) {
    pb::RangeRequest get;
    get.set_key(request.key());
    get.set_keys_only(!request.prev_kv() && !request.ignore_value());
    pb::RangeResponse found;
    if (Status status = co_await read(get, found); !status.ok()) co_return status;
    pb::KeyValue& entry = puts_[request.key()];
    if (found.kvs().empty()) {
      entry.set_key(request.key());
      entry.set_create_revision(as_signed(revision()));
    } else {
      entry = found.kvs(0);
      if (request.prev_kv()) *response.mutable_prev_kv() = entry;
    }
    entry.set_mod_revision(as_signed(revision()));
    entry.set_version(entry.version() + 1);
    if (!request.ignore_value()) entry.set_value(request.value());
    if (!request.ignore_lease()) entry.set_lease(request.lease());
    set_revision(response, revision());
    co_return kOk;
  }

  Task<Status> erase(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& response) {
    pb::RangeRequest get;
    get.set_key(request.key());
    get.set_range_end(request.range_end());
    get.set_count_only(!request.prev_kv());
    pb::RangeResponse found;
    if (Status status = co_await read(get, found); !status.ok()) co_return status;
    if (found.count() > 0) {
      deletions_.push_back(key_range(request));
      std::erase_if(puts_, [this](const auto& put) { return deletions_.back().contains(put.first); });
    }
    response.set_deleted(found.count());
    response.mutable_prev_kvs()->Swap(found.mutable_kvs());
    set_revision(response, revision());
    co_return kOk;
  }

  Context& context_;
  std::uint64_t base_;
  std::map<std::string, pb::KeyValue> puts_;
  std::vector<store::KeyRange> deletions_;
};

}  // namespace

Task<Status> replay(Context& context, const std::vector<PlannedOperation>& operations, std::uint64_t base,
                    pb::ResponseHeader& header) {
  Overlay overlay(context, base);
  for (const PlannedOperation& operation : operations) {
    if (context.memory.bytes() > context.backend.budget.limit || !context.memory.fits())
      co_return kTooManyRequests;
    if (Status status = co_await overlay.apply(*operation.request, *operation.response); !status.ok())
      co_return status;
  }
  header.set_revision(as_signed(overlay.revision()));
  co_return kOk;
}

}  // namespace pawl::real::etcd
