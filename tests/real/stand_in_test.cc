// Goal: the loop goes on while its thread is held up, belongs to one thread at any time, and comes back.
// Method: errands that end only when the stand-in has taken turns; a plain number that ThreadSanitizer
// watches.

#include "real/host/stand_in.h"

#include <gtest/gtest.h>

#include <future>
#include <thread>
#include <utility>

namespace pawl::real {
namespace {

TEST(StandIn, TurnsTheLoopWhileItsOwnerIsHeldUpAndGivesItBack) {
  int turns = 0;
  std::atomic<int> began = 0;
  std::atomic<int> woken = 0;
  // As the loop does, a turn waits until something happens.
  const auto turn = [&] {
    ++turns;
    for (const int number = ++began; woken < number;) std::this_thread::yield();
    return true;
  };
  StandIn stand_in(turn, [&] { woken = began.load(); });
  for (int absence = 1; absence <= 20; ++absence) {
    stand_in.leave_for([&] {
      while (began < absence) std::this_thread::yield();
    });
    EXPECT_EQ(turns, absence);
  }
}

TEST(StandIn, MayEndTheLoopThatItsOwnerWaitsFor) {
  std::promise<void> ended;
  bool is_over = false;
  const auto turn = [&] {
    if (!std::exchange(is_over, true)) ended.set_value();
    return false;
  };
  StandIn stand_in(turn, [] {});
  stand_in.leave_for([&] { ended.get_future().wait(); });
  EXPECT_TRUE(is_over);
}

}  // namespace
}  // namespace pawl::real
