#pragma once
// Concurrent users of the etcd API, on the adapters of two nodes.

namespace pawl::sim {
class PawlSession;
}

namespace pawl::etcd_sim {

/// The script of one simulated client.
void run_users(sim::PawlSession& me);

}  // namespace pawl::etcd_sim
