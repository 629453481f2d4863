// Goal: what pawl itself does not use is there for other systems: no leader, hosts that come and go, folders
// that change hands, requests with many answers, groups that choose apart. Method: a toy whose nodes count
// aloud.

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "sim/cli/plain_program.h"
#include "sim/run/marks.h"

namespace pawl::sim {
namespace {

/// What all runs of a test showed.
struct Diary {
  /// Who started with the folder that which host began.
  std::set<std::pair<HostId, HostId>> starts;
  MarkSum marks;
  bool had_twins = false;
  bool are_apart = false;
  std::map<HostId, Stay> steps;
  std::set<NoReply> ends;
} diary;

constexpr int kCount = 5;
struct Counting;

struct Counter {
  HostId name;
  bool is_written = false;
  /// What each was told last.
  std::map<RequestId, int> told{};
  Effects<Counting> step(Now now, std::vector<Input<Counting>> inputs, Choices& choices);
};

struct Nameplate {
  HostId name;
  void apply(Nameplate&& written) { name = written.name; }
};

struct Counting : PlainSystem<Counting> {
  using Node = Counter;
  using Message = std::variant<Nothing>;
  using Write = Nameplate;
  using Image = Nameplate;
  using Request = Nothing;
  using Reply = int;
  class Oracles;

  static Node boot(const Boot<Counting>& boot, Choices& choices) {
    choices.of_group(GroupId{7}).choose("toy.begins", 2);
    return {boot.image.name == kNoHost ? boot.host : boot.image.name};
  }
  static Stay stay(const Plan&, HostId host) {
    return host == HostId{3} ? Stay{seconds(2), seconds(3)} : Stay{};
  }
  static std::optional<Digest> settled(const Node& node) {
    return Digest{1, diary.are_apart ? node.name.value : 1};
  }
  static Digest fingerprint(const Node& node) { return {node.name.value, node.told.size()}; }
  static std::span<const PlainScript<Counting>> scripts();
  static void probe(Session&) {}
  static void read_all(Session&) {}
  static std::string judge(const History&, const Oracles&, const Plan&, Findings&, std::vector<Figure>&) {
    return {};
  }
  static Vocabulary vocabulary() { return {}; }
  static StepTold told(const Node&) { return {}; }
  static std::string words_of(const auto&) { return {}; }
};

class Counting::Oracles : public PlainOracles<Counting> {
 public:
  using PlainOracles::PlainOracles;
  void booted(HostId host, std::uint64_t, const Counter& node, const Nameplate&) {
    diary.starts.emplace(host, node.name);
    for (const auto& [other, name] : running_) diary.had_twins = diary.had_twins || name == node.name;
    running_[host] = node.name;
  }
  void died(HostId host) { running_.erase(host); }
  void stepped(const StepSeen<Counting>& step) {
    const Duration now = findings().now() - SimTime{};
    Stay& seen = diary.steps.try_emplace(step.host, Stay{now, now}).first->second;
    seen = {std::min(seen.from, now), std::max(*seen.until, now)};
  }

 private:
  std::map<HostId, HostId> running_;
};

Effects<Counting> Counter::step(Now now, std::vector<Input<Counting>> inputs, Choices&) {
  Effects<Counting> effects;
  if (!std::exchange(is_written, true)) effects.write = {1, true, {name}};
  for (const Input<Counting>& input : inputs)
    if (const auto* asked = std::get_if<Requested<Counting>>(&input)) told[asked->request] = 0;
  for (auto& [request, number] : told) {
    ++number;
    effects.answer.push_back({request, number, number == kCount});
  }
  std::erase_if(told, [](const auto& each) { return each.second == kCount; });
  effects.wake_at = now.monotonic + milliseconds(5);
  return effects;
}

/// All but the first answer come while it does something else.
void listen(Counting::Session& me) {
  while (me.goes_on()) {
    auto heard = me.call(HostId{1}, {}, milliseconds(100));
    me.sleep(milliseconds(100));
    int count = 0;
    for (; heard; heard = me.next(milliseconds(100)))
      if (*heard != ++count) me.blame("an answer is missing or out of order");
    if ((heard.error() == NoReply::Ended) != (count == kCount))
      me.blame("the end is not where the last answer is");
    if (count > 0) diary.ends.insert(heard.error());
  }
}

std::span<const PlainScript<Counting>> Counting::scripts() {
  static constexpr std::array<PlainScript<Counting>, 1> kScripts{{{"listen", listen}}};
  return kScripts;
}

Runner runner_of(const std::string& story) {
  diary = {};
  const std::string text =
      R"(title: "counting" clients { script: "listen" } span { faults_ms: 4000 } )" + story;
  return runs_of<Counting>(PlainScenario::parse("toy", text, plain_words<Counting>()).value())();
}

/// Ten clean runs; the choices of the last.
Recording tell(const std::string& story) {
  const Runner run = runner_of(story);
  Recording recording;
  RunSettings settings;
  settings.record = &recording;
  for (settings.seed = 1; settings.seed <= 10; ++settings.seed) {
    recording.clear();
    const RunResult result = run(settings);
    EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
    EXPECT_EQ(result.unknown, "");
    diary.marks.add(result.marks, result.strikes);
  }
  return recording;
}

/// In how many of those runs.
std::uint64_t runs_with(std::string_view mark) {
  for (const MarkSum::Line& line : diary.marks.lines())
    if (line.name == mark) return line.runs;
  return 0;
}

TEST(AnySystem, AHostComesLateAndGoesForGoodWhateverRestartsTheOthers) {
  tell(
      "fault { kind: CRASH_ALL } fault { kind: CRASH_LOOP } fault { kind: RETIRE } fault { kind: FAILED_DISK "
      "}");
  EXPECT_EQ(diary.steps[HostId{3}].from, seconds(2));
  EXPECT_LT(*diary.steps[HostId{3}].until, seconds(3));
  EXPECT_GT(*diary.steps[HostId{1}].until, seconds(4));
}

TEST(AnySystem, AKilledProcessLosesNoWriteWhereACrashDoes) {
  for (const std::string kind : {"CRASH", "KILL_PROCESS"}) {
    const Runner run =
        runner_of("nodes: 2 disk { sync_us { min: 2000000 max: 2000000 } } fault { kind: " + kind +
                  " aim: NOW every_ms { min: 50 max: 200 } lasts_ms { min: 1 max: 10 } }");
    std::uint64_t lost = 0;
    RunSettings settings;
    for (settings.seed = 1; settings.seed <= 10; ++settings.seed) {
      const RunResult result = run(settings);
      EXPECT_GT(result.figure("crashes"), 3U) << kind;
      lost += result.figure("writes lost");
    }
    EXPECT_EQ(lost > 0, kind == "CRASH") << kind;
  }
}

TEST(AnySystem, TwoHostsRunCopiesOfOneFolder) {
  tell("nodes: 2 fault { kind: CLONED_FOLDER }");
  EXPECT_TRUE(diary.had_twins);
  EXPECT_EQ(runs_with("fault.folder-is-there-twice"), 10U);
}

TEST(AnySystem, SwappedFoldersAreEachThereOnce) {
  tell("nodes: 2 fault { kind: SWAPPED_FOLDERS }");
  EXPECT_EQ(diary.starts.size(), 4U);
  EXPECT_FALSE(diary.had_twins);
  EXPECT_EQ(runs_with("fault.folders-have-changed-places"), 10U);
}

TEST(AnySystem, ManyAnswersComeInOrderAndTheirClientLearnsHowTheyEnded) {
  tell(R"(network { delay_us { min: 100 max: 20000 } client_loss_permille: 50 }
          fault { kind: CRASH every_ms { min: 10 max: 100 } lasts_ms { min: 1 max: 10 } })");
  EXPECT_EQ(diary.ends, (std::set{NoReply::Lost, NoReply::TooLate, NoReply::Ended}));
}

TEST(AnySystem, WhoKeepsTheNodesFromStandingEqualIsNamed) {
  const Runner run = runner_of("");
  diary.are_apart = true;
  EXPECT_TRUE(run({}).violation.value().detail.ends_with(": n2 differs from the lower-numbered nodes"));
}

TEST(AnySystem, AReplayTellsWhatWasLostAndWhatIsDurable) {
  std::string lines;
  RunSettings settings;
  settings.trace = [&](const std::string& line) { lines += line + '\n'; };
  runner_of("network { client_loss_permille: 200 }")(settings);
  for (const char* said :
       {"n1 write 1 is durable", "-- LOST on its way to n1", "n1 LOST on its way to a client"})
    EXPECT_TRUE(lines.contains(said)) << said;
}

TEST(AnySystem, WhatAGroupChoosesIsRecordedUnderItsNumber) {
  EXPECT_EQ(tell("").at("node.2.7").front().label, "toy.begins");
}

}  // namespace
}  // namespace pawl::sim
