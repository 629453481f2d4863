// The order of one connection's responses, with the test in the place of the groups.

#include "core/node/pipelines.h"

#include <gtest/gtest.h>

#include <string>

#include "core/machine/store/operations.h"

namespace pawl::node {
namespace {

constexpr ConnectionId kRedis = kNoPipeline + 1;
constexpr ConnectionId kStream = kRedis | kMixesReadsAndWrites;

using Numbers = std::vector<std::uint64_t>;

class PipelinesTest : public testing::Test {
 protected:
  static Ask get(const std::string& key = "a") {
    return machine::Query{store::operation({store::GetKeyRequest{.key = key}})};
  }
  static Ask set(const std::string& key = "a") {
    return machine::Request{{}, store::operation({store::SetKeyRequest{.key = key}})};
  }
  static Options small_limits() {
    Options options;
    options.waiting_count_max = 6;
    options.waiting_bytes_max = 1000;
    return options;
  }

  /// Requests are numbered from 1. Returns those that reach the groups in this step.
  Numbers step(ConnectionId connection = kRedis, const std::vector<Ask>& asks = {}) {
    std::vector<Input> inputs;
    for (const Ask& ask : asks)
      inputs.emplace_back(FromClient{ClientRef{++last}, ask, WhenNotLeader::Forward, kNever, connection});
    pipelines.admit(now, inputs, refusals);
    Numbers sent;
    for (const Input& input : inputs) sent.push_back(std::get<FromClient>(input).client.value);
    return sent;
  }

  /// Returns the requests whose responses leave the node.
  Numbers respond(std::uint64_t request, ReadStamp stamp = {},
                  machine::Outcome outcome = machine::Deleted{}) {
    std::vector<ClientReply> replies{{ClientRef{request}, std::move(outcome), kNobody, stamp}};
    pipelines.order(now, replies);
    Numbers left;
    for (const ClientReply& reply : replies) left.push_back(reply.client.value);
    return left;
  }

  Pipelines pipelines{small_limits()};
  std::vector<ClientReply> refusals;
  std::uint64_t last = 0;
  Instant now;
};

TEST_F(PipelinesTest, AReadIsRepeatedUnlessItWasEvaluatedAfterTheOneBefore) {
  struct Row {
    ReadStamp first;
    ReadStamp second;
    bool is_repeated;
  };
  for (const Row& row :
       {Row{{{}, 5}, {{}, 6}, false}, Row{{{2}, 5}, {{2}, 9}, false}, Row{{{}, 6}, {{}, 5}, true},
        Row{{{2}, 5}, {{}, 6}, true}, Row{{{}, 5}, {{2}, 6}, true}, Row{{{2}, 5}, {{3}, 6}, true},
        Row{{{}, ReadStamp::kUnordered}, {{}, 6}, true}, Row{{{}, 5}, {}, true}}) {
    const Numbers sent = step(kRedis, {get("a"), get("b")});
    ASSERT_EQ(sent.size(), 2U);
    EXPECT_EQ(respond(sent[1], row.second), Numbers{});
    EXPECT_EQ(respond(sent[0], row.first), row.is_repeated ? Numbers{sent[0]} : sent);
    if (row.is_repeated) {
      EXPECT_EQ(step(), Numbers{sent[1]});
      EXPECT_EQ(respond(sent[1], row.second), Numbers{sent[1]});
    }
    EXPECT_EQ(pipelines.count(), 0U);
  }
}

TEST_F(PipelinesTest, NewReadsJoinTheRepeatedOnes) {
  step(kRedis, {get(), get(), get()});
  EXPECT_EQ(respond(1, {{2}, 7}), Numbers{1});
  EXPECT_EQ(respond(2, {{}, 3}), Numbers{});
  EXPECT_EQ(step(kRedis, {get()}), Numbers{});
  EXPECT_EQ(respond(3, {{}, 4}), Numbers{});
  EXPECT_EQ(step(kRedis, {get()}), (Numbers{2, 3, 4, 5}));
}

TEST_F(PipelinesTest, ARefusalMakesNoOtherReadOutOfDate) {
  step(kRedis, {get(), get()});
  respond(2, {{}, 3});
  EXPECT_EQ(respond(1, {}, std::unexpected(Error{ErrorCode::TimedOut, ""})), (Numbers{1, 2}));
}

TEST_F(PipelinesTest, ALargeResponseIsReadAgainInsteadOfKept) {
  step(kRedis, {get(), get()});
  respond(2, {{}, 4},
          store::result({store::GetKeyReply{store::KeyValue{.value = Bytes(std::string(5000, 'v'))}}}));
  EXPECT_EQ(respond(1, {{}, 3}), Numbers{1});
  EXPECT_EQ(step(), Numbers{2});
}

TEST_F(PipelinesTest, ReadsAndWritesOfAStreamTakeTurnsOnEachPartitionKey) {
  EXPECT_EQ(step(kStream, {set(), get(), set(), get(), set(), get("other")}), (Numbers{1, 6}));
  EXPECT_EQ(respond(1), Numbers{1});
  EXPECT_EQ(step(), Numbers{2});
  EXPECT_EQ(respond(2, {{}, 3}), Numbers{2});
  EXPECT_EQ(step(), (Numbers{3, 5}));
  EXPECT_EQ(respond(5), Numbers{});
  EXPECT_EQ(respond(3), (Numbers{3, 5}));
  EXPECT_EQ(step(), Numbers{4});
}

TEST_F(PipelinesTest, OnlyAWaitingChangeOfLocksDelaysARenewalAndNothingALongPoll) {
  const Ask renew = machine::Request{{}, machine::LockRenew{"a/lock", 1, seconds(1)}};
  const Ask release = machine::Request{{}, machine::LockRelease{"a/lock", 1}};
  const Ask await = machine::Query{machine::LockAwait{"a/lock", 1}};
  EXPECT_EQ(step(kStream, {get(), set(), renew, release, renew, await}), (Numbers{1, 3, 6}));
  respond(1, {{}, 3});
  EXPECT_EQ(step(), (Numbers{2, 4, 5}));
}

TEST_F(PipelinesTest, WaitingIsLimitedInNumberAndInTime) {
  step(kStream, {set()});
  step(kStream, std::vector(7, get()));
  ASSERT_EQ(refusals.size(), 1U);
  EXPECT_EQ(refusals.front().outcome.error().code, ErrorCode::Overloaded);
  now = now + Options().forward_timeout * 2;
  EXPECT_EQ(respond(1), (Numbers{1, 2, 3, 4, 5, 6, 7}));
  EXPECT_FALSE(pipelines.needs_step());
  EXPECT_EQ(pipelines.count(), 0U);
}

}  // namespace
}  // namespace pawl::node
