#include "real/edges/etcd/validation.h"

#include <algorithm>
#include <set>
#include <vector>

namespace pawl::real::etcd {
namespace {

constexpr std::size_t kRequestBytesMax = 1536U << 10U;
/// At all levels of nesting together, unless --max-txn-ops allows more. It bounds the search for duplicate
/// keys.
constexpr int kTotalOperationsMax = 16'384;

Status check_form(const pb::RangeRequest& request) {
  if (request.key().empty()) return kEmptyKey;
  const bool is_known = pb::RangeRequest::SortOrder_IsValid(request.sort_order()) &&
                        pb::RangeRequest::SortTarget_IsValid(request.sort_target());
  return is_known ? kOk : kInvalidSort;
}

Status check_form(const pb::PutRequest& request) {
  if (request.key().empty()) return kEmptyKey;
  if (request.ignore_value() && !request.value().empty()) return kValueProvided;
  if (request.ignore_lease() && request.lease() != 0) return kLeaseProvided;
  if (request.key().size() > store::kKeySizeMax)
    return {Code::InvalidArgument, "pawl: the key is longer than 4096 bytes"};
  return kOk;
}

Status check_form(const pb::TxnRequest& request, int allowed, int& total_left) {
  allowed -= std::max({request.compare_size(), request.success_size(), request.failure_size()});
  total_left -= request.compare_size() + request.success_size() + request.failure_size();
  if (allowed < 0 || total_left < 0) return kTooManyOperations;
  for (const pb::Compare& compare : request.compare())
    if (compare.key().empty()) return kEmptyKey;
  const auto check = [&](const pb::RequestOp& operation) -> Status {
    if (operation.has_request_range()) return check_form(operation.request_range());
    if (operation.has_request_put()) return check_form(operation.request_put());
    if (operation.has_request_txn()) return check_form(operation.request_txn(), allowed, total_left);
    if (!operation.has_request_delete_range()) return kKeyNotFound;
    return operation.request_delete_range().key().empty() ? kEmptyKey : kOk;
  };
  for (const bool succeeded : {true, false})
    for (const pb::RequestOp& operation : branch_of(request, succeeded))
      if (Status status = check(operation); !status.ok()) return status;
  return kOk;
}

/// The keys that a branch may write.
class WriteSet {
 public:
  /// False if a key is written twice.
  bool collect(const Operations& operations) {
    for (const pb::RequestOp& operation : operations)
      if (operation.has_request_delete_range()) deletions_.push_back(&operation.request_delete_range());
    for (const pb::RequestOp& operation : operations)
      if (operation.has_request_txn() && !add_nested(operation.request_txn())) return false;
    return std::ranges::all_of(operations, [this](const pb::RequestOp& operation) {
      return !operation.has_request_put() || add_put(operation.request_put().key());
    });
  }

 private:
  /// As in etcd, a deletion without an upper bound conflicts with nothing.
  bool add_put(std::string_view key) {
    return puts_.insert(key).second && std::ranges::none_of(deletions_, [&](const auto* it) {
             return it->range_end().empty() ? key == it->key() : key >= it->key() && key < it->range_end();
           });
  }

  bool add_nested(const pb::TxnRequest& request) {
    WriteSet success;
    WriteSet failure;
    if (!success.collect(request.success()) || !failure.collect(request.failure())) return false;
    success.puts_.merge(failure.puts_);
    for (const std::string_view key : success.puts_)
      if (!add_put(key)) return false;
    for (const WriteSet* branch : {&success, &failure})
      deletions_.insert(deletions_.end(), branch->deletions_.begin(), branch->deletions_.end());
    return true;
  }

  std::set<std::string_view> puts_;
  std::vector<const pb::DeleteRangeRequest*> deletions_;
};

bool may_write(const Context& context, const store::KeyRange& range, bool returns_previous) {
  return context.permits(auth::Right::Write, range) &&
         (!returns_previous || context.permits(auth::Right::Read, range));
}

bool may_run(const Context& context, const pb::PutRequest& request) {
  return may_write(context, key_range(request.key(), ""), request.prev_kv());
}

bool may_run(const Context& context, const pb::TxnRequest& request) {
  const auto may_read = [&](const auto& it) { return context.permits(auth::Right::Read, key_range(it)); };
  const auto is_allowed = [&](const pb::RequestOp& operation) {
    if (operation.has_request_range()) return may_read(operation.request_range());
    if (operation.has_request_put()) return may_run(context, operation.request_put());
    if (operation.has_request_txn()) return may_run(context, operation.request_txn());
    const pb::DeleteRangeRequest& deletion = operation.request_delete_range();
    return may_write(context, key_range(deletion), deletion.prev_kv());
  };
  return std::ranges::all_of(request.compare(), may_read) &&
         std::ranges::all_of(request.success(), is_allowed) &&
         std::ranges::all_of(request.failure(), is_allowed);
}

}  // namespace

Status admit(const Context& context, const pb::RangeRequest& request) {
  if (Status status = check_form(request); !status.ok()) return status;
  return !context.user || context.permits(auth::Right::Read, key_range(request)) ? kOk : kPermissionDenied;
}

Status admit(const Context& context, const pb::PutRequest& request) {
  if (Status status = check_form(request); !status.ok()) return status;
  if (request.ByteSizeLong() > kRequestBytesMax) return kRequestTooLarge;
  return !context.user || may_run(context, request) ? kOk : kPermissionDenied;
}

Status admit(const Context& context, const pb::TxnRequest& request) {
  const int allowed = context.backend.txn_operations_max;
  int total_left = std::max(kTotalOperationsMax, 3 * allowed);
  if (Status status = check_form(request, allowed, total_left); !status.ok()) return status;
  if (!WriteSet().collect(request.success()) || !WriteSet().collect(request.failure())) return kDuplicateKey;
  if (request.ByteSizeLong() > kRequestBytesMax) return kRequestTooLarge;
  return !context.user || may_run(context, request) ? kOk : kPermissionDenied;
}

bool only_reads(const Operations& operations) {
  return std::ranges::all_of(operations, &pb::RequestOp::has_request_range);
}

}  // namespace pawl::real::etcd
