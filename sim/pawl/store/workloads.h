#pragma once
// The clients of the store. StoreOracle checks their responses.

#include <functional>
#include <string>
#include <vector>

#include "core/transactions/scope.h"

namespace pawl::sim {

class PawlSession;
class StoreGenerator;

/// For the scripts in other files.
void submit_store_write(PawlSession& me, StoreGenerator& draw, machine::Operation operation);

void import_space(PawlSession& me, StoreGenerator& draw);
/// Tries once to take over and finish each import that is under way.
void finish_imports(PawlSession& me);

struct SimulatedScript {
  using RunStep = std::function<std::expected<machine::StepAnswer, Error>(const machine::Step&)>;
  using Body = std::function<std::expected<void, Error>(const RunStep&)>;

  Body body;
  /// Between its last step and the commit.
  Duration computing;
  std::optional<std::string> idempotency_key;
  /// Identifies the script.
  std::uint64_t id = 0;
  std::string first_key = "{a}script";
  transactions::Scope scope{};
};

/// A body that draws its steps for each run.
SimulatedScript::Body each_of(std::function<std::vector<machine::Step>()> steps);
void run_script(PawlSession& me, const SimulatedScript& script);
/// Runs a pipeline of scripts in batches, and checks that the result is that of running them one by one.
void run_pipelined_scripts(PawlSession& me, StoreGenerator& draw);

void key_writer_script(PawlSession& me);
void key_reader_script(PawlSession& me);
void key_transactions_script(PawlSession& me);
void ephemeral_script(PawlSession& me);
void ephemeral_locks_script(PawlSession& me);
void optimistic_script(PawlSession& me);
void streams_script(PawlSession& me);
void sequential_keys_script(PawlSession& me);
void sessions_script(PawlSession& me);
void watcher_script(PawlSession& me);
void ranges_script(PawlSession& me);
void contender_script(PawlSession& me);
void hog_script(PawlSession& me);
void bystander_script(PawlSession& me);

/// Sends a series of requests to one node, and waits for none of them.
void pipe_keys(PawlSession& me, StoreGenerator& draw);

void send_malformed_store_request(PawlSession& me);
void send_all_malformed_store_requests(PawlSession& me);

/// After the faults: every move and every split by size must finish.
void finish_ranges(PawlSession& me);
/// Watches all retained history of the default or the ranged space, which must arrive in time.
void replay_space(PawlSession& me, const std::string& space);

/// Ends a run: waits without a request until all transactions and expiries are finished, then reads every
/// key.
void read_whole_store(PawlSession& me);

}  // namespace pawl::sim
