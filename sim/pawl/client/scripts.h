#pragma once
// What the clients do, told as straight stories.

#include <string>

#include "core/machine/operation.h"
#include "sim/pawl/client/session.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

PawlSession::Body script_of(Script script);

// Scripts that have a file of their own: listings.cc, strange_keys.cc, malformed.cc, transactions.cc,
// locks.cc, renewals.cc, pipelines.cc, slow_links.cc.
void lister_script(PawlSession& me);
void free_keys_script(PawlSession& me);
void odd_keys_script(PawlSession& me);
void malformed_script(PawlSession& me);
void transactions_script(PawlSession& me);
void locks_script(PawlSession& me);
void hoarder_script(PawlSession& me);
void keeper_script(PawlSession& me);
void renewer_script(PawlSession& me);
void pipeline_script(PawlSession& me);
void large_values_script(PawlSession& me);
void coordination_script(PawlSession& me);

/// Creates the group's sequences; all clients of the group do, and only one of each create is new.
void create_all(PawlSession& me);

/// How that sequence counts. Every client of a group says the same.
machine::SequenceParameters parameters_of(Script script, std::uint64_t number);
/// How many values a reserve of this script takes, where it takes more than one.
inline constexpr std::int64_t kBlock = 5;

/// After the faults: asks until something is acknowledged, and then ends.
void probe(PawlSession& me, const std::string& name);
/// At the end: reads every sequence of the plan once; several groups are then left alone, to rest.
void read_all(PawlSession& me);

}  // namespace pawl::sim
