// The pipeline oracle reports reordering within one node's forwarded writes, and nothing else.

#include "sim/pawl/oracle/pipeline_order.h"

#include <gtest/gtest.h>

#include <array>

namespace pawl::sim {
namespace {

struct PipelineOracle : testing::Test {
  static machine::Request release(const std::string& key) { return {key, machine::LockRelease{"a", 7}}; }
  void send(const machine::Request& request, NodeId node = {1}) {
    oracle.asked(node, {ClientRef{1}, request, node::WhenNotLeader::Forward});
  }
  bool may_commit(const std::string& key) {
    oracle.committed({{1}, std::array{release(key)}, std::array{machine::Outcome{machine::Released{7}}}});
    return findings.is_clean();
  }

  Findings findings;
  PipelineOrder oracle{findings};
};

TEST_F(PipelineOracle, AnOvertakenWriteMustNotTakeEffect) {
  for (const char* key : {"1", "2", "3"}) send(release(key));
  EXPECT_TRUE(may_commit("1"));
  EXPECT_TRUE(may_commit("3"));
  EXPECT_FALSE(may_commit("2"));
}

TEST_F(PipelineOracle, OtherNodesRestartsAndClientRetriesAreUnordered) {
  send(release("elsewhere"), {2});
  send(release("before restart"));
  oracle.booted({1});
  for (const char* key : {"retried", "latest", "retried"}) send(release(key));
  for (const char* key : {"latest", "retried", "before restart", "elsewhere"})
    EXPECT_TRUE(may_commit(key)) << key;
}

TEST_F(PipelineOracle, ARenewalWithoutAnEntryMustNotOvertakeARelease) {
  send(release("1"));
  send({{}, machine::LockRenew{"a", 7, seconds(1)}});
  oracle.answered({ClientRef{1}, machine::Locked{{.name = "a", .owner = "", .token = 7}}, kNobody});
  EXPECT_FALSE(may_commit("1"));
}

}  // namespace
}  // namespace pawl::sim
