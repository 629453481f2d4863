#include "tests/etcd_sim/reference.h"

#include <algorithm>
#include <compare>

namespace pawl::etcd_sim {
namespace {

bool passes(const pb::KeyValue& entry, const pb::Compare& compare) {
  std::strong_ordering order = entry.value() <=> compare.value();
  if (compare.target() == pb::Compare::VERSION) order = entry.version() <=> compare.version();
  if (compare.target() == pb::Compare::CREATE) order = entry.create_revision() <=> compare.create_revision();
  if (compare.target() == pb::Compare::MOD) order = entry.mod_revision() <=> compare.mod_revision();
  if (compare.target() == pb::Compare::LEASE) order = entry.lease() <=> compare.lease();
  if (compare.result() == pb::Compare::GREATER) return std::is_gt(order);
  if (compare.result() == pb::Compare::LESS) return std::is_lt(order);
  return std::is_eq(order) == (compare.result() == pb::Compare::EQUAL);
}

class Reference {
 public:
  Reference(const History& history, std::int64_t base)
      : history_(history), base_(base), before_(history.at(base)) {
    result_.keys_after = before_;
  }

  Expected run(const pb::TxnRequest& request) {
    run(request, result_.response);
    return result_;
  }

 private:
  /// Nested comparisons, too, see the state before the transaction.
  bool holds(const pb::Compare& compare) const {
    bool has_keys = false;
    for (const auto& [key, entry] : before_) {
      if (!selects(compare, key)) continue;
      if (!passes(entry, compare)) return false;
      has_keys = true;
    }
    return has_keys || (compare.target() != pb::Compare::VALUE && passes({}, compare));
  }

  void run(const pb::TxnRequest& request, pb::TxnResponse& response) {
    response.set_succeeded(
        std::ranges::all_of(request.compare(), [&](const pb::Compare& it) { return holds(it); }));
    for (const pb::RequestOp& it : response.succeeded() ? request.success() : request.failure()) {
      pb::ResponseOp& result = *response.add_responses();
      if (it.has_request_txn()) run(it.request_txn(), *result.mutable_response_txn());
      if (it.has_request_range()) run(it.request_range(), *result.mutable_response_range());
      if (it.has_request_put()) run(it.request_put(), *result.mutable_response_put());
      if (it.has_request_delete_range())
        run(it.request_delete_range(), *result.mutable_response_delete_range());
    }
  }

  void run(const pb::RangeRequest& request, pb::RangeResponse& response) {
    if (request.revision() > 0) result_.read_revisions.insert(request.revision());
    std::vector<pb::KeyValue> found;
    for (const auto& [key, entry] :
         request.revision() > 0 ? history_.at(request.revision()) : result_.keys_after) {
      if (!selects(request, key)) continue;
      response.set_count(response.count() + 1);
      if (!request.count_only() && entry.mod_revision() >= request.min_mod_revision()) found.push_back(entry);
    }
    if (request.sort_order() == pb::RangeRequest::DESCEND) std::ranges::reverse(found);
    response.set_more(request.limit() > 0 && std::ssize(found) > request.limit());
    if (response.more()) found.resize(static_cast<std::size_t>(request.limit()));
    for (pb::KeyValue& entry : found) {
      if (request.keys_only()) entry.clear_value();
      *response.add_kvs() = entry;
    }
  }

  void run(const pb::PutRequest& request, pb::PutResponse& response) {
    if (request.lease() != 0) result_.leases.insert(request.lease());
    if ((request.ignore_value() || request.ignore_lease()) && !before_.contains(request.key()))
      result_.misses_a_key = true;
    pb::KeyValue& entry = result_.keys_after[request.key()];
    if (entry.version() != 0 && request.prev_kv()) *response.mutable_prev_kv() = entry;
    if (entry.version() == 0) entry.set_create_revision(base_ + 1);
    entry.set_key(request.key());
    entry.set_mod_revision(base_ + 1);
    entry.set_version(entry.version() + 1);
    if (!request.ignore_value()) entry.set_value(request.value());
    if (!request.ignore_lease()) entry.set_lease(request.lease());
    result_.has_written = true;
  }

  void run(const pb::DeleteRangeRequest& request, pb::DeleteRangeResponse& response) {
    std::erase_if(result_.keys_after, [&](const auto& it) {
      if (!selects(request, it.first)) return false;
      response.set_deleted(response.deleted() + 1);
      if (request.prev_kv()) *response.add_prev_kvs() = it.second;
      return result_.has_written = true;
    });
  }

  const History& history_;
  std::int64_t base_;
  Keys before_;
  Expected result_;
};

/// The operation itself, or those of both its branches.
void add_leaves(const pb::RequestOp& operation, std::vector<const pb::RequestOp*>& leaves) {
  if (!operation.has_request_txn()) return leaves.push_back(&operation);
  for (const auto* branch : {&operation.request_txn().success(), &operation.request_txn().failure()})
    for (const pb::RequestOp& it : *branch) add_leaves(it, leaves);
}

bool puts_what_other_writes(const pb::RequestOp& put, const pb::RequestOp& other) {
  if (!put.has_request_put()) return false;
  const std::string& key = put.request_put().key();
  return (other.has_request_put() && other.request_put().key() == key) ||
         (other.has_request_delete_range() && selects(other.request_delete_range(), key));
}

}  // namespace

bool has_duplicate_key(const pb::TxnRequest& request) {
  for (const auto* branch : {&request.success(), &request.failure()}) {
    std::vector<const pb::RequestOp*> earlier;
    for (const pb::RequestOp& operation : *branch) {
      if (operation.has_request_txn() && has_duplicate_key(operation.request_txn())) return true;
      std::vector<const pb::RequestOp*> leaves;
      add_leaves(operation, leaves);
      for (const pb::RequestOp* a : earlier)
        for (const pb::RequestOp* b : leaves)
          if (puts_what_other_writes(*a, *b) || puts_what_other_writes(*b, *a)) return true;
      earlier.insert(earlier.end(), leaves.begin(), leaves.end());
    }
  }
  return false;
}

Expected run_reference(const History& history, std::int64_t base, const pb::TxnRequest& request) {
  return Reference(history, base).run(request);
}

void clear_headers(pb::TxnResponse& response) {
  response.clear_header();
  for (pb::ResponseOp& it : *response.mutable_responses()) {
    if (it.has_response_txn()) clear_headers(*it.mutable_response_txn());
    if (it.has_response_range()) it.mutable_response_range()->clear_header();
    if (it.has_response_put()) it.mutable_response_put()->clear_header();
    if (it.has_response_delete_range()) it.mutable_response_delete_range()->clear_header();
  }
}

}  // namespace pawl::etcd_sim
