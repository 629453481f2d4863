#pragma once
// The clients of the store. StoreOracle checks their responses.

#include <functional>
#include <string>
#include <vector>

#include "core/machine/operation.h"

namespace pawl::sim {

class PawlSession;
class StoreGenerator;

/// For the scripts in other files.
void submit_store_write(PawlSession& me, StoreGenerator& draw, machine::Operation operation);

/// Runs the steps as a script does, computes for a while, and commits. `id` identifies the script.
void run_script(PawlSession& me, const std::function<std::vector<machine::Step>()>& steps, Duration computing,
                const std::string& idempotency_key, std::uint64_t id);

void key_writer_script(PawlSession& me);
void key_reader_script(PawlSession& me);
void key_transactions_script(PawlSession& me);
void ephemeral_script(PawlSession& me);
void optimistic_script(PawlSession& me);
void streams_script(PawlSession& me);
void sequential_keys_script(PawlSession& me);
void sessions_script(PawlSession& me);
void watcher_script(PawlSession& me);
void ranges_script(PawlSession& me);
void contender_script(PawlSession& me);
void hog_script(PawlSession& me);
void bystander_script(PawlSession& me);

/// After the faults: every move and every split by size must finish.
void finish_ranges(PawlSession& me);
/// Watches all retained history, which must arrive in time.
void replay_ranged_space(PawlSession& me);

/// Ends a run: waits without a request until all transactions and expiries are finished, then reads every
/// key.
void read_whole_store(PawlSession& me);

}  // namespace pawl::sim
