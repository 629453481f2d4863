// Where counters continue after a restore or a recovery.

#include "core/recovery/data_age.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

namespace pawl::recovery {
namespace {

constexpr WallTime kDataTakenAt = WallTime{} + seconds(1'800'000'000);

struct DataSource {
  const char* name;
  bool is_backup;
  bool has_copies;
};

/// How far above the clock the counters of a new cluster start, in microseconds.
std::int64_t lead_over_clock(const DataSource& source, Duration ahead, Duration age) {
  const auto counter_at = [](WallTime time) { return time.ns / microseconds(1).ns; };
  const WallTime now = kDataTakenAt + age;
  const std::uint64_t bound = age_of({}, now, kDataTakenAt, source.is_backup, source.has_copies)
                                  .upper_bound(static_cast<std::uint64_t>(counter_at(kDataTakenAt + ahead)));
  return std::max<std::int64_t>(static_cast<std::int64_t>(bound) - counter_at(now), 0);
}

// The first cluster's counters grow no faster than the clock, so the lead must not shrink.
TEST(DataAge, ASecondRestoreStartsAboveWhatTheFirstCanHaveIssued) {
  for (const DataSource& source : {DataSource{"backup", true, false}, DataSource{"directory", false, false},
                                   DataSource{"copy of a directory", false, true}}) {
    for (const Duration ahead : {seconds(-5), seconds(3), seconds(20), seconds(7200)}) {
      std::int64_t earlier = 0;
      for (const Duration age : {milliseconds(100), milliseconds(400), milliseconds(1500), seconds(10),
                                 seconds(30), seconds(86'400)}) {
        SCOPED_TRACE(testing::Message() << source.name << ", " << ahead.ns << " ns ahead, age " << age.ns);
        const std::int64_t lead = lead_over_clock(source, ahead, age);
        EXPECT_GE(lead, earlier);
        if (ahead > Duration{}) {
          EXPECT_GT(lead, ahead.ns / microseconds(1).ns);
        } else {
          EXPECT_EQ(lead, 0);
        }
        earlier = lead;
      }
    }
  }
}

}  // namespace
}  // namespace pawl::recovery
