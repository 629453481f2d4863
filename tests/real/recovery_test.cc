// What `pawld recover` reports about a transaction across groups that was open when the cluster stopped.

#include "real/offline/recovery.h"

#include <gtest/gtest.h>

#include "core/machine/store/key_table.h"
#include "real/offline/recovered_directory.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

/// Group 0 has committed a transaction whose part in group 1 is still held.
std::string recover_with_part(const machine::Step& step) {
  constexpr std::uint64_t kTimestamp = 5;
  const commit::Finish decision{.group = 1, .number = 1, .timestamp = kTimestamp};
  const commit::Hold hold{.number = 1,
                          .prepare = commit::Prepare{.node = 1, .part = machine::Transaction{{}, {step}}},
                          .timestamp = kTimestamp};
  const raft::LogPosition last{Term{1}, LogIndex{1}};
  Recovered old;
  old.states = {{last, {}, {store::row_of({decision})}},
                {last, {}, {store::row_of({commit::LedgerHead{1}}), store::row_of({hold})}}};
  const TemporaryFolder folder;
  backup::ValueSpill values(folder / "values");
  EXPECT_TRUE(write_recovered(old, folder / "old", {ClusterId{1}, NodeId{1}},
                              {{NodeId{1}, *parse_address("127.0.0.1:1")}}, "", {}, values));
  Recovery recovery;
  recovery.into = folder / "new";
  recovery.from = {folder / "old"};
  ProgressReporter progress("", [](std::string_view, std::int64_t) {});
  const auto report = recover(recovery, progress);
  return report ? *report : report.error().what;
}

TEST(Recovery, AFinishedPartLosesNothing) {
  const std::string report = recover_with_part(machine::SequenceCreate{"orders", {}});
  EXPECT_TRUE(report.contains("No acknowledged write is missing")) << report;
}

TEST(Recovery, ADroppedPartIsReported) {
  const std::string report = recover_with_part(machine::SequenceReserve{.name = "absent"});
  EXPECT_FALSE(report.contains("No acknowledged write is missing")) << report;
  EXPECT_TRUE(report.contains("was dropped, in group 1")) << report;
}

}  // namespace
}  // namespace pawl::real
