#include "real/edges/etcd/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace pawl::real::etcd {

std::string lease_lock(std::int64_t id) {
  return id == 0 ? "" : fmt::format("{}{:016x}", kLeasePrefix, static_cast<std::uint64_t>(id));
}

std::int64_t lease_id(std::string_view lock) {
  const std::string_view digits = lock.substr(lock.find('/') + 1);
  std::uint64_t id = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), id, 16);
  return lease_lock(as_signed(id)) == lock ? as_signed(id) : 0;
}

store::KeyRange key_range(const std::string& key, const std::string& range_end) {
  // No stored key is long enough for further bytes of a bound to matter.
  constexpr std::size_t kBoundBytes = store::kKeySizeMax + 1;
  const std::string start = key.substr(0, kBoundBytes);
  if (range_end == std::string_view("\0", 1)) return {start, ""};
  return {start, std::max(start, (range_end.empty() ? start + '\0' : range_end).substr(0, kBoundBytes))};
}

store::SetKeyRequest set_request(const pb::PutRequest& put) {
  store::SetKeyRequest set{.space = kSpace, .key = put.key(), .value = Bytes(put.value())};
  set.if_present = set.keep_ttl = put.ignore_lease();
  set.keep_value = put.ignore_value();
  set.return_previous = put.prev_kv();
  if (put.lease() != 0) set.session = machine::Guard{lease_lock(put.lease())};
  return set;
}

pb::KeyValue key_value(const store::KeyValue& entry) {
  pb::KeyValue result;
  result.set_key(entry.key);
  if (!entry.value.empty()) result.set_value(entry.value.data(), entry.value.size());
  result.set_create_revision(as_signed(entry.create_revision));
  result.set_mod_revision(as_signed(entry.revision));
  result.set_version(as_signed(entry.version));
  if (entry.session) result.set_lease(lease_id(entry.session->lock));
  return result;
}

}  // namespace pawl::real::etcd
