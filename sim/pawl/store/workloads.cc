#include "sim/pawl/store/workloads.h"

#include <fmt/format.h>
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/version.h"
#include "core/machine/validate.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/accounting.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"

namespace pawl::sim {
namespace {

constexpr Duration kCallTimeout = seconds(1);

/// The least that makes it another request.
void change_a_comparison(machine::Transaction& transaction) {
  for (machine::Condition& condition : transaction.conditions)
    if (const auto* it = std::get_if<machine::StoreCondition>(&condition)) {
      store::KeyCompare changed = *it->compare;
      changed.number /= 2;
      condition = store::condition(std::move(changed));
      return;
    }
}

/// Sends the operation, sometimes with a guard, and sometimes twice under one idempotency key.
void submit(PawlSession& me, StoreGenerator& draw, machine::Operation operation) {
  machine::Request request{std::nullopt, std::move(operation)};
  const bool may_have_guard = store::request_as<store::CompactRequest>(request.operation) == nullptr &&
                              store::request_as<store::DeleteSpaceRequest>(request.operation) == nullptr &&
                              store::request_as<store::DeleteCounterRequest>(request.operation) == nullptr;
  if (may_have_guard && draw.chance("store.guarded", 25)) request.guard = draw.guard();
  PAWL_SOMETIMES("client.writes-after-an-upgrade", me.run().upgrades && me.level() == kSupportedLevel);
  const bool is_port = draw.chance("store.is_port", 25);
  if (draw.chance("store.idempotent", 60)) {
    request.key = me.fresh_key();
    if (is_port)
      request.key->insert(0, 1, machine::kPortKeyMark);
    else if (draw.chance("store.free_form_key", 20))
      request.key->insert(0, "order-");
  }
  if (const auto valid = machine::validate(request); !valid && !me.run().draws_boundaries)
    me.blame("a well-formed request is invalid: " + valid.error().detail);
  if (request.key && draw.chance("store.races_itself", 10)) me.ask_and_go_on(request);
  (void)me.ask(request, kCallTimeout);
  if (!request.key || !draw.chance("store.repeats", 15)) return;
  const machine::Retention& retention = me.run().options.retention;
  if (const Duration kept = is_port ? machine::port_key_time(retention) : retention.time;
      kept < seconds(1) && draw.chance("store.repeats_late", 50))
    me.sleep(me.choices().millis("store.late", {0, 2 * kept.ns / 1'000'000}, Quiet::Least));
  // An idempotency key belongs to a partition key, and a sequential key such as job_ has none yet.
  if (const auto* set = store::request_as<store::SetKeyRequest>(request.operation);
      set != nullptr && !machine::sequence_name(request.operation).empty() &&
      draw.chance("store.reuses_key", 30))
    request.operation = store::operation({store::DeleteKeyRequest{set->space, set->key}});
  if (auto* transaction = std::get_if<machine::Transaction>(&request.operation);
      transaction != nullptr && me.run().draws_boundaries && draw.chance("store.reuses_key", 30))
    change_a_comparison(*transaction);
  (void)me.ask(request, kCallTimeout);
}

/// Changes a few bytes of a large value several times, alone or in one transaction, as SETRANGE does.
void patch_large_value(PawlSession& me, StoreGenerator& draw) {
  const auto key = draw.key();
  auto set = request_for<store::SetKeyRequest>(key);
  set.value = Bytes(std::string(store::kSmallValueBytesMax + 1 + draw.below("store.large_size", 300), 'p'));
  submit(me, draw, store::operation({set}));
  machine::Transaction together;
  for (std::uint64_t left = 2 + draw.below("store.patches", 6); left > 0; --left) {
    auto write = request_for<store::AppendKeyRequest>(key);
    write.value = Bytes(fmt::format("x{}y{}", me.number(), left));
    // Patches overlap at the start, and pass the end of the value.
    const std::uint64_t start = draw.chance("store.patches_the_end", 30) ? set.value.size() - 4 : 0;
    if (draw.chance("store.overwrites", 75)) write.offset = start + draw.below("store.offset", 8);
    if (draw.chance("store.patches_together", 50))
      together.steps.emplace_back(store::operation({write}));
    else
      submit(me, draw, store::operation({write}));
  }
  if (together.steps.empty()) return;
  if (draw.chance("store.patches_and_more", 30)) together.steps.push_back(draw.write());
  submit(me, draw, together);
}

/// Deletes or alters a sequence long before its time to live is over.
void end_timed_sequence(PawlSession& me, StoreGenerator& draw) {
  const std::string name = draw.root() + "/timed";
  const machine::StoreOperation expire =
      store::operation({store::ExtendKeyRequest{.key = name, .ttl_ms = 60'000, .include_sequence = true}});
  submit(me, draw,
         machine::Transaction{{}, {machine::SequenceReserve{name, 1, machine::OnMissing::Create}, expire}});
  if (draw.chance("store.alters", 30))
    submit(me, draw, machine::SequenceAlter{.name = name, .restart = 1, .rewind = true});
  else
    submit(me, draw, machine::SequenceDelete{name});
}

/// Empties a space or a prefix of sequential keys, and deletes it.
void delete_space_or_prefix(PawlSession& me, StoreGenerator& draw) {
  const auto& counters = me.store_oracle().order().state().objects.back().key_counters;
  if (!counters.empty() && draw.chance("store.deletes_prefix", 50)) {
    const auto [space, prefix] =
        std::next(counters.begin(), static_cast<std::ptrdiff_t>(draw.below("store.prefix", counters.size())))
            ->first;
    submit(me, draw, store::operation({store::DeleteRangeRequest{.space = space, .prefix = prefix}}));
    return submit(me, draw, store::operation({store::DeleteCounterRequest{space, prefix}}));
  }
  const std::string space = draw.space();
  submit(me, draw,
         store::operation({store::DeleteRangeRequest{.space = space, .start = std::string(1, '\0')}}));
  submit(me, draw, store::operation({store::DeleteSpaceRequest{space}}));
  if (draw.chance("store.leaves_space_alone", 50)) me.sleep(milliseconds(300));
}

/// Returns the revision that was read; 0 on failure.
std::uint64_t read_revision(PawlSession& me, store::Step read) {
  const machine::Outcome outcome = me.ask(machine::Query(store::operation(std::move(read))), kCallTimeout);
  if (!outcome) return 0;
  const auto revision_of = [](const auto& reply) -> std::uint64_t {
    if constexpr (requires { reply.revision; }) return reply.revision;
    return 0;
  };
  return std::visit(revision_of, std::get<machine::StoreResult>(*outcome).result->value);
}

/// Reads the keys, now or as of a timestamp, and adds the condition that they stay unchanged.
bool read_for(machine::Transaction& transaction, PawlSession& me, const model::KeySet& keys,
              std::uint64_t as_of) {
  const auto at_snapshot = [&](auto read) {
    read.as_of = as_of;
    return store::Step{read};
  };
  const std::uint64_t revision =
      read_revision(me, keys.key.empty() ? at_snapshot(request_for<store::ScanKeysRequest>(keys))
                                         : at_snapshot(request_for<store::GetKeyRequest>(keys)));
  auto unchanged = request_for<store::KeyCompare>(keys);
  unchanged.target = store::Target::UnchangedSince;
  unchanged.number = static_cast<std::int64_t>(as_of != 0 ? as_of : revision);
  transaction.conditions.emplace_back(store::condition(unchanged));
  return revision != 0;
}

/// An interactive transaction, on the snapshot of the first group that it reads.
void run_on_snapshot(PawlSession& me, StoreGenerator& draw) {
  const std::uint64_t snapshot =
      read_revision(me, {store::GetKeyRequest{.key = draw.root(), .include_sequence = true}});
  machine::Transaction transaction;
  if (snapshot == 0 || !read_for(transaction, me, draw.key(), snapshot)) return;
  if (draw.chance("store.scans", 60) && !read_for(transaction, me, draw.range(), snapshot)) return;
  me.think();
  transaction.steps.push_back(draw.write());
  submit(me, draw, transaction);
}

/// A script that reads two keys and writes them. It may run again under its idempotency key.
void run_with_receipt(PawlSession& me, StoreGenerator& draw, std::uint64_t id) {
  std::array<std::string, 2> keys;
  for (std::string& key : keys) key = "{" + draw.root() + "}k";
  const std::string idempotency_key = me.fresh_key();
  const auto steps = [&] {
    std::vector<machine::Step> all;
    for (const std::string& key : keys) {
      all.emplace_back(store::operation({store::GetKeyRequest{.key = key}}));
      all.emplace_back(store::operation({store::SetKeyRequest{.key = key, .value = draw.value()}}));
    }
    return all;
  };
  const Duration computing = me.choices().millis("store.computes", {1, 40}, Quiet::Least);
  run_script(me, {each_of(steps), computing, idempotency_key, id});
  if (draw.chance("store.repeats", 20)) run_script(me, {each_of(steps), computing, idempotency_key, id});
}

}  // namespace

void submit_store_write(PawlSession& me, StoreGenerator& draw, machine::Operation operation) {
  submit(me, draw, std::move(operation));
}

void key_writer_script(PawlSession& me) {
  StoreGenerator draw(me);
  const auto alone = Overloaded{[](const machine::SequenceGet&) -> machine::Operation { std::unreachable(); },
                                [](const auto& step) -> machine::Operation { return step; }};
  if (draw.chance("store.skips_revisions", 20))
    submit(me, draw,
           store::operation({store::CompactRequest{.space = draw.space(), .skip_to = 1000 + me.number()}}));
  while (me.goes_on()) {
    me.think();
    if (me.run().draws_boundaries && draw.chance("store.is_malformed", 15)) send_malformed_store_request(me);
    if (draw.chance("store.ends_timed_sequence", 4)) end_timed_sequence(me, draw);
    if (draw.chance("store.patches_large_value", 4)) patch_large_value(me, draw);
    if (draw.chance("store.deletes_space", 5)) delete_space_or_prefix(me, draw);
    if (draw.chance("store.deletes_within_history", 6)) {
      auto deletion = request_for<store::DeleteRangeRequest>(draw.range());
      deletion.within_history = true;
      submit(me, draw, store::operation({deletion}));
    }
    if (draw.chance("store.imports", 3)) import_space(me, draw);
    if (!draw.chance("store.compacts", 4)) {
      submit(me, draw, std::visit(alone, draw.write()));
      continue;
    }
    store::CompactRequest compact{draw.space()};
    if (draw.chance("store.sets_mode", 30))
      compact.manual = draw.chance("store.manual", 50);
    else
      compact.revision = draw.revision(compact.space);
    submit(me, draw, store::operation({compact}));
  }
}

void key_reader_script(PawlSession& me) {
  StoreGenerator draw(me);
  while (me.goes_on()) {
    me.think();
    if (draw.chance("store.reads_stale", 10)) {
      const HostId host{1 + draw.below("store.replica", me.run().hosts)};
      me.pipe(host, store::operation({store::ScanKeysRequest{.space = draw.space()}}),
              node::WhenNotLeader::ReadStale);
    }
    for (machine::Query query = draw.read();;) {
      const machine::Outcome outcome = me.ask(query, kCallTimeout);
      const auto* page = outcome ? store::reply_as<store::ScanKeysReply>(*outcome) : nullptr;
      if (page == nullptr || page->next.empty() || !draw.chance("store.next_page", 60)) break;
      store::ScanKeysRequest scan = *store::request_as<store::ScanKeysRequest>(query);
      scan.start = page->next;
      scan.revision = page->revision;
      scan.as_of = 0;
      query = store::operation({scan});
    }
  }
}

void key_transactions_script(PawlSession& me) {
  StoreGenerator draw(me);
  while (me.goes_on()) {
    me.think();
    submit(me, draw, draw.chance("store.only_reads", 20) ? draw.read_only_transaction() : draw.transaction());
  }
}

void optimistic_script(PawlSession& me) {
  StoreGenerator draw(me);
  for (std::uint64_t id = std::uint64_t{me.number()} << 32U; me.goes_on();) {
    me.think();
    if (draw.chance("store.receipt", 50))
      run_with_receipt(me, draw, ++id);
    else
      run_on_snapshot(me, draw);
  }
}

void sessions_script(PawlSession& me) {
  StoreGenerator draw(me);
  const auto draw_lease = [&](std::uint64_t long_percent) {
    const std::int64_t longest_ms = draw.chance("store.long_lease", long_percent) ? 1500 : 300;
    return kLeaseMin + me.choices().millis("store.lease", {20, longest_ms}, Quiet::Most);
  };
  const auto send = [&](machine::Operation operation) {
    return me.ask(machine::Request{std::nullopt, std::move(operation)}, kCallTimeout);
  };
  while (me.goes_on()) {
    me.think();
    const std::string name = draw.root() + "/lock";
    Duration lease = draw_lease(30);
    const Duration wait = draw.chance("store.waits", 40) ? draw_lease(0) : Duration{};
    const machine::Outcome outcome =
        me.ask(machine::Request{me.fresh_key(), machine::LockAcquire{name, "", lease, wait}}, kCallTimeout);
    if (!outcome) continue;
    const auto* waiter = std::get_if<machine::InLine>(&*outcome);
    const std::uint64_t token =
        waiter != nullptr ? waiter->token : std::get<machine::Locked>(*outcome).lock.token;
    PAWL_SOMETIMES("client.session-waits-for-its-lock", waiter != nullptr);
    if (waiter != nullptr && draw.chance("store.awaits", 50))
      (void)me.ask(machine::Query(machine::LockAwait{name, token}), kCallTimeout);
    while (me.goes_on() && draw.chance("store.renews", 50)) {
      me.think();
      if (draw.chance("store.changes_lease", 40)) lease = draw_lease(0);
      (void)send(machine::LockRenew{name, token, lease});
    }
    me.think();
    if (draw.chance("store.releases", 40)) (void)send(machine::LockRelease{name, token});
  }
}

void read_whole_store(PawlSession& me) {
  if (me.run().uses_ranges) finish_ranges(me);
  const SerialOrder& order = me.store_oracle().order();
  for (const SimTime deadline = me.now() + seconds(60); !order.unfinished_work().empty();
       me.sleep(milliseconds(100))) {
    if (me.now() > deadline) return me.blame("a minute after the last request, " + order.unfinished_work());
    finish_imports(me);
  }
  for (GroupId group; group.value < me.run().options.groups; group = group.next()) {
    std::string fault = recount(order.replay(group).machine(), order.state(), group);
    if (fault.empty()) fault = delete_everything(order.replay(group), order.state(), group);
    if (!fault.empty())
      me.store_oracle().report(oracle::kAccounting, fmt::format("group {}: {}", group.value, fault));
  }
  if (me.run().has_clients(Script::Watcher)) replay_space(me, "");
  for (const char* space : {"", "a", "b"})
    read_revision(me, {store::ScanKeysRequest{.space = space, .limit = 10'000}});
}

}  // namespace pawl::sim
