#pragma once
// How etcd's keys, ranges and leases map to those of the store.

#include <string>
#include <string_view>

#include "core/machine/store/operations.h"
#include "real/auth/system_state.h"
#include "real/edges/etcd/proto/rpc.pb.h"

namespace pawl::real::etcd {

namespace pb = etcdserverpb;

inline constexpr const char* kSpace = "etcd";
/// The adapter's own records, which must not use up revisions of kSpace.
inline constexpr const char* kMetaSpace = auth::kEtcdMetaSpace;
inline constexpr const char* kLeasePrefix = auth::kEtcdLeasePrefix;

/// The name of the lease's lock; empty for 0.
std::string lease_lock(std::int64_t id);
/// 0 if the lock is no lease.
std::int64_t lease_id(std::string_view lock);

/// The bounds are in order and within the store's limits.
store::KeyRange key_range(const std::string& key, const std::string& range_end);
store::KeyRange key_range(const auto& request) { return key_range(request.key(), request.range_end()); }
bool is_single_key(const auto& request) {
  return request.range_end().empty() && request.key().size() <= store::kKeySizeMax;
}

/// A store request for the keys of a range.
template <class Request>
Request request_for(const store::KeyRange& range) {
  return {.space = kSpace, .start = range.start, .end = range.end};
}

store::SetKeyRequest set_request(const pb::PutRequest& put);
pb::KeyValue key_value(const store::KeyValue& entry);

/// The store's revisions and counts are below 2^63.
inline std::int64_t as_signed(std::uint64_t number) { return static_cast<std::int64_t>(number); }
void set_revision(auto& response, std::uint64_t revision) {
  response.mutable_header()->set_revision(as_signed(revision));
}
std::uint64_t revision_of(const auto& response) {
  return static_cast<std::uint64_t>(response.header().revision());
}

}  // namespace pawl::real::etcd
