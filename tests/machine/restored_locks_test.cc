// How long a restore or a recovery keeps a lock from new holders.

#include <gtest/gtest.h>

#include <vector>

#include "core/recovery/lost_writes.h"
#include "core/recovery/rebuild.h"
#include "tests/machine/story.h"

namespace pawl::recovery {
namespace {

using machine::Guard;
using machine::LockAcquire;
using machine::LockRenew;
using machine::with_drift;

class NoLargeValues final : public ValueStore {
 public:
  bool set_aside(const Bytes& /*value*/) override { return false; }
  std::optional<Bytes> load(const Bytes& /*cold*/) override { return std::nullopt; }
};

struct Case {
  const char* name;
  std::vector<machine::Request> requests;
  /// Of the lock a/lock, ten seconds after the requests.
  Duration reserved;
};

TEST(RestoredLocks, AreReservedForALeaseOrTheTimeLeft) {
  const Duration passed = seconds(10);
  const Duration long_left = with_drift(seconds(600)) - passed;
  const auto request = [](machine::Operation it, std::optional<Guard> guard = {}) {
    return machine::Request{{}, std::move(it), std::move(guard)};
  };
  const machine::Request long_grant = request(LockAcquire{"a/lock", "", seconds(600), {}, 2});
  const machine::Request short_renewal = request(LockRenew{"a/lock", 1, seconds(1)});
  const std::vector<Case> cases{
      {"one lease", {long_grant}, with_drift(seconds(600))},
      {"a shorter renewal", {long_grant, short_renewal}, long_left},
      {"a second holder with a shorter lease",
       {long_grant, short_renewal, request(LockAcquire{"a/lock", "", seconds(20), {}, 2})},
       long_left},
      {"a session with a shorter renewal",
       {request(LockAcquire{"a/session", "", seconds(600)}),
        request(LockAcquire{"a/lock", ""}, Guard{"a/session", 1}),
        request(LockRenew{"a/session", 1, seconds(1)})},
       long_left},
      {"room in the log for renewals in the leader's memory",
       {long_grant,
        request(LockRenew{.name = "a/lock", .token = 1, .lease = kLeaseMax, .is_generous = true})},
       with_drift(kLeaseMax) * 2 - passed},
      {"a waiter, whose place in the queue is no lease",
       {request(LockAcquire{"a/lock", "", seconds(20)}),
        request(LockAcquire{"a/lock", "", seconds(30), seconds(600)})},
       with_drift(seconds(30))}};

  for (const Case& it : cases) {
    SCOPED_TRACE(it.name);
    machine::Story story;
    for (const machine::Request& each : it.requests) ASSERT_TRUE(story.ask(each.operation, {}, each.guard));
    story.pass(passed);
    const GroupState backup{{Term{1}, story.index}, story.now, story.machine.rows()};
    NoLargeValues values;
    const auto restored = restore({backup}, kSupportedLevel, {.now = story.wall}, values);
    ASSERT_TRUE(restored) << restored.error();
    EXPECT_GE(milliseconds(static_cast<std::int64_t>(restored->lease_ms)), it.reserved);

    // A second loss must not shorten the reservation either.
    GroupState state = restored->states.front();
    for (int round = 0; round < 2; ++round, fence_locks(state, 0)) {
      int placeholders = 0;
      for (const machine::Row& row : state.rows) {
        const auto* lock = std::get_if<machine::Lock>(&row);
        if (lock == nullptr || lock->name != "a/lock") continue;
        ++placeholders;
        EXPECT_NEAR(static_cast<double>((lock->ends - story.now).ns), static_cast<double>(it.reserved.ns),
                    100);
        EXPECT_LE(lock->lease, kLeaseMax);
      }
      EXPECT_EQ(placeholders, 1);
    }
  }
}

}  // namespace
}  // namespace pawl::recovery
