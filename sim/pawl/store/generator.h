#pragma once
// Draws valid requests on a few names that all store clients share. To make conditions hold and to find
// revisions worth reading, it looks into the model.

#include "sim/pawl/client/session.h"
#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim {

class StoreGenerator {
 public:
  explicit StoreGenerator(PawlSession& me);

  bool chance(const char* label, std::uint64_t percent) {
    return me_.choices().chance(label, percent * 10'000);
  }
  std::uint64_t below(const char* label, std::uint64_t count) { return me_.choices().choose(label, count); }

  /// A partition key, which is also the name of a space.
  std::string root();
  std::string space();
  std::string ranged_key();
  model::KeySet key();
  model::KeySet range();
  Bytes value();
  /// A recent revision of the space, or a timestamp for the default space. Some are in the future.
  std::uint64_t revision(const std::string& space);
  /// A current or recent claim on some lock, if there is one. Sometimes its token is wrong.
  std::optional<machine::Guard> guard();

  machine::Step write();
  machine::Query read();
  machine::Transaction transaction();
  machine::Transaction read_only_transaction();

 private:
  /// In runs with boundary values, sometimes one of those instead.
  std::uint64_t or_boundary(std::uint64_t ordinary);
  bool takes_boundary() { return me_.run().draws_boundaries && chance("store.boundary", 8); }
  std::string sequence();
  store::KeyValue current(const model::KeySet& keys) const;
  void add_expiry(auto& request);
  void add_precondition(auto& request);
  store::SetKeyRequest set();
  store::ExtendKeyRequest extend();
  store::GetKeyRequest get();
  store::ScanKeysRequest scan();
  machine::Query values();
  machine::Step sequence_write();
  machine::Condition condition();
  std::vector<machine::Step> steps(std::uint64_t count);

  PawlSession& me_;
  const model::ClusterState& state_;
  std::uint64_t values_ = 0;
};

/// A request that selects these keys.
template <class Request>
Request request_for(const model::KeySet& keys) {
  Request request;
  request.space = keys.space;
  if constexpr (requires { request.key; }) request.key = keys.key;
  if constexpr (requires { request.prefix; }) {
    request.prefix = keys.prefix;
    request.start = keys.start;
    request.end = keys.end;
  }
  return request;
}

}  // namespace pawl::sim
