// Goal: a member whose disk damaged its folder votes again without a hand, keeps what was damaged, and never
// takes a vote away that its cluster needs. Method: bits flipped in the files of real nodes while clients
// work.

#include "real/disk/row_store.h"
#include "real/healing/sparing.h"
#include "tests/real/operating.h"
#include "tests/real/some_rows.h"

namespace pawl::real {
namespace {

class Healing : public Operating {
 protected:
  void start_three(const std::string& scrub_seconds) {
    const std::string members = "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3);
    for (const int id : {1, 2, 3})
      start(id, {"--members", members, "--groups", "1", "--scrub-seconds", scrub_seconds});
    take_numbers();
  }
  void take_numbers() {
    start_clients(2);
    wait_for_more();
    stop_clients();
  }
  void damage_log(int id) { flip(folder_of(id) + "/log/000001.segment", 4096 + 40); }
  bool has_given_up(int id) const { return std::filesystem::exists(folder_of(id) + "/damaged/why"); }
  void expect_healed(int id, int times = 1) {
    const auto is_member_again = [&] {
      const std::string log = nodes_[id]->log();
      std::size_t at = 0;
      for (int i = 0; i < times; ++i)
        at = log.find("joined the cluster", log.find("setting the data aside", at));
      return at != std::string::npos;
    };
    EXPECT_TRUE(comes_true(is_member_again, std::chrono::seconds(180))) << logs();
    expect(id, "member promote " + std::to_string(id), 0, "votes");
    EXPECT_TRUE(has_given_up(id));
  }
};

TEST_F(Healing, AStartPutsADamagedLogAsideOnceAndSaysWhyNotTwice) {
  start_three("0");
  stop(2);
  damage_log(2);
  start(2, {});
  expect_healed(2);
  expect(1, "inspect " + folder_of(2) + "/damaged", 74, "byte 4096");

  stop(2);
  damage_log(2);
  start(2, {});
  EXPECT_EQ(nodes_[2]->wait(), 74) << logs();
  EXPECT_TRUE(nodes_[2]->log().contains("replace the disk, or remove " + folder_of(2) + "/damaged"))
      << logs();
  std::filesystem::remove_all(folder_of(2) + "/damaged");
  start(2, {});
  expect_healed(2, 2);
  stop(1);
  take_numbers();
  expect_each_number_once();
}

TEST_F(Healing, WhatWasGivenUpCanBePutBackWholeAndNotInPart) {
  namespace fs = std::filesystem;
  start_three("0");
  for (const int id : {2, 3}) stop(id);
  damage_log(2);
  start(2, {});
  ASSERT_TRUE(nodes_[2]->log_comes_to_hold("knows a previous data directory")) << logs();
  stop(2);

  const std::string data = folder_of(2);
  fs::copy_file(data + "/damaged/members", data + "/members", fs::copy_options::overwrite_existing);
  start(2, {});
  EXPECT_EQ(nodes_[2]->wait(), 65) << logs();
  fs::rename(data + "/damaged/members", data + "/members");
  start(2, {"--confirm", "never"});
  EXPECT_EQ(nodes_[2]->wait(), 65) << logs();
  fs::rename(data + "/members", data + "/damaged/members");

  fs::rename(data, data + ".new");
  fs::rename(data + ".new/damaged", data);
  // The same bit once more repairs it.
  damage_log(2);
  start(2, {"--confirm", "never"});
  take_numbers();
  expect_each_number_once();
}

TEST_F(Healing, WhoBeganAloneAndHasDamagedRowsDoesNotBeginAloneAgain) {
  start(1, {"--alone"});
  take_numbers();
  for (const int id : {2, 3}) {
    start(id, {"--join", peer(1)});
    expect(1, "member add " + std::to_string(id), 0, "is a member");
  }
  for (const char* id : {"2", "3"}) expect(1, std::string("member promote ") + id, 0, "votes");
  stop(1);
  for (const auto& file : std::filesystem::directory_iterator(folder_of(1) + "/rows"))
    if (file.path().filename().string().starts_with("MANIFEST")) flip(file.path(), 10);
  start(1, {"--alone"});
  expect_healed(1);
  take_numbers();
  expect_each_number_once();
}

TEST_F(Healing, WhoseRowsAreWrongUnderRightChecksumsIsOutvotedAndDoesAsItIsTold) {
  start_three("0");
  stop(2);
  {
    // As bad memory would have left them.
    auto rows = RowStore::open(folder_of(2) + "/rows", OpenMode::MustExist, no_failure).value();
    machine::StoredState state;
    const wire::AppliedMark mark = rows.read(state).value();
    const machine::Row stray = machine::Sequence{.name = "stray"};
    rows.add(
        {.changes = {{machine::key_of(stray), stray}}, .applied = mark.index, .applied_time = mark.time});
  }
  start_clients(2);
  const std::string mark = folder_of(2) + "/outvoted";
  for (const std::string time : {"at first", "without serving", "and once more"}) {
    const auto marked_at =
        std::filesystem::exists(mark) ? std::optional(std::filesystem::last_write_time(mark)) : std::nullopt;
    ASSERT_EQ(marked_at.has_value(), time != "at first");
    if (time == "and once more") std::filesystem::remove(mark);
    start(2, {});
    EXPECT_TRUE(comes_true([&] { return !nodes_[2]->is_running(); }, std::chrono::seconds(180)))
        << time << logs();
    EXPECT_EQ(nodes_[2]->wait(), 74) << time << logs();
    EXPECT_EQ(std::filesystem::last_write_time(mark) == marked_at, time == "without serving")
        << "compared anew";
  }
  EXPECT_TRUE(nodes_[2]->log().contains("move its data directory aside and start it with --join")) << logs();
  const std::string wrong = folder_of(2) + ".wrong";
  std::filesystem::rename(folder_of(2), wrong);
  // Nor does a new cluster begin with it, unless a person says so.
  expect_recovery("--into " + wrong + "-new " + wrong, 74, "delete that file on the member you trust");
  std::filesystem::remove(wrong + "/outvoted");
  expect_recovery("--into " + wrong + "-new " + wrong, 0, "may be missing");
  start(2, {"--join", peer(1) + "," + peer(3)});
  ASSERT_TRUE(nodes_[2]->log_comes_to_hold("joined the cluster")) << logs();
  expect(1, "member promote 2", 0, "votes");
  stop(1);
  wait_for_more();
  stop_clients();
  expect_each_number_once();
}

TEST_F(Healing, RunningNodesKeepTheirVotesWhileTheyAreNeededAndThenHealOneByOne) {
  start_three("1");
  // Its connections stay open.
  nodes_[3]->send_signal(SIGSTOP);
  for (const int id : {1, 2}) damage_log(id);
  for (const int id : {1, 2})
    ASSERT_TRUE(nodes_[id]->log_comes_to_hold("once the cluster can spare this node")) << logs();
  // A new leader spares nobody at first.
  const std::chrono::nanoseconds long_enough((Sparing::kLeavingMax + seconds(4)).ns);
  EXPECT_FALSE(comes_true([&] { return has_given_up(1) || has_given_up(2); },
                          std::chrono::duration_cast<std::chrono::seconds>(long_enough)))
      << logs();
  nodes_[3]->send_signal(SIGCONT);
  for (const int id : {1, 2}) expect_healed(id);
  stop(3);
  take_numbers();
  expect_each_number_once();
  nodes_[1]->send_signal(SIGTERM);
  EXPECT_EQ(nodes_[1]->wait(), 0) << logs();
}

using Members = std::vector<Sparing::Member>;
const raft::Configuration kThree{.voters = {{1}, {2}, {3}}, .outgoing = {}};
constexpr wire::Health kBadLog{.is_damaged = true};
constexpr wire::Health kBadRows{.is_damaged = true, .has_damaged_rows = true};

TEST(Sparing, NobodyGoesWhoseVoteIsNeeded) {
  const raft::Configuration two{.voters = {{1}, {2}}, .outgoing = {}, .learners = {{3}}};
  EXPECT_EQ(Sparing().choose({}, kThree, Members{{{1}}, {{2}, kBadLog}, {.id = {3}, .answers = false}}),
            kNobody);
  EXPECT_EQ(Sparing().choose({}, two, Members{{{1}, kBadLog}, {{2}, kBadLog}, {{3}}}), kNobody);
  EXPECT_EQ(Sparing().choose({}, two, Members{{{1}, kBadLog}, {{2}, kBadLog}, {{3}, kBadLog}}), NodeId{3});
}

TEST(Sparing, WhereGroupsLiveOnThreeOfFiveNobodyGoesWhileAnotherIsAway) {
  const raft::Configuration five{.voters = {{1}, {2}, {3}, {4}, {5}}, .outgoing = {}};
  Members all{{{1}}, {{2}, kBadLog}, {{3}}, {{4}}, {.id = {5}, .answers = false}};
  EXPECT_EQ(Sparing().choose({}, five, all, 3), kNobody);
  EXPECT_EQ(Sparing().choose({}, five, all, 5), NodeId{2});
  all.back().answers = true;
  EXPECT_EQ(Sparing().choose({}, five, all, 3), NodeId{2});
}

TEST(Sparing, WhoCouldNotGiveItsRowsIsNotCountedOn) {
  EXPECT_EQ(Sparing().choose({}, kThree, Members{{{1}, kBadLog}, {{2}, kBadRows}, {{3}}}), NodeId{2});
  EXPECT_EQ(Sparing().choose({}, kThree, Members{{{1}, kBadRows}, {{2}, kBadRows}, {{3}}}), kNobody);
}

TEST(Sparing, WhoMayStillBeLeavingIsNotCountedOn) {
  const Members later{{{1}}, {{2}, kBadLog}, {{3}}};
  Sparing sparing;
  EXPECT_EQ(sparing.choose({}, kThree, Members{{{1}}, {{2}}, {{3}, kBadLog}}), NodeId{3});
  EXPECT_EQ(sparing.choose(Instant{} + seconds(1), kThree, later), kNobody);
  EXPECT_EQ(sparing.choose(Instant{} + Sparing::kLeavingMax, kThree, later), NodeId{2});
}

}  // namespace
}  // namespace pawl::real
