#pragma once
// Reading ranges: paging at one revision, filters, sorting and limits. Nothing here checks rights.

#include <functional>
#include <vector>

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

/// Builds the response to a Range from the keys of the range, in key order.
class RangeBuilder {
 public:
  RangeBuilder(const pb::RangeRequest& request, Reservation& memory) : request_(request), memory_(memory) {}

  bool wants_more() const;
  void add(pb::KeyValue entry);
  /// Sets the keys and `more`.
  void finish(pb::RangeResponse& response);

 private:
  void keep_best();

  const pb::RangeRequest& request_;
  Reservation& memory_;
  std::vector<pb::KeyValue> entries_;
  std::int64_t matches_ = 0;
};

bool needs_values(const pb::RangeRequest& request);

/// The store operation that begins to read the range. Revision 0 is the current one.
machine::StoreOperation first_read(const pb::RangeRequest& request, std::uint64_t revision);
/// Continues from the result of first_read(). The header gets the revision that was read.
Task<Status> finish_read(Context& context, const pb::RangeRequest& request, const machine::StoreResult& first,
                         pb::RangeResponse& response);
Task<Status> read_range(Context& context, const pb::RangeRequest& request, std::uint64_t revision,
                        pb::RangeResponse& response);

/// Returns false to stop.
using KeyVisitor = std::function<bool(const store::KeyValue&)>;
/// Visits all pages of the scan at one revision. Those of a session are each read at the current one.
Task<Status> for_each_key(Context& context, const store::ScanKeysRequest& first, const KeyVisitor& visit);

}  // namespace pawl::real::etcd
