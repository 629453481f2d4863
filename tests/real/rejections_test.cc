// When rejected messages make a node unhealthy, and when that ends.

#include "real/peers/rejections.h"

#include <gtest/gtest.h>

namespace pawl::real {
namespace {

TEST(Rejections, ThreeInARowAreReportedWhileAnotherIsToBeExpected) {
  struct Row {
    Duration interval;
    /// Zero: never.
    Duration reported_for;
  };
  for (const Row row :
       {Row{seconds(1), seconds(20)}, Row{seconds(300), seconds(600)}, Row{seconds(3600), {}}}) {
    Rejections rejections;
    Instant now;
    for (int count = 0; count < 3; ++count) {
      EXPECT_TRUE(rejections.repeated(now).empty());
      now = now + row.interval;
      rejections.add(NodeId{2}, "corrupt", now);
    }
    EXPECT_EQ(rejections.repeated(now + row.reported_for).size(), row.reported_for == Duration{} ? 0U : 1U);
    EXPECT_TRUE(rejections.repeated(now + row.reported_for + seconds(1)).empty());
  }
}

}  // namespace
}  // namespace pawl::real
