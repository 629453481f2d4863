// Clients that send a series of requests to one node without waiting for responses, as a Redis pipeline does
// (oracle/pipeline_order.h, store/reply_order.h).

#include <fmt/format.h>

#include <optional>

#include "sim/pawl/client/scripts.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

void pause_in_pipeline(PawlSession& me) {
  me.sleep(me.choices().micros("client.gap", {1, 4'000}, Quiet::Least));
}

void pipe_reserves(PawlSession& me, HostId host) {
  const std::string name = sequence_name(me.group(), me.choices().choose("client.name", me.plan().sequences));
  for (std::uint64_t left = 2 + me.choices().choose("client.depth", 6, 0); left > 0; --left) {
    me.pipe(host, machine::Request{me.fresh_key(), machine::SequenceReserve{name}});
    pause_in_pipeline(me);
  }
}

/// The first renewal extends the lease in the log, so that the one behind the release needs no entry.
void pipe_release_and_renewal(PawlSession& me, HostId host) {
  const std::string name = fmt::format("piped{}", me.number());
  const Duration lease = milliseconds(500);
  const machine::Outcome outcome =
      me.ask(machine::Request{me.fresh_key(), machine::LockAcquire{name, "", lease, {}}}, lease);
  const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  if (locked == nullptr) return;
  const machine::Request renewal{{}, machine::LockRenew{name, locked->lock.token, lease}};
  if (!me.ask(renewal, lease)) return;
  me.pipe(host, machine::Request{me.fresh_key(), machine::LockRelease{name, locked->lock.token}});
  pause_in_pipeline(me);
  me.pipe(host, renewal);
}

}  // namespace

void pipeline_script(PawlSession& me) {
  create_all(me);
  std::optional<StoreGenerator> draw;
  if (me.run().uses_store()) draw.emplace(me);
  while (me.goes_on()) {
    me.think();
    if (draw && draw->chance("client.pipes_keys", 75)) {
      pipe_keys(me, *draw);
      continue;
    }
    const HostId host{1 + me.choices().choose("client.direct", me.run().hosts)};
    if (me.choices().chance("client.pipes_a_lock", 300'000))
      pipe_release_and_renewal(me, host);
    else
      pipe_reserves(me, host);
  }
  me.await_all();
}

}  // namespace pawl::sim
