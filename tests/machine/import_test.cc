// Importing a space: what it refuses, and that it survives a restart after every step.

#include <gtest/gtest.h>

#include "core/machine/store/importing.h"
#include "tests/machine/store_story.h"

namespace pawl::store {
namespace {

class Importing : public testing::Test {
 protected:
  void SetUp() override { step = story.reply(ImportRequest{"s"}).step; }

  std::string send(ImportRequest request) {
    request.space = "s";
    request.step = step;
    const machine::Outcome outcome = story.run({request});
    if (outcome) step = reply_as<ImportReply>(*outcome)->step;
    EXPECT_TRUE(story.restart());
    return outcome ? "ok" : std::string(name(outcome.error().code));
  }

  StoreStory story;
  std::uint64_t step = 0;
};

TEST_F(Importing, KeysKeepTheirNumbersAndLeasesBeginAtTheEnd) {
  EXPECT_EQ(send({.progress = "half",
                  .leases = {{"s/lease", "owner", 1000}},
                  .keys = {{"a", Bytes("1"), 900, 5, 3, "s/lease"},
                           {"b", Bytes("2"), 7, 7, 1},
                           {"c", {}, 8, 8, 1}}}),
            "ok");
  story.now = story.now + seconds(3600);
  EXPECT_EQ(story.reply(ImportRequest{"s"}).progress, "half");
  EXPECT_EQ(send({.keys = {{"b"}}}), "conflict");
  ++step;
  EXPECT_EQ(send({.leases = {{"s/lease"}}, .keys = {{"b"}, {"c", Bytes("3"), 950, 8, 2}}}), "ok");
  EXPECT_EQ(send({.finish_at = 949}), "conflict");
  EXPECT_EQ(send({.finish_at = 1000}), "ok");

  const KeyValue a = story.reply(GetKeyRequest{"s", "a"}).entry.value();
  EXPECT_EQ(std::tuple(a.revision, a.create_revision, a.version), std::tuple(900U, 5U, 3U));
  EXPECT_EQ(story.run({GetKeyRequest{"s", "a", 999}}).error().code, ErrorCode::Compacted);
  EXPECT_EQ(story.run({ReadEventsRequest{.space = "s", .revision = 1000, .continues = true}}).error().code,
            ErrorCode::Compacted);
  story.now = story.now + milliseconds(1000);
  EXPECT_EQ(story.reply(SetKeyRequest{"s", "c"}).revision, 1001U);
  EXPECT_EQ(story.reply(GetSpaceRequest{"s"}).keys, 2U);
  story.now = story.now + milliseconds(100);
  story.reply(SetKeyRequest{"other", "k"});
  EXPECT_EQ(story.reply(ScanKeysRequest{"s"}).entries.at(0).version, 3U);
  EXPECT_EQ(story.reply(GetSpaceRequest{"s"}).keys, 1U);
  EXPECT_TRUE(story.restart());
}

TEST_F(Importing, BadStepsChangeNothing) {
  ASSERT_TRUE(story.submit(machine::LockAcquire{"s/taken", "", seconds(60)}));
  const ImportedKey good{"a", {}, 2, 2, 1};
  const std::pair<ImportRequest, const char*> cases[] = {
      {{.keys = {good, good}}, "invalid-argument"},
      {{.keys = {{"", {}, 2, 2, 1}}}, "invalid-argument"},
      {{.keys = {{std::string(4097, 'k'), {}, 2, 2, 1}}}, "invalid-argument"},
      {{.keys = {{"a", {}, 2, 3, 1}}}, "invalid-argument"},
      {{.keys = {{"a", {}, UINT64_MAX, 3, 1}}}, "invalid-argument"},
      {{.keys = {{"a", Bytes("v")}}}, "invalid-argument"},
      {{.keys = {good}, .finish_at = 5}, "invalid-argument"},
      {{.leases = {{"other/lease", "", 1000}}}, "invalid-argument"},
      {{.leases = {{"s/{tag}", "", 1000}}}, "invalid-argument"},
      {{.leases = {{"s/lease", "", UINT64_MAX}}}, "invalid-argument"},
      {{.leases = {{"s/free", "", 1000}, {"s/taken", "", 1000}}, .keys = {good}}, "conflict"},
      {{.keys = {good, {"b", {}, 2, 2, 1, "s/taken"}}}, "conflict"},
      {{.leases = {{"s/removed"}}, .keys = {{"b", {}, 2, 2, 1, "s/removed"}}}, "conflict"}};
  for (const auto& [request, error] : cases) EXPECT_EQ(send(request), error);
  EXPECT_EQ(story.reply(GetSpaceRequest{"s"}).keys, 0U);
  EXPECT_EQ(story.machine.locks().count(), 1U);
}

TEST_F(Importing, NothingElseReachesTheSpaceOrItsLeases) {
  ASSERT_EQ(send({.leases = {{"s/lease", "", 1000}}, .keys = {{"a", {}, 2, 2, 1, "s/lease"}}}), "ok");
  const Step steps[] = {{GetKeyRequest{"s", "a"}},
                        {KeyExistsRequest{"s", "a"}},
                        {ScanKeysRequest{"s"}},
                        {ReadEventsRequest{"s"}},
                        {SetKeyRequest{"s", "a"}},
                        {DeleteKeyRequest{"s", "a"}},
                        {DeleteRangeRequest{"s", "a"}},
                        {IncrementKeyRequest{"s", "a", "1"}},
                        {CompactRequest{.space = "s", .manual = true}},
                        {DeleteSpaceRequest{"s"}}};
  for (const Step& it : steps)
    EXPECT_EQ(story.run(it).error().code, ErrorCode::Unsupported) << it.value.index();
  const std::uint64_t token = story.machine.locks().first_holder("s/lease")->token;
  const machine::Operation operations[] = {
      machine::LockRenew{"s/lease", token, seconds(1)}, machine::LockRelease{"s/lease", token},
      machine::Transaction{
          {condition({.space = "s", .key = "a"})}, {}, {{operation({SetKeyRequest{"other", "k"}})}}}};
  for (const machine::Operation& it : operations)
    EXPECT_EQ(story.submit(it).error().code, ErrorCode::Unsupported);
  EXPECT_EQ(story.reply(ScanKeysRequest{.space = "s", .during_import = true}).entries.size(), 1U);
}

}  // namespace
}  // namespace pawl::store
