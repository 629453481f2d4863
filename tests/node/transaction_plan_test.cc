#include "core/node/commit/transaction_plan.h"

#include <gtest/gtest.h>

#include "core/machine/store/operations.h"
#include "tests/node/seven_groups.h"

namespace pawl::node {
namespace {

TEST(TransactionPlan, ALostGuardComesBeforeTheRefusalOfAnyOtherGroup) {
  machine::Transaction transaction;
  for (const GroupId group : {GroupId{1}, GroupId{2}})
    transaction.steps.emplace_back(store::operation({store::SetKeyRequest{.key = name_in(group)}}));
  const TransactionPlan plan({{}, transaction}, kGroups, {}, {});
  for (const ErrorCode other : {ErrorCode::Unsupported, ErrorCode::WrongType}) {
    for (const std::uint64_t guarded : {1U, 2U}) {
      TransactionPlan::Votes votes;
      votes[GroupId{guarded}].fenced = std::unexpected(Error{ErrorCode::Fenced, ""});
      votes[GroupId{3 - guarded}].fenced = std::unexpected(Error{other, ""});
      EXPECT_EQ(plan.outcome(votes, 1).error().code, ErrorCode::Fenced);
    }
  }
}

}  // namespace
}  // namespace pawl::node
