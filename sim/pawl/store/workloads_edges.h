#pragma once
// Store clients that aim at what random requests on a few keys rarely meet. StoreOracle checks their
// responses.

namespace pawl::sim {

class PawlSession;

/// Writes, scans, expires and deletes as many keys as it takes to reach a limit.
void bulk_keys_script(PawlSession& me);
/// Sends requests on both sides of a boundary: the end of a history, the number of groups, a range's first
/// key.
void edges_script(PawlSession& me);
/// Waits for a prepared transaction, and sends a request that conflicts with one of its steps.
void rival_script(PawlSession& me);

}  // namespace pawl::sim
