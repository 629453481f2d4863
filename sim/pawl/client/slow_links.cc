// Clients that fill links with a bandwidth, and clients that must be served beside them. Where the scenario
// keeps its leaders, they report to the oracle bulk-data-yields.

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/client/scripts.h"
#include "sim/pawl/store/oracle.h"

namespace pawl::sim {
namespace {

constexpr Duration kSlowLinkPatience = seconds(15);

/// It takes half a second to cross a link, unless the store's limit is lower.
std::uint64_t largest_value_bytes(const Plan& plan) {
  constexpr std::uint64_t kWithoutBandwidth = 4000;
  const std::uint64_t rate = plan.network.bytes_per_second;
  return rate == 0 ? kWithoutBandwidth : std::min<std::uint64_t>(rate / 2, 1'000'000);
}

/// Whether nothing but the load can delay a request that began then.
bool is_undisturbed(const PawlSession& me, SimTime began) {
  return me.run().service.keeps_leaders && me.run().network.bytes_per_second != 0 &&
         began >= SimTime{} + me.run().span.warmup;
}

/// Returns the response, and reports a wait for more than two of the largest values.
machine::Outcome ask_promptly(PawlSession& me, const char* what, machine::Request request) {
  const SimTime began = me.now();
  machine::Outcome outcome = me.ask(std::move(request), kSlowLinkPatience);
  if (!is_undisturbed(me, began)) return outcome;
  const Plan& plan = me.run();
  const auto two_values_ns = 2 * largest_value_bytes(plan) * 1'000'000'000 / plan.network.bytes_per_second;
  // The rest is for the round trips, the syncs and the small requests.
  const Duration bound = nanoseconds(static_cast<std::int64_t>(two_values_ns)) +
                         plan.options.raft.heartbeat_interval + microseconds(plan.network.delay_us.max) * 8;
  const Duration waited = me.now() - began;
  PAWL_SOMETIMES("client.small-request-waits-for-a-large-value", waited > Duration{bound.ns / 4});
  if (waited > bound)
    me.store_oracle().report(oracle::kBulkYields,
                             fmt::format("{} has waited for {} ms, and the limit is {} ms", what,
                                         waited.ns / 1'000'000, bound.ns / 1'000'000));
  return outcome;
}

}  // namespace

void large_values_script(PawlSession& me) {
  const std::uint64_t largest = largest_value_bytes(me.run());
  std::uint64_t count = 0;
  const auto next_write = [&](std::uint64_t bytes) {
    std::string value = fmt::format("{}-{}", me.number(), ++count);
    value.resize(bytes, '.');
    return machine::Request{
        me.fresh_key(),
        store::operation({store::SetKeyRequest{.key = fmt::format("{{large{}}}{}", me.number(), count % 3),
                                               .value = Bytes(value)}})};
  };
  for (me.think(); me.goes_on(); me.think()) {
    const std::uint64_t bytes = largest / (1 + me.choices().choose("client.value_divisor", 12));
    for (std::uint64_t left = me.choices().choose("client.burst", 20); left > 0; --left)
      me.ask_and_go_on(next_write(bytes));
    const SimTime began = me.now();
    const machine::Outcome outcome = me.ask(next_write(largest), kSlowLinkPatience);
    if (!outcome && is_undisturbed(me, began))
      me.store_oracle().report(oracle::kBulkYields, "a large write is starved: " + outcome.error().detail);
  }
  me.await_all();
}

void coordination_script(PawlSession& me) {
  const std::string name = fmt::format("coordination{}", me.number());
  std::optional<machine::LockRenew> held;
  for (me.think(); me.goes_on(); me.think()) {
    std::ignore = ask_promptly(
        me, "a number", {me.fresh_key(), machine::SequenceReserve{name, 1, machine::OnMissing::Create}});
    const std::string lock = name + "-lock";
    const machine::Outcome outcome =
        held ? ask_promptly(me, "a renewal", {{}, *held})
             : ask_promptly(me, "a lock", {me.fresh_key(), machine::LockAcquire{lock, "", seconds(5), {}}});
    if (!outcome) held.reset();
    if (const auto* locked = outcome && !held ? std::get_if<machine::Locked>(&*outcome) : nullptr)
      held = machine::LockRenew{.name = lock, .token = locked->lock.token, .lease = seconds(5)};
  }
}

}  // namespace pawl::sim
