#include "sim/pawl/client/scripts.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/repose.h"
#include "sim/pawl/restore/disasters.h"
#include "sim/pawl/store/roots.h"
#include "sim/pawl/store/workloads.h"
#include "sim/pawl/store/workloads_edges.h"

namespace pawl::sim {
namespace {

bool has_code(const machine::Outcome& outcome, ErrorCode code) {
  return !outcome && outcome.error().code == code;
}

std::uint64_t any_sequence(PawlSession& me) {
  return me.choices().choose("client.name", me.plan().sequences);
}

std::string name_of(PawlSession& me, std::uint64_t number) { return sequence_name(me.group(), number); }

void next_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    const std::string name = name_of(me, any_sequence(me));
    const bool takes_block = me.choices().chance("client.block", 250'000);
    (void)me.reserve(name, takes_block ? kBlock : 1);
  }
}

void raw_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    (void)me.reserve_without_key(name_of(me, any_sequence(me)), 1);
  }
}

/// Load that does not grow less where answers take long.
void flood_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    const std::string name = name_of(me, any_sequence(me));
    std::optional<std::string> key;
    if (me.choices().chance("client.key", 500'000)) key = me.fresh_key();
    me.ask_and_go_on(machine::Request{std::move(key), machine::SequenceReserve{name}});
  }
  me.await_all();
}

void reader_script(PawlSession& me) {
  // Reads what the first group allocates.
  while (me.goes_on()) {
    me.think();
    if (me.choices().chance("client.list", 125'000))
      (void)me.ask(machine::Query{machine::SequenceList{"s", std::nullopt, 10}}, seconds(2));
    else
      (void)me.get(sequence_name(0, me.choices().choose("client.name", me.run().clients.front().sequences)));
  }
}

void lifecycle_script(PawlSession& me) {
  while (me.goes_on()) {
    const std::uint64_t number = any_sequence(me);
    const std::string name = name_of(me, number);
    (void)me.create(name, parameters_of(me.plan().script, number));
    const std::uint64_t uses = me.choices().choose("client.uses", 5);
    for (std::uint64_t i = 0; i < uses && me.goes_on(); ++i) {
      me.think();
      (void)me.reserve(name, 1);
    }
    me.think();
    (void)me.get(name);
    if (!me.choices().chance("client.delete", 500'000)) continue;
    (void)me.ask(machine::Request{me.fresh_key(), machine::SequenceDelete{name}}, seconds(3));
  }
}

void bounded_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    const std::uint64_t number = any_sequence(me);
    const bool takes_block = me.choices().chance("client.block", 250'000);
    const machine::Outcome outcome = me.reserve(name_of(me, number), takes_block ? kBlock : 1);
    if (!outcome) continue;
    const auto* reserved = std::get_if<machine::Reserved>(&*outcome);
    const machine::SequenceParameters parameters = parameters_of(me.plan().script, number);
    if (reserved == nullptr) return me.blame("a reserve got a response of the wrong type");
    if ((parameters.max && reserved->last > *parameters.max) ||
        (parameters.min && reserved->last < *parameters.min))
      me.blame(fmt::format("received {}, which is out of bounds", reserved->last));
  }
}

/// Blocks reach over the end of a cycle, and are longer than one.
void cycling_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    const std::string name = name_of(me, any_sequence(me));
    const auto count = 1 + static_cast<std::int64_t>(me.choices().choose("client.count", 8));
    if (me.choices().chance("client.key", 500'000))
      (void)me.reserve(name, count);
    else
      (void)me.reserve_without_key(name, count);
  }
}

void late_retry_script(PawlSession& me) {
  create_all(me);
  struct Old {
    std::string key;
    std::string name;
    machine::Outcome first;
  };
  while (me.goes_on()) {
    std::vector<Old> olds;
    const std::uint64_t count = 1 + me.choices().choose("client.olds", 4);
    for (std::uint64_t i = 0; i < count && me.goes_on(); ++i) {
      me.think();
      Old old{me.fresh_key(), name_of(me, any_sequence(me)), {}};
      old.first = me.reserve_with(old.key, old.name, 1);
      olds.push_back(std::move(old));
    }
    me.sleep(me.choices().millis("client.late", me.plan().late_ms, Quiet::Least));
    for (const Old& old : olds) {
      if (!me.goes_on()) return;
      // The identical answer, or an error; the judgement compares all answers under one key.
      const machine::Outcome again = me.reserve_with(old.key, old.name, 1);
      if (old.first && again && *again != *old.first)
        me.blame("a retry with the same idempotency key got a different response");
    }
  }
}

/// Two requests that differ in one thing alone.
std::pair<machine::Operation, machine::Operation> two_requests(PawlSession& me, const std::string& name) {
  machine::SequenceReserve reserve{name, 1, machine::OnMissing::Refuse};
  machine::SequenceCreate create{name, parameters_of(me.plan().script, 0)};
  const std::pair<machine::SequenceReserve, machine::SequenceCreate> first{reserve, create};
  machine::SequenceParameters& parameters = create.parameters;
  switch (me.choices().choose("client.difference", 8)) {
    case 0: reserve.count = 2; break;
    case 1: reserve.on_missing = machine::OnMissing::Create; break;
    case 2: return {first.first, first.second};
    case 3: parameters.initial += 1; break;
    case 4: parameters.increment += 1; break;
    case 5: parameters.min = parameters.initial; break;
    case 6: parameters.max = INT64_MAX - 1; break;
    default: parameters.cycle = !parameters.cycle; break;
  }
  if (reserve != first.first) return {first.first, reserve};
  return {first.second, create};
}

void misuse_once(PawlSession& me, const std::string& name) {
  const auto must_fail = [&](const machine::Outcome& outcome, std::string_view what) {
    if (outcome) me.blame(fmt::format("{} was accepted", what));
  };
  switch (me.choices().choose("client.misuse", 8)) {
    case 0: return must_fail(me.reserve(name, 0), "a count of 0");
    case 1: return must_fail(me.reserve(name, -3), "a negative count");
    case 2: return must_fail(me.reserve(name, INT64_MIN), "a count of INT64_MIN");
    case 3: return must_fail(me.reserve(std::string(2000, 'x'), 1), "a name of 2000 bytes");
    case 4:
      return must_fail(me.reserve("nobody-made-this", 1), "a request for a sequence that does not exist");
    case 5: {
      machine::SequenceParameters parameters = parameters_of(me.plan().script, 0);
      parameters.increment = 0;
      return must_fail(me.create("stands-still", parameters), "an increment of 0");
    }
    case 6: {
      machine::SequenceParameters parameters = parameters_of(me.plan().script, 0);
      parameters.initial += 1;
      return must_fail(me.create(name, parameters), "a conflicting create of an existing sequence");
    }
    default: {
      const std::string key = me.fresh_key();
      const auto [asked, other] = two_requests(me, name);
      if (!me.ask(machine::Request{key, asked}, seconds(3))) return;
      const machine::Outcome second = me.ask(machine::Request{key, other}, seconds(3));
      must_fail(second, "an idempotency key reused for a different request");
      if (has_code(second, ErrorCode::NotFound)) me.blame("a sequence was lost");
    }
  }
}

void misuse_script(PawlSession& me) {
  create_all(me);
  while (me.goes_on()) {
    me.think();
    misuse_once(me, name_of(me, 0));
  }
}

}  // namespace

std::string sequence_name(std::uint32_t group, std::uint64_t number) {
  return fmt::format("s{}-{}", group, number);
}

std::vector<std::string> probe_names(std::uint64_t groups) {
  std::vector<std::string> names(groups);
  std::string name = "probe";
  for (std::uint64_t number = 1, found = 0; found < groups; name = fmt::format("probe{}", number++)) {
    std::string& of_group = names[model::group_of_name(name, groups).value];
    if (!of_group.empty()) continue;
    of_group = name;
    ++found;
  }
  return names;
}

machine::SequenceParameters parameters_of(Script script, std::uint64_t number) {
  machine::SequenceParameters parameters;
  switch (script) {
    case Script::Bounded:
      if (number % 2 == 0) return {.initial = 0, .increment = 1, .min = {}, .max = 40, .cycle = false};
      return {.initial = INT64_MAX - 100, .increment = 3, .min = {}, .max = {}, .cycle = false};
    case Script::Cycling:
      if (number % 2 == 0) return {.initial = 0, .increment = 1, .min = {}, .max = 7, .cycle = true};
      return {.initial = 10, .increment = -2, .min = 1, .max = 9, .cycle = true};
    default: break;
  }
  if (number % 3 == 1) return {.initial = 1'000, .increment = -1, .min = {}, .max = {}, .cycle = false};
  if (number % 3 == 2) return {.initial = -5, .increment = 7, .min = {}, .max = {}, .cycle = false};
  return parameters;
}

void create_all(PawlSession& me) {
  for (std::uint64_t i = 0; i < me.plan().sequences; ++i) {
    const std::string name = name_of(me, i);
    const machine::SequenceParameters parameters = parameters_of(me.plan().script, i);
    while (me.goes_on()) {
      if (me.create(name, parameters)) break;
      me.think();
    }
  }
}

PawlSession::Body script_of(Script script) {
  switch (script) {
    case Script::Next: return next_script;
    case Script::Raw: return raw_script;
    case Script::Reader: return reader_script;
    case Script::Lifecycle: return lifecycle_script;
    case Script::Bounded: return bounded_script;
    case Script::Cycling: return cycling_script;
    case Script::LateRetry: return late_retry_script;
    case Script::Misuse: return misuse_script;
    case Script::Lister: return lister_script;
    case Script::FreeKeys: return free_keys_script;
    case Script::OddKeys: return odd_keys_script;
    case Script::Malformed: return malformed_script;
    case Script::Flood: return flood_script;
    case Script::Transactions: return transactions_script;
    case Script::Locks: return locks_script;
    case Script::Hoarder: return hoarder_script;
    case Script::Keeper: return keeper_script;
    case Script::Renewer: return renewer_script;
    case Script::Pipeline: return pipeline_script;
    case Script::KeyWriter: return key_writer_script;
    case Script::KeyReader: return key_reader_script;
    case Script::KeyTransactions: return key_transactions_script;
    case Script::Ephemeral: return ephemeral_script;
    case Script::Optimistic: return optimistic_script;
    case Script::Contender: return contender_script;
    case Script::Hog: return hog_script;
    case Script::Bystander: return bystander_script;
    case Script::Streams: return streams_script;
    case Script::SequentialKeys: return sequential_keys_script;
    case Script::Sessions: return sessions_script;
    case Script::Watcher: return watcher_script;
    case Script::Ranges: return ranges_script;
    case Script::EphemeralLocks: return ephemeral_locks_script;
    case Script::EphemeralWatcher: return watcher_script;
    case Script::BulkKeys: return bulk_keys_script;
    case Script::Edges: return edges_script;
    case Script::Rival: return rival_script;
    case Script::Restores: return restores_script;
    case Script::Recovers: return recovers_script;
    case Script::Archives: return archives_script;
    case Script::LargeValues: return large_values_script;
    case Script::Coordination: return coordination_script;
  }
  return next_script;
}

void probe(PawlSession& me, const std::string& name) {
  // Disks may be slower than any timeout: whoever is not answered waits longer the next time.
  for (Duration patience = me.run().options.raft.election_timeout;; patience = patience * 2) {
    // Without a key: the table of keys may be full, and that is no lack of service.
    machine::Request request{std::nullopt, machine::SequenceReserve{name, 1, machine::OnMissing::Create}};
    // Keys may have filled the quota.
    if (me.run().uses_store())
      request.operation = store::operation({store::DeleteKeyRequest{.key = name + "/key"}});
    if (me.ask(std::move(request), patience)) return;
    me.sleep(milliseconds(1));
  }
}

void read_all(PawlSession& me) {
  if (me.run().uses_store()) return read_whole_store(me);
  for (std::uint32_t group = 0; group < me.run().clients.size(); ++group)
    for (std::uint64_t i = 0; i < me.run().clients[group].sequences; ++i)
      (void)me.get(sequence_name(group, i));
  for (const std::string& name : probe_names(me.run().options.groups)) (void)me.get(name);
  if (me.has_groups() || me.run().sets_priorities || !me.run().zones.empty())
    me.sleep(time_to_repose(me.run().options));
}

}  // namespace pawl::sim
