// The idempotency keys that a port makes itself, and the packed answers of writes.

#include <gtest/gtest.h>

#include "core/machine/commit/footprint.h"
#include "core/machine/requests/packed_answer.h"
#include "tests/machine/store_story.h"

namespace pawl::machine {
namespace {

class PortKeys : public testing::Test {
 protected:
  std::string client_key(Duration ahead = {}) {
    return key_of_time((story.wall + ahead).ns / 1'000'000, ++count_);
  }
  std::string port_key(Duration ahead = {}) { return kPortKeyMark + client_key(ahead); }
  /// The new number in the key, or the name of the error.
  std::string increment(const Key& key) {
    const Outcome outcome =
        story.submit(store::operation({store::IncrementKeyRequest{"etcd", "n", "1"}}), key);
    return outcome ? store::reply_as<store::WriteReply>(*outcome)->number : text(outcome);
  }

  store::StoreStory story;

 private:
  int count_ = 0;
};

TEST_F(PortKeys, ALateCopyIsRefusedAndAnOlderKeyOfAClientStays) {
  const std::string unused = client_key();
  const std::string used = client_key();
  EXPECT_EQ(increment(used), "1");
  story.pass(seconds(1));
  const std::string own = port_key();
  EXPECT_EQ(increment(own), "2");
  story.pass(seconds(119));
  EXPECT_EQ(increment(own), "2");
  story.pass(seconds(2));
  for (const bool restarts : {false, true}) {
    EXPECT_TRUE(!restarts || story.restart());
    EXPECT_EQ(increment(own), "key-expired");
    EXPECT_EQ(story.machine.remembered_count(), 1U);
    EXPECT_EQ(increment(used), "1");
  }
  EXPECT_EQ(increment(unused), "3");
  EXPECT_EQ(increment(port_key()), "4");
}

TEST_F(PortKeys, AClockThatIsAheadExpiresNoKeyOfACorrectOne) {
  story.retention.key_ahead_max = seconds(3600);
  EXPECT_EQ(increment(port_key(seconds(400))), "1");
  for (int done = 2; done < 20; ++done) {
    story.pass(seconds(50));
    EXPECT_EQ(increment(port_key(seconds(-30))), std::to_string(done));
  }
  EXPECT_LE(story.machine.remembered_count(), 3U);
}

TEST_F(PortKeys, AFloodOfThemEvictsNoKeyOfAClient) {
  story.retention.timed_max = 60;
  const std::string used = client_key();
  EXPECT_EQ(increment(used), "1");
  for (int done = 2; done < 200; ++done) {
    story.pass(milliseconds(1));
    EXPECT_EQ(increment(port_key()), std::to_string(done));
  }
  EXPECT_EQ(increment(used), "1");
}

TEST_F(PortKeys, TheyAreRecognisedInAnEntryOfLevel4) {
  const std::string own = port_key();
  EXPECT_EQ(increment(own), "1");
  story.rules.level = legacy::kCleanupLevel;
  EXPECT_EQ(increment(own), "1");
  EXPECT_EQ(increment(kPortKeyMark + std::string("other")), "invalid-argument");
}

TEST(PackedAnswer, GivesBackWhatFitsAndRefusesTheRest) {
  constexpr std::uint64_t kNow = 1'800'000'000'000'000;
  const StoreResult put = store::result({store::WriteReply{true, true, 5'000'000, kNow}});
  const StoreResult marker = store::result({store::DeleteRangeReply{.revision = 4'999'999}});
  const StoreResult deletion =
      store::result({store::DeleteRangeReply{3, kNow, kNow, {}, true, 900, 1U << 28U}});
  const StoreResult appended = store::result({store::WriteReply{.existed = true, .size = 500'000}});
  for (const Outcome& it : std::vector<Outcome>{put, deletion, appended, Transacted{{put, put, put, put}},
                                                Transacted{{marker, put}, Branch::Else}, Transacted{},
                                                Reserved{-5, -1, 3, 2, 7, UINT64_MAX}}) {
    const auto packed = PackedAnswer::of(it);
    ASSERT_TRUE(packed && !packed->box());
    EXPECT_EQ(packed->unpack(), it);
  }
  for (const Outcome& it : std::vector<Outcome>{
           store::result({store::WriteReply{.previous = store::KeyValue{}}}),
           store::result({store::WriteReply{.key = "k"}}), store::result({store::WriteReply{.number = "1"}}),
           store::result({store::DeleteRangeReply{.previous = {{}}}}), Transacted{{put, Missing{}}},
           Transacted{std::vector<StepAnswer>(9, put)}, std::unexpected(Error{ErrorCode::Conflict, ""})})
    EXPECT_FALSE(PackedAnswer::of(it));
  for (const std::uint32_t box : {0U, UINT32_MAX}) EXPECT_EQ(PackedAnswer::in_box(box).box(), box);
}

}  // namespace
}  // namespace pawl::machine
