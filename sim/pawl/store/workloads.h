#pragma once
// The clients of the store. StoreOracle checks their responses.

#include <string>

namespace pawl::sim {

class PawlSession;

void key_writer_script(PawlSession& me);
void key_reader_script(PawlSession& me);
void key_transactions_script(PawlSession& me);
void ephemeral_script(PawlSession& me);
void optimistic_script(PawlSession& me);
void sessions_script(PawlSession& me);
void watcher_script(PawlSession& me);

/// Ends a run: waits without a request until all transactions and expiries are finished, then reads every
/// key.
void read_whole_store(PawlSession& me);

}  // namespace pawl::sim
