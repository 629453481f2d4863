// The disk quota refuses growth and nothing else.
#include "core/node/disk_quota.h"

#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

constexpr std::uint64_t kMib = 1U << 20U;

class FullVolume : public testing::Test {
 protected:
  std::string status_of(Ask content) {
    const machine::Outcome outcome = nodes.call(1, std::move(content)).outcome;
    nodes.pass(milliseconds(100));
    return outcome ? "ok" : std::string(name(outcome.error().code));
  }
  std::string set(std::uint64_t group) {
    const store::SetKeyRequest request{.key = name_in({group}), .value = Bytes(std::string(100'000, 'v'))};
    return status_of(machine::Request{{}, store::operation({request})});
  }

  Nodes nodes = settled(3);
};

TEST_F(FullVolume, TheQuotaCountsAllGroupsAndLetsEverythingButGrowthPass) {
  nodes.set_volume({.quota_bytes = 150'000});
  EXPECT_EQ(set(1), "ok");
  EXPECT_EQ(set(2), "ok");
  EXPECT_EQ(set(3), "quota-exceeded");
  EXPECT_EQ(status_of(take_number("orders")), "ok");
  EXPECT_EQ(status_of(machine::Request{{}, machine::LockAcquire{"job", "", seconds(5), {}}}), "ok");
  const store::DeleteKeyRequest deletion{.key = name_in({1})};
  EXPECT_EQ(status_of(machine::Request{{}, store::operation({deletion})}), "ok");
  EXPECT_EQ(set(3), "ok");
  EXPECT_EQ(set(4), "quota-exceeded");
  nodes.set_volume({.quota_bytes = 300'000});
  EXPECT_EQ(set(4), "ok");
}

TEST_F(FullVolume, ANodeAtItsQuotaHandsOverItsGroupsUntilItHasRoom) {
  EXPECT_EQ(set(1), "ok");
  const Leaderships before = leaderships(nodes);
  nodes.set_volume(2, {.quota_bytes = 1000});
  nodes.pass(seconds(10));
  EXPECT_FALSE(leaderships(nodes).contains(2));
  for (std::uint64_t group = 0; group < kGroups; ++group) EXPECT_EQ(set(group), "ok");
  nodes.set_volume(2, {.quota_bytes = 100 * kMib});
  nodes.pass(seconds(10));
  EXPECT_EQ(leaderships(nodes), before);
}

TEST_F(FullVolume, FullDisksServeAScanOfAllGroups) {
  EXPECT_EQ(set(1), "ok");
  for (std::uint64_t id = 1; id <= 3; ++id) nodes.give(id, DiskRoom{DiskLimits{}.room_least_bytes / 2});
  nodes.pass(seconds(3));
  EXPECT_EQ(set(2), "overloaded");
  EXPECT_EQ(status_of(machine::Query(store::operation({store::ScanKeysRequest{.prefix = "name-"}}))), "ok");
}

TEST_F(FullVolume, LittleFreeSpaceStopsGrowthBelowTheQuota) {
  nodes.set_volume({.directory_bytes = 1000 * kMib, .free_bytes = 60 * kMib, .quota_bytes = 500 * kMib});
  EXPECT_EQ(set(1), "quota-exceeded");
  EXPECT_EQ(status_of(take_number("orders")), "ok");
}

/// The first attempt took effect, so a refusal that says "nothing was changed" would mislead the client.
TEST(Quotas, ARetryWhoseRecordIsGoneIsToldThatItsKeyHasExpired) {
  enum class Obstacle : std::uint8_t { Memory, Disk, EphemeralMemory, EphemeralGuard };
  using enum Obstacle;
  for (const Obstacle obstacle : {Memory, Disk, EphemeralMemory, EphemeralGuard}) {
    SCOPED_TRACE(static_cast<int>(obstacle));
    Options options;
    options.retention.time = seconds(1);
    if (obstacle == Memory) options.quota.sequence_bytes = 150'000;
    if (obstacle == EphemeralMemory) options.ephemeral_bytes_max = 150'000;
    Nodes nodes = settled(3, options);
    if (obstacle == Disk) nodes.set_volume({.quota_bytes = 50'000});
    const auto status_of = [&](const machine::Request& request) {
      const machine::Outcome outcome = nodes.call(1, request).outcome;
      return outcome ? "ok" : std::string(name(outcome.error().code));
    };
    const bool is_ephemeral = obstacle == EphemeralMemory || obstacle == EphemeralGuard;
    machine::Request write{
        "00000000-0001-7000-8000-000000000000",
        store::operation({store::SetKeyRequest{
            .key = "a/k", .value = Bytes(std::string(100'000, 'v')), .ephemeral = is_ephemeral}})};
    if (obstacle == EphemeralGuard) {
      const machine::Outcome locked =
          nodes.call(1, machine::Request{{}, machine::LockAcquire{"a/lock", "", seconds(1)}}).outcome;
      write.guard = {"a/lock", std::get<machine::Locked>(locked.value()).lock.token};
    }
    EXPECT_EQ(status_of(write), "ok");
    nodes.pass(seconds(2));
    // Any write forgets the records that are due.
    EXPECT_EQ(
        status_of(
            {{}, store::operation({store::DeleteKeyRequest{.key = "a/other", .ephemeral = is_ephemeral}})}),
        "ok");
    EXPECT_EQ(status_of(write), "key-expired");
    write.key.reset();
    write.operation = store::operation({store::SetKeyRequest{
        .key = "a/k", .value = Bytes(std::string(200'000, 'v')), .ephemeral = is_ephemeral}});
    EXPECT_EQ(status_of(write), obstacle == EphemeralGuard ? "fenced" : "quota-exceeded");
  }
}

TEST(DiskQuota, ASmallVolumeLimitsHistoryAndIdempotencyRecords) {
  const machine::Retention defaults;
  EXPECT_EQ(fit_to_volume(defaults, 20'000 * kMib), defaults);
  const machine::Retention small = fit_to_volume(defaults, 512 * kMib);
  EXPECT_EQ(small.history_bytes, 20 * kMib);
  EXPECT_EQ(small.timed_max * kStoredRecordBytes, 40 * kMib);
  const machine::Retention raised{.timed_max = 2 * defaults.timed_max, .history_bytes = 1000 * kMib};
  EXPECT_EQ(fit_to_volume(raised, 512 * kMib), raised);

  DiskQuota quota(2);
  quota.set_volume({.free_bytes = 512 * kMib});
  EXPECT_EQ(quota.quota_bytes(), 80 * kMib);
  quota.record(GroupId{0}, {.free_form_keys = 10 * kMib / kStoredRecordBytes});
  EXPECT_FALSE(quota.allowance_of(GroupId{1}).refuses_free_form_keys);
  quota.record(GroupId{1}, {.free_form_keys = 10 * kMib / kStoredRecordBytes});
  EXPECT_TRUE(quota.allowance_of(GroupId{1}).refuses_free_form_keys);
}

TEST(DiskQuota, OnlyNewFreeFormKeysAreRefusedWhenTheyFillTheirPart) {
  Options options;
  options.raft.self = {1};
  options.raft.members.voters = {NodeId{1}};
  FixedChoices choices(0);
  Now now{Instant{seconds(1).ns}, WallTime{0x0190'0000'0000 * 1'000'000}};
  Group group(options, {}, now, choices);
  Shared shared;
  const auto run = [&](std::vector<Input> inputs) {
    std::string status;
    for (int round = 0; round < 20; ++round) {
      now.monotonic = now.monotonic + milliseconds(50);
      const Effects effects = group.step(now, std::exchange(inputs, {}), choices, shared);
      if (effects.persist) inputs.emplace_back(Persisted{effects.persist->seq});
      for (const ClientReply& it : effects.reply) status = it.outcome ? "ok" : name(it.outcome.error().code);
    }
    return status;
  };
  const auto next_under = [&](const std::string& key) {
    const machine::Request request{key, machine::SequenceReserve{"orders", 1, machine::OnMissing::Create}};
    return run({FromClient{ClientRef{1}, request}});
  };
  run({});
  EXPECT_EQ(next_under("first"), "ok");
  shared.disk_allowance.refuses_free_form_keys = true;
  EXPECT_EQ(next_under("second"), "keys-full");
  EXPECT_EQ(next_under("first"), "ok");
  EXPECT_EQ(next_under("01900000-0000-7000-8000-000000000000"), "ok");
}

}  // namespace
}  // namespace pawl::node
