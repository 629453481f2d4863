// Clients that pipeline reads of keys, as on the Redis port, or reads and writes, as on a gRPC stream
// (reply_order.h).

#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {

void pipe_keys(PawlSession& me, StoreGenerator& draw) {
  const HostId host{1 + draw.below("store.replica", me.run().hosts)};
  const node::ConnectionId kind = draw.chance("pipeline.mixes", 40) ? node::kMixesReadsAndWrites : 0;
  const model::KeySet favorite = draw.key();
  for (std::uint64_t left = 2 + draw.below("pipeline.depth", 14); left > 0; --left) {
    const model::KeySet key = draw.chance("pipeline.other_key", 30) ? draw.key() : favorite;
    node::Ask ask = machine::Query(store::operation({request_for<store::GetKeyRequest>(key)}));
    if (kind != 0 && draw.chance("pipeline.writes", 35)) {
      auto set = request_for<store::SetKeyRequest>(key);
      set.value = draw.value();
      ask = machine::Request{{}, store::operation({std::move(set)})};
    } else if (draw.chance("pipeline.other_read", 10)) {
      ask = draw.read();
    }
    me.pipe(host, std::move(ask), node::WhenNotLeader::Forward, kind);
    if (draw.chance("pipeline.pauses", 70))
      me.sleep(me.choices().micros("client.gap", {1, 4'000}, Quiet::Least));
  }
}

}  // namespace pawl::sim
