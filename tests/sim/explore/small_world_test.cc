// Goal: a small world made of a system as it is shows what can happen to it, and nothing else; states that
// differ in nothing that matters are one. Method: a toy whose states can be counted by hand, with a bug that
// can be switched on.

#include "sim/explore/small_world.h"

#include <gtest/gtest.h>

#include "sim/cli/knobs.h"
#include "sim/explore/search.h"

namespace pawl::sim::explore {

namespace {

/// Each host keeps the greatest number that it was told, writes it down, and says so. Its bugs: in haste it
/// says so before; or it fails a check; or what it does depends on a count that its fingerprint leaves out.
struct Notes : PlainSystem<Notes> {
  enum Bug : std::int64_t { kNone, kHaste, kCheck, kSecret };
  using Message = std::uint64_t;
  using Write = std::uint64_t;
  using Request = std::uint64_t;
  using Reply = std::uint64_t;
  struct Image {
    std::uint64_t note = 0;
    void apply(std::uint64_t&& newer) { note = newer; }
  };
  struct Node {
    HostId self;
    std::uint64_t hosts = 0;
    std::int64_t bug = 0;
    std::uint64_t count = 0;
    std::uint64_t note = 0;
    std::uint64_t said = 0;
    std::uint64_t writes = 0;

    Effects<Notes> step(Now, std::vector<sim::Input<Notes>> inputs, Choices&) {
      Effects<Notes> effects;
      for (const auto& input : inputs) {
        if (const auto* it = std::get_if<Received<Notes>>(&input)) learn(it->message, effects);
        if (const auto* it = std::get_if<Requested<Notes>>(&input)) {
          learn(it->content, effects);
          for (std::uint64_t peer = 1; peer <= hosts; ++peer)
            if (peer != self.value)
              effects.send.push_back({HostId{peer}, note + (bug == kSecret ? ++count : 0)});
        }
        if (std::holds_alternative<Written>(input)) said = note;
      }
      return effects;
    }
    void learn(std::uint64_t heard, Effects<Notes>& effects) {
      if (heard <= note) return;
      PAWL_CHECK(bug != kCheck);
      note = heard;
      if (bug == kHaste) said = note;
      effects.write = {++writes, true, note};
    }
  };
  /// What a host said that it holds, it holds.
  struct Oracles : PlainOracles<Notes> {
    using PlainOracles::PlainOracles;
    std::map<HostId, std::uint64_t> said{};
    void stepped(const StepSeen<Notes>& step) {
      std::uint64_t& known = said[step.host];
      if (step.node.said < known) findings().violated("said-stays", "it is gone");
      known = step.node.said;
    }
  };

  static Node boot(const Boot<Notes>& boot, Choices&) {
    return {.self = boot.host,
            .hosts = boot.plan.hosts,
            .bug = boot.plan.knob("bug"),
            .note = boot.image.note,
            .said = boot.image.note};
  }
  static Standing standing(const Node&) { return {}; }
  static std::optional<Digest> settled(const Node&) { return Digest{}; }
  static std::span<const PlainKnob> knobs() {
    static constexpr std::array<PlainKnob, 1> kKnobs{{{"bug", kNone}}};
    return kKnobs;
  }

  static std::vector<std::uint64_t> sample_requests() { return {7}; }
  static Digest fingerprint(const Node& node) { return fingerprint(node, {}); }
  static Digest fingerprint(const Node& node, Now) { return Hasher().add(node.note).add(node.said).finish(); }
  static Digest fingerprint(std::uint64_t note) { return Hasher().add(note).finish(); }
  static Digest fingerprint(const Image& image) { return fingerprint(image.note); }
  static Digest fingerprint(const Oracles& oracles) {
    Hasher hasher;
    for (const auto& [host, said] : oracles.said) hasher.add(host.value).add(said);
    return hasher.finish();
  }
  static std::string words_of(std::uint64_t note) { return std::to_string(note); }
};

static_assert(SmallSystem<Notes>);
static_assert(Explorable<SmallWorld<Notes>>);

class SmallWorlds : public testing::Test {
 protected:
  static void SetUpTestSuite() { take_over_checks(); }

  static PlainPlan plan_of(const SmallBounds& bounds, const std::string& knob) {
    PlainPlan plan;
    plan.hosts = bounds.hosts;
    plan.knobs = knobs_of(Notes::knobs(), {knob}).value();
    return plan;
  }
  static Result search(const SmallBounds& bounds, const std::string& knob = "bug=0") {
    SmallUniverse<Notes> universe(bounds, plan_of(bounds, knob));
    return Search(SmallWorld<Notes>(universe), {}, {}).run();
  }
};

TEST_F(SmallWorlds, have_each_state_once) {
  // Nobody was asked; or it is under way to the disk, or there.
  EXPECT_EQ(search({.hosts = 1}).figures.states, 3U);
  // Either was asked first. Then the note is in a host's memory, or on its disk; the other's has not heard of
  // it, or has it in memory, or on its disk: 2 * 2 * 3, of which the 4 in which both have it are the same
  // whoever began. Twice over, and the beginning.
  EXPECT_EQ(search({.hosts = 2}).figures.states, 1U + 2 * 2 * 3 - 4);
  // Without slow disks a note is there or not.
  EXPECT_EQ(search({.hosts = 2, .writes = 0}).figures.states, 1U + 2 * 2 - 1);
}

TEST_F(SmallWorlds, lose_at_a_crash_what_is_not_durable) {
  const Result sound = search({.hosts = 2, .crashes = 2, .duplicates = 1});
  EXPECT_EQ(sound.end, End::Complete) << sound.violation;
  const Result hasty = search({.hosts = 2, .crashes = 2, .duplicates = 1}, "bug=1");
  EXPECT_EQ(hasty.end, End::Violation);
  EXPECT_EQ(hasty.violation, "said-stays: it is gone");
  // It is asked, and dies.
  EXPECT_EQ(hasty.way.size(), 2U);
  // Where every write is durable at once haste does no harm.
  EXPECT_EQ(search({.hosts = 2, .crashes = 2, .writes = 0}, "bug=1").end, End::Complete);
}

TEST_F(SmallWorlds, report_a_failed_check) {
  const Result result = search({.hosts = 2}, "bug=2");
  EXPECT_EQ(result.violation.substr(0, 26), "check: bug != kCheck (test") << result.violation;
  EXPECT_EQ(result.way.size(), 1U);
}

TEST_F(SmallWorlds, notice_a_fingerprint_that_leaves_out_what_matters) {
  const Result result = search({.hosts = 2, .requests = 3, .writes = 0}, "bug=3");
  EXPECT_EQ(result.violation.substr(0, 12), "fingerprint:") << result.violation;
  EXPECT_EQ(result.way.size(), 3U);
}

TEST_F(SmallWorlds, tell_the_way_and_go_it_again) {
  const SmallBounds bounds{.hosts = 2, .crashes = 1};
  SmallUniverse<Notes> universe(bounds, plan_of(bounds, "bug=1"));
  const Result result = Search(SmallWorld<Notes>(universe), {}, {}).run();
  ASSERT_EQ(result.way.size(), 2U);
  SmallWorld<Notes> world(universe);
  EXPECT_EQ(world.describe(result.way[0]), "n1 receives a client request: 7");
  world.apply(result.way[0]);
  EXPECT_EQ(world.violation(), "");
  EXPECT_EQ(world.describe(result.way[1]), "n1 crashes and restarts; 1 of its 1 last writes are lost");
  world.apply(result.way[1]);
  EXPECT_EQ(world.violation(), result.violation);
}

TEST_F(SmallWorlds, are_packed_and_unpacked_without_a_loss) {
  const SmallBounds bounds{.requests = 2, .crashes = 1, .duplicates = 1};
  SmallUniverse<Notes> universe(bounds, plan_of(bounds, "bug=0"));
  SmallWorld<Notes> world(universe);
  for (int step = 0; step < 6; ++step) {
    std::vector<Action> actions;
    world.enabled(actions);
    world.apply(actions.back());
    std::vector<std::uint8_t> bytes;
    world.pack(bytes);
    SmallWorld<Notes> other(universe);
    other.unpack(bytes);
    EXPECT_EQ(other.fingerprint(), world.fingerprint());
  }
}

TEST(SmallBounds, are_changed_by_name) {
  SmallBounds bounds;
  EXPECT_TRUE(change(bounds, "crashes=2"));
  EXPECT_EQ(bounds.crashes, 2);
  EXPECT_FALSE(change(bounds, "hosts=10"));
  EXPECT_FALSE(change(bounds, "hosts=0")) << "a world without hosts is searched to its end at once";
  EXPECT_FALSE(change(bounds, "cats=1"));
}

TEST(Knobs, are_set_by_name) {
  EXPECT_EQ(knobs_of(Notes::knobs(), {"bug=-3"}).value().front().second, -3);
  for (const char* wrong : {"bug", "bug=", "bug=x", "slow=1", ""})
    EXPECT_FALSE(knobs_of(Notes::knobs(), {wrong}).has_value()) << wrong;
}

}  // namespace

}  // namespace pawl::sim::explore
