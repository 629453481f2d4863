// Each statement draws at most once, because compilers evaluate operands in different orders.

#include "tests/etcd_sim/generator.h"

namespace pawl::etcd_sim {

void Generator::select_keys(auto& request, std::uint64_t range_percent) {
  request.set_key(key());
  if (chance("etcd.range", range_percent)) request.set_range_end(chance("etcd.short_range", 30) ? "d" : "f");
}

pb::Compare Generator::compare() {
  pb::Compare it;
  select_keys(it, 25);
  const pb::KeyValue seen = history_.at(revision())[it.key()];
  if (chance("etcd.unequal", 50))
    it.set_result(static_cast<pb::Compare::CompareResult>(below("etcd.result", 4)));
  it.set_target(static_cast<pb::Compare::CompareTarget>(below("etcd.target", 5)));
  switch (it.target()) {
    case pb::Compare::VERSION: it.set_version(seen.version()); break;
    case pb::Compare::CREATE: it.set_create_revision(seen.create_revision()); break;
    case pb::Compare::MOD: it.set_mod_revision(seen.mod_revision()); break;
    case pb::Compare::VALUE: it.set_value(seen.value()); break;
    default: it.set_lease(seen.lease());
  }
  return it;
}

pb::RangeRequest Generator::range() {
  pb::RangeRequest it;
  select_keys(it, 60);
  if (chance("etcd.historical", 20)) it.set_revision(revision());
  if (chance("etcd.limited", 30)) it.set_limit(1 + below("etcd.limit", 3));
  if (chance("etcd.descends", 15)) it.set_sort_order(pb::RangeRequest::DESCEND);
  if (chance("etcd.filtered", 10)) it.set_min_mod_revision(revision());
  it.set_keys_only(chance("etcd.keys_only", 10));
  it.set_count_only(chance("etcd.count_only", 10));
  return it;
}

pb::PutRequest Generator::put() {
  pb::PutRequest it;
  it.set_key(key());
  it.set_prev_kv(chance("etcd.previous", 50));
  it.set_ignore_value(it.key() == kRewrittenKey && chance("etcd.ignore_value", 30));
  // A response with a large value is not remembered for a retry, so the adapter must rebuild it.
  if (!it.ignore_value())
    it.set_value(std::to_string(++last_value_) + std::string(chance("etcd.large", 30) ? 300 : 0, 'v'));
  it.set_ignore_lease(chance("etcd.ignore_lease", 8));
  if (!it.ignore_lease() && chance("etcd.has_lease", 25)) it.set_lease(lease());
  return it;
}

pb::RequestOp Generator::operation(int depth) {
  pb::RequestOp it;
  switch (below("etcd.operation", depth == 1 ? 8 : 7)) {
    case 1:
    case 2: *it.mutable_request_range() = range(); break;
    case 3:
      select_keys(*it.mutable_request_delete_range(), 30);
      it.mutable_request_delete_range()->set_prev_kv(chance("etcd.previous", 50));
      break;
    case 7: *it.mutable_request_txn() = transaction(depth); break;
    default: *it.mutable_request_put() = put();
  }
  return it;
}

pb::TxnRequest Generator::transaction(int depth) {
  pb::TxnRequest it;
  for (std::int64_t left = below("etcd.compares", 3); left > 0; --left) *it.add_compare() = compare();
  for (std::int64_t left = 1 + below("etcd.successes", 3); left > 0; --left)
    *it.add_success() = operation(depth + 1);
  for (std::int64_t left = below("etcd.failures", 3); left > 0; --left)
    *it.add_failure() = operation(depth + 1);
  return it;
}

pb::WatchCreateRequest Generator::watch() {
  pb::WatchCreateRequest it;
  select_keys(it, 70);
  if (chance("etcd.watch_from", 50)) it.set_start_revision(revision());
  it.set_prev_kv(chance("etcd.previous", 50));
  if (chance("etcd.watch_filter", 20))
    it.add_filters(static_cast<pb::WatchCreateRequest::FilterType>(below("etcd.filter", 2)));
  return it;
}

}  // namespace pawl::etcd_sim
