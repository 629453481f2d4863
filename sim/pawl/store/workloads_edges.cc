// Each statement draws at most once.

#include "sim/pawl/store/workloads_edges.h"

#include <fmt/format.h>

#include <array>
#include <tuple>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

/// A read, or a write without an idempotency key.
machine::Outcome send_step(PawlSession& me, store::Step step) {
  machine::StoreOperation operation = store::operation(std::move(step));
  if (store::writes(operation))
    return me.ask(machine::Request{std::nullopt, std::move(operation)}, seconds(1));
  return me.ask(machine::Query(std::move(operation)), seconds(1));
}

std::uint64_t draw_bulk_size(PawlSession& me, StoreGenerator& draw) {
  constexpr std::uint64_t kKeysMax = 64;
  const auto around = [&](std::uint64_t limit) { return limit + draw.below("bulk.beside_limit", 3) - 1; };
  if (me.run().options.visits_max < kKeysMax && draw.chance("bulk.fills_budget", 60))
    return around(me.run().options.visits_max + 2);
  if (tunable::is_shrunk("limit.deletions-per-range") && draw.chance("bulk.fills_deletion", 70))
    return around(tunable::value_of("limit.deletions-per-range"));
  return draw.below("bulk.keys", draw.chance("bulk.is_large", 10) ? kKeysMax : 8);
}

void scan_all_pages(PawlSession& me, store::ScanKeysRequest scan) {
  for (int pages = 0; pages < 4 && me.goes_on(); ++pages) {
    const machine::Outcome outcome = send_step(me, {scan});
    const auto* page = outcome ? store::reply_as<store::ScanKeysReply>(*outcome) : nullptr;
    if (page == nullptr || page->next.empty()) return;
    scan.start = page->next;
    scan.revision = page->revision;
  }
}

void write_in_bulk(PawlSession& me, StoreGenerator& draw, const model::KeySet& keys) {
  const std::uint64_t count = draw_bulk_size(me, draw);
  const std::uint64_t ttl_ms = draw.chance("bulk.expires", 25) ? 300 : 0;
  const HostId host{1 + draw.below("bulk.node", me.run().hosts)};
  for (std::uint64_t at = 0; at < count; ++at) {
    const store::SetKeyRequest set{.space = keys.space,
                                   .key = fmt::format("{}{:02}", keys.prefix, at),
                                   .value = Bytes(std::to_string(me.now().ns)),
                                   .ttl_ms = ttl_ms};
    me.pipe(host, machine::Request{std::nullopt, store::operation({set})});
  }
  me.sleep(milliseconds(50));
}

/// Polls at the end of a group's history, and one position to each side.
void poll_around_the_end(PawlSession& me, StoreGenerator& draw) {
  auto poll = request_for<store::ReadEventsRequest>(draw.range());
  poll.group = static_cast<std::uint32_t>(draw.below("store.group", me.run().options.groups));
  const machine::Outcome end = send_step(me, {poll});
  if (!end) return;
  poll.revision = store::reply_as<store::ReadEventsReply>(*end)->revision;
  if (draw.chance("edges.beside_end", 40)) poll.revision += draw.below("store.beside", 3) - 1;
  poll.ordinal = static_cast<std::uint32_t>(draw.below("store.ordinal", 2));
  std::ignore = send_step(me, {poll});
}

/// Only a node knows that these are invalid.
void name_a_missing_group(PawlSession& me, StoreGenerator& draw) {
  const auto groups = static_cast<std::uint32_t>(me.run().options.groups);
  // With one group, no range can move at all.
  const std::uint32_t destination = groups == 1 ? 0 : groups;
  const std::array<store::Step, 5> steps{
      {{store::ReadEventsRequest{.group = groups}},
       {store::ReadEventsRequest{.space = model::kRangedSpace, .group = groups}},
       {store::ListRangesRequest{.space = model::kRangedSpace, .group = groups}},
       {store::SplitRangeRequest{model::kRangedSpace, "c", destination}},
       {store::MoveRangeRequest{model::kRangedSpace, "c", destination}}}};
  std::ignore = send_step(me, steps.at(draw.below("edges.request", steps.size())));
}

void split_and_merge(PawlSession& me, StoreGenerator& draw) {
  const std::string key = draw.ranged_key();
  std::ignore = send_step(me, {store::SplitRangeRequest{model::kRangedSpace, key}});
  std::ignore = send_step(me, {store::MergeRangesRequest{model::kRangedSpace, key}});
}

store::Step rival_of_key(StoreGenerator& draw, const std::string& space, const std::string& key) {
  const bool is_named = !model::has_timestamp_revisions(space);
  switch (draw.below("rival.of_key", is_named ? 11 : 8)) {
    case 1: return {store::DeleteKeyRequest{space, key}};
    case 2: return {store::IncrementKeyRequest{space, key, "1"}};
    case 3: return {store::AppendKeyRequest{space, key, Bytes("r")}};
    case 4: return {store::ExtendKeyRequest{space, key, 1}};
    case 5: return {store::DeleteRangeRequest{.space = space, .start = key, .end = key + '\0'}};
    case 6: return {store::ScanKeysRequest{.space = space, .prefix = key, .count = true}};
    case 7: return {store::KeyExistsRequest{space, key}};
    case 8: return {store::DeleteSpaceRequest{space}};
    case 9: return {store::CompactRequest{.space = space, .revision = draw.revision(space)}};
    case 10: return {store::GetSpaceRequest{space}};
    default: return {store::GetKeyRequest{space, key}};
  }
}

void rival_of(PawlSession& me, StoreGenerator& draw, const machine::StoreOperation& operation) {
  const auto rival = [&]<class Request>(const Request& it) -> std::optional<store::Step> {
    if constexpr (requires { it.stream; }) {
      if (draw.chance("rival.deletes_stream", 20)) return store::Step{store::DeleteStreamRequest{it.stream}};
      return store::Step{store::DescribeStreamRequest{it.stream, std::nullopt, "c"}};
    } else if constexpr (std::is_same_v<Request, store::Receipt> || !requires { it.key; }) {
      return std::nullopt;
    } else {
      if constexpr (std::is_same_v<Request, store::SetKeyRequest>)
        if (it.sequential) return store::Step{store::DeleteCounterRequest{it.space, it.key}};
      // As in StoreGenerator::key(): an upgrade changes the meaning of a name that is a key and a sequence.
      if (it.key.empty() || (me.run().upgrades && it.space.empty() && !it.key.starts_with('{')))
        return std::nullopt;
      return rival_of_key(draw, it.space, it.key);
    }
  };
  if (auto step = std::visit(rival, operation.step->value)) std::ignore = send_step(me, *std::move(step));
}

void rival_of(PawlSession& me, StoreGenerator& draw, const auto& on_sequence) {
  const std::string& name = on_sequence.name;
  switch (draw.below("rival.of_sequence", 3)) {
    case 1: return submit_store_write(me, draw, machine::SequenceDelete{name});
    case 2: std::ignore = me.ask(machine::Query(machine::SequenceList{.prefix = name}), seconds(1)); return;
    default: std::ignore = me.get(name);
  }
}

/// A copy, because the hold may end while the client waits. Sequential keys are rare, so they come first.
std::optional<machine::Step> some_prepared_step(PawlSession& me, StoreGenerator& draw) {
  std::vector<const machine::Step*> steps;
  for (GroupId group; group.value < me.run().options.groups; group = group.next())
    for (const auto& [number, hold] : me.store_oracle().order().replay(group).machine().ledger().holds())
      if (hold->prepare->part)
        for (const machine::Step& step : hold->prepare->part->steps) steps.push_back(&step);
  if (steps.empty()) return std::nullopt;
  for (const machine::Step* step : steps)
    if (const auto* set = store::request_as<store::SetKeyRequest>(*step); set != nullptr && set->number_only)
      return *step;
  return *steps[draw.below("rival.step", steps.size())];
}

}  // namespace

void bulk_keys_script(PawlSession& me) {
  StoreGenerator draw(me);
  for (std::uint64_t round = 0; me.goes_on(); ++round) {
    me.think();
    model::KeySet keys{.prefix = fmt::format("{{{}}}bulk{}", draw.root(), round % 2)};
    if (draw.chance("bulk.named", 40))
      keys = {.space = draw.space(), .prefix = fmt::format("bulk{}", round % 2)};
    auto scan = request_for<store::ScanKeysRequest>(keys);
    const machine::Outcome before = send_step(me, {scan});
    write_in_bulk(me, draw, keys);
    scan.count = draw.chance("store.count", 25);
    scan_all_pages(me, scan);
    // At that revision none of the new keys existed.
    if (before) scan.revision = store::reply_as<store::ScanKeysReply>(*before)->revision;
    scan_all_pages(me, scan);
    submit_store_write(me, draw, store::operation({request_for<store::DeleteRangeRequest>(keys)}));
  }
}

void edges_script(PawlSession& me) {
  StoreGenerator draw(me);
  if (draw.chance("edges.sends_all_malformed", 25)) send_all_malformed_store_requests(me);
  while (me.goes_on()) {
    me.think();
    if (draw.chance("edges.names_missing_group", 15))
      name_a_missing_group(me, draw);
    else if (me.run().uses_ranges && draw.chance("edges.splits_and_merges", 15))
      split_and_merge(me, draw);
    else
      poll_around_the_end(me, draw);
  }
}

void rival_script(PawlSession& me) {
  // These clients rely on having their keys to themselves.
  for (const Script script : {Script::Bystander, Script::Contender, Script::Hog})
    if (me.run().has_clients(script)) return;
  if (!me.has_groups()) return;
  StoreGenerator draw(me);
  while (me.goes_on()) {
    me.sleep(milliseconds(2));
    const std::optional<machine::Step> step = some_prepared_step(me, draw);
    if (!step) continue;
    PAWL_SOMETIMES("client.aims-at-a-prepared-transaction");
    // The first may come before the transaction is decided, and a later one before its last part is applied.
    for (std::uint64_t left = 1 + draw.below("rival.requests", 3); left > 0; --left)
      std::visit([&](const auto& it) { rival_of(me, draw, it); }, *step);
    me.think();
  }
}

}  // namespace pawl::sim
