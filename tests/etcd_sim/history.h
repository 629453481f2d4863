#pragma once
// The etcd space in the simulator's model, in etcd's terms. The store's oracle has checked every write of it.

#include <map>
#include <string>
#include <vector>

#include "real/edges/etcd/proto/rpc.pb.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::etcd_sim {

namespace pb = etcdserverpb;
using Keys = std::map<std::string, pb::KeyValue>;

/// Whether a request's `key` and `range_end` select the key.
bool selects(const auto& request, const std::string& key) {
  if (request.range_end().empty()) return key == request.key();
  return key >= request.key() && (request.range_end() == std::string(1, '\0') || key < request.range_end());
}

class History {
 public:
  explicit History(const sim::model::ClusterState& state) : state_(state) {}

  std::int64_t revision() const;
  std::int64_t compacted_revision() const;
  Keys at(std::int64_t revision) const;
  /// Of the revisions from `first` to `last`, in order, with their previous values.
  std::vector<pb::Event> events(std::int64_t first, std::int64_t last) const;

 private:
  const sim::model::ClusterState& state_;
};

}  // namespace pawl::etcd_sim
