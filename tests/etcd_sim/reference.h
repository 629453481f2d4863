#pragma once
// etcd's Txn on one snapshot, written from etcd's API documentation. It shares no code with the adapter.

#include <set>

#include "tests/etcd_sim/history.h"

namespace pawl::etcd_sim {

struct Expected {
  /// Without headers.
  pb::TxnResponse response;
  Keys keys_after;
  bool has_written = false;
  /// A put keeps the value or lease of a missing key.
  bool misses_a_key = false;
  /// What the chosen operations name.
  std::set<std::int64_t> leases;
  std::set<std::int64_t> read_revisions;
};

/// The result if the request runs right after revision `base`.
Expected run_reference(const History& history, std::int64_t base, const pb::TxnRequest& request);

/// Whether two operations that can both run write the same key, and one of them is a put. etcd refuses that.
bool has_duplicate_key(const pb::TxnRequest& request);

void clear_headers(pb::TxnResponse& response);

}  // namespace pawl::etcd_sim
