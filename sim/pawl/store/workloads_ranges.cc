// Splits, merges and moves the ranges that the other store clients use.

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

using model::kRangedSpace;

constexpr Duration kRangeCallTimeout = seconds(1);
/// Above the keys of all other clients.
constexpr const char* kFillerPrefix = "z";
constexpr const char* kWrongList = "the list of ranges differs from the model's";

void change_ranges(PawlSession& me, StoreGenerator& draw, const std::string& key) {
  const auto group = static_cast<std::uint32_t>(draw.below("store.group", me.run().options.groups));
  store::Step command;
  switch (draw.below("ranges.command", 10)) {
    case 1: command = {store::MergeRangesRequest{kRangedSpace, key}}; break;
    case 2: command = {store::MoveRangeRequest{kRangedSpace, key, {}, true}}; break;
    case 3: command = {store::SplitRangeRequest{kRangedSpace, key}}; break;
    case 4:
    case 5: command = {store::SplitRangeRequest{kRangedSpace, key, group}}; break;
    default: command = {store::MoveRangeRequest{kRangedSpace, key, group}};
  }
  (void)me.ask(machine::Request{std::nullopt, store::operation(std::move(command))}, kRangeCallTimeout);
}

/// Empty once nothing moves, the listing agrees with the model, and no range has all `fillers`.
std::string unfinished_ranges(PawlSession& me, std::size_t fillers) {
  const model::KeyHistory& keys = me.store_oracle().order().state().keys;
  const machine::Outcome listed =
      me.ask(machine::Query(store::operation({store::ListRangesRequest{kRangedSpace}})), seconds(10));
  if (!listed) return "the ranges cannot be listed";
  const std::vector<store::RangeInfo>& ranges = store::reply_as<store::ListRangesReply>(*listed)->ranges;
  for (const store::RangeInfo& range : ranges) {
    if (range.moving_to) return "a range is still moving";
    model::KeySet selected{.space = kRangedSpace, .start = range.start, .end = range.end};
    if (keys.group_of({kRangedSpace, range.start}).value != range.group ||
        keys.live(selected).size() != range.keys)
      return kWrongList;
    selected.prefix = kFillerPrefix;
    if (keys.live(selected).size() == fillers && ranges.size() < tunable::value_of("limit.ranges"))
      return "a range that is too large has not been split";
  }
  return {};
}

bool await_ranges(PawlSession& me, std::size_t fillers) {
  for (const SimTime deadline = me.now() + seconds(60);; me.sleep(milliseconds(300))) {
    const std::string work = unfinished_ranges(me, fillers);
    if (work.empty()) return true;
    if (me.now() <= deadline) continue;
    const machine::Request split{{},
                                 store::operation({store::SplitRangeRequest{kRangedSpace, kFillerPrefix}})};
    const machine::Outcome outcome = me.ask(split, seconds(10));
    // A full quota stops splits and moves.
    if (work == kWrongList || outcome || outcome.error().code != ErrorCode::QuotaExceeded)
      me.blame("a minute after the last request, " + work);
    return false;
  }
}

}  // namespace

void ranges_script(PawlSession& me) {
  StoreGenerator draw(me);
  const model::KeyHistory& keys = me.store_oracle().order().state().keys;
  while (me.run().uses_ranges && me.goes_on()) {
    const std::string key = draw.ranged_key();
    store::KeyCompare unchanged{.space = kRangedSpace, .key = key, .target = store::Target::UnchangedSince};
    unchanged.number = static_cast<std::int64_t>(draw.revision(kRangedSpace));
    store::Step step{store::AppendKeyRequest{.space = kRangedSpace, .key = key, .value = Bytes("r")}};
    if (draw.chance("ranges.deletes", 35)) step = {store::DeleteKeyRequest{kRangedSpace, key}};
    const machine::Request write{me.fresh_key(), store::operation(step)};
    const bool is_written = me.ask(write, kRangeCallTimeout).has_value();
    const GroupId owner = keys.group_of({kRangedSpace, key});
    change_ranges(me, draw, key);
    me.think();
    PAWL_SOMETIMES("client.retries-after-a-move", is_written && keys.group_of({kRangedSpace, key}) != owner);
    (void)me.ask(write, kRangeCallTimeout);
    const machine::Transaction stale{{store::condition(unchanged)}, {store::operation(step)}};
    (void)me.ask(machine::Request{me.fresh_key(), stale}, kRangeCallTimeout);
  }
}

void finish_ranges(PawlSession& me) {
  machine::Transaction fill;
  for (const char suffix : {'1', '2'})
    fill.steps.emplace_back(store::operation(
        {store::SetKeyRequest{.space = kRangedSpace,
                              .key = std::string(kFillerPrefix) + suffix,
                              .value = Bytes(std::string(me.run().options.range_bytes, 'f'))}}));
  if (!await_ranges(me, fill.steps.size())) return;
  (void)me.ask(machine::Request{me.fresh_key(), fill}, kRangeCallTimeout);
  if (!await_ranges(me, fill.steps.size())) return;
  replay_space(me, kRangedSpace);
  (void)me.ask(machine::Query(store::operation({store::ScanKeysRequest{.space = kRangedSpace}})),
               kRangeCallTimeout);
}

}  // namespace pawl::sim
