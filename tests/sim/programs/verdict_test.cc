// Goal: every kind of obligation gets the right verdict however a run ends, and a violation names its likely
// causes. Method: events are recorded by hand, with no process, and given to the pure function.

#include "sim/programs/verdict/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/oracle/builtin.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"
#include "sim/programs/verdict/causes.h"
#include "sim/programs/verdict/run_record.h"

namespace pawl::sim::external {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Kind = Obligation::Kind;
using Type = Observation::Type;
using Status = Judgement::Status;
using Source = StruckFault::Source;

/// A record with the findings of its world.
struct Recorded {
  Recorded() { record.report_to(findings); }

  void see(Type type, const Obligation& obligation) {
    record.add(
        {type, obligation, type == Type::Unobserved ? "no evidence" : "", {"assertion", "it is wrong"}});
  }
  Verdict verdict(RunEnd end, std::vector<std::string> known_failures = {}) const {
    RunEvents events = record.events();
    end.violation = findings.violation();
    events.end = std::move(end);
    events.known_failures = std::move(known_failures);
    return verdict_of(events);
  }

  Findings findings;
  RunRecord record;
};

std::uint64_t counted(const Verdict& verdict, Counted what, const std::string& name) {
  CountSum sum;
  sum.add(verdict.counts);
  return sum.total(what, name);
}

enum class Ending { Complete, SetupInterrupted, EventLimit, OtherViolation, WorldViolation, Unsupported };
enum class Result { Pass, Unknown, OwnViolation, OtherViolation, Unsupported };

struct Cell {
  Status status;
  Result result;
};
struct Row {
  const char* name;
  std::vector<Type> seen;
  /// These are in the order of Ending. No obligation has a status in a run that is unsupported.
  std::array<Cell, 5> cells;
};

std::vector<Row> table() {
  using enum Type;
  constexpr Status kOpen = Status::NotJudged;
  constexpr Status kHeld = Status::Held;
  constexpr Result kPass = Result::Pass;
  constexpr Result kUnknown = Result::Unknown;
  constexpr Result kOther = Result::OtherViolation;
  constexpr Cell kBroken{Status::Broken, Result::OwnViolation};
  constexpr std::array<Cell, 5> kAlwaysBroken{kBroken, kBroken, kBroken, kBroken, kBroken};
  constexpr std::array<Cell, 5> kMissing{
      {{kOpen, kUnknown}, {kOpen, kUnknown}, {kOpen, kUnknown}, {kOpen, kOther}, {kOpen, kOther}}};
  // clang-format off
  return {
      {"required", {Required}, {{{kOpen, kPass}, {kOpen, kPass}, {kOpen, kUnknown}, {kOpen, kOther}, {kOpen, kOther}}}},
      {"watched", {Watched}, {{{kHeld, kPass}, {kOpen, kPass}, {kOpen, kUnknown}, {kOpen, kOther}, {kHeld, kOther}}}},
      {"met", {Required, Met}, {{{kHeld, kPass}, {kHeld, kPass}, {kHeld, kUnknown}, {kHeld, kOther}, {kHeld, kOther}}}},
      {"unobserved", {Required, Unobserved}, kMissing},
      {"met, then unobserved", {Met, Unobserved}, kMissing},
      {"unobserved, then met", {Unobserved, Met, Watched}, kMissing},
      {"broken", {Required, Broken}, kAlwaysBroken},
      {"met, then broken", {Met, Broken}, kAlwaysBroken},
      {"broken, then met", {Broken, Met, Watched, Unobserved}, kAlwaysBroken},
      {"unobserved, then broken", {Unobserved, Broken}, kAlwaysBroken},
  };
  // clang-format on
}

Verdict verdict_after(Recorded& run, Ending ending) {
  switch (ending) {
    case Ending::Complete: return run.verdict({.is_complete = true});
    case Ending::SetupInterrupted: return run.verdict({.is_complete = true, .was_setup_interrupted = true});
    case Ending::EventLimit: return run.verdict({.unknown = "too many events"});
    case Ending::OtherViolation:
      run.record.fail({Kind::Rule, "other"}, {"property", "another is wrong"});
      return run.verdict({});
    case Ending::WorldViolation:
      run.findings.violated("other", "the world objects");
      return run.verdict({.is_complete = true});
    case Ending::Unsupported: break;
  }
  return run.verdict({.unsupported = "no such call", .is_complete = true});
}

Result result_of(const Verdict& verdict) {
  EXPECT_FALSE(verdict.violation && !verdict.unknown.empty());
  if (verdict.is_unsupported) return Result::Unsupported;
  if (verdict.violation)
    return verdict.violation->property == "other" ? Result::OtherViolation : Result::OwnViolation;
  return verdict.unknown.empty() ? Result::Pass : Result::Unknown;
}

TEST(Verdicts, EveryKindOfObligationInEveryEnding) {
  for (int kind = 0; kind <= static_cast<int>(Kind::Member); ++kind) {
    const Obligation obligation{static_cast<Kind>(kind), "n1"};
    const std::string property = property_name(obligation);
    for (const Row& row : table()) {
      for (std::size_t ending = 0; ending <= row.cells.size(); ++ending) {
        SCOPED_TRACE(testing::Message() << "kind " << kind << ", " << row.name << ", ending " << ending);
        Recorded run;
        for (const Type type : row.seen) run.see(type, obligation);
        const Verdict verdict = verdict_after(run, static_cast<Ending>(ending));
        if (ending == row.cells.size()) {
          EXPECT_EQ(result_of(verdict), Result::Unsupported);
          EXPECT_EQ(verdict.unknown, "no such call");
          continue;
        }
        const Cell& cell = row.cells[ending];
        const Judgement& judgement = verdict.judgements.at(obligation);
        EXPECT_EQ(result_of(verdict), cell.result);
        EXPECT_EQ(judgement.status, cell.status);
        EXPECT_EQ(judgement.reason.empty(), cell.status != Status::NotJudged);
        if (cell.result == Result::OwnViolation) EXPECT_EQ(verdict.violation->property, property);
        if (cell.result == Result::Unknown)
          EXPECT_EQ(verdict.unknown,
                    static_cast<Ending>(ending) == Ending::EventLimit ? "too many events" : "no evidence");
        // The limit on events also leaves the history as a whole unjudged.
        const bool is_hidden = property.empty() || (obligation.kind == Kind::History &&
                                                    static_cast<Ending>(ending) == Ending::EventLimit);
        EXPECT_EQ(counted(verdict, Counted::PropertyHeld, property),
                  cell.status == Status::Held && !is_hidden ? 1U : 0U);
        EXPECT_EQ(counted(verdict, Counted::PropertyFailed, property),
                  cell.status == Status::Broken && !property.empty() ? 1U : 0U);
      }
    }
  }
}

TEST(Verdicts, AViolationOfTheWorldBreaksItsObligation) {
  for (const auto& [oracle, kind] : {std::pair{"crash", Kind::Server},
                                     {"serves-again", Kind::Service},
                                     {"answers", Kind::Service},
                                     {"linearizable", Kind::History},
                                     {"valid-history", Kind::History}}) {
    Recorded run;
    run.see(Type::Watched, {kind});
    run.findings.violated(oracle, "the world objects");
    EXPECT_EQ(run.verdict({.is_complete = true}).judgements.at({kind}).status, Status::Broken) << oracle;
  }
}

TEST(Verdicts, AHistoryThatTheCheckerCannotDecideDoesNotHold) {
  Recorded run;
  run.see(Type::Met, {Kind::History});
  const Verdict verdict = run.verdict({.unknown = "the checker has no verdict", .is_complete = true});
  EXPECT_EQ(verdict.unknown, "the checker has no verdict");
  EXPECT_EQ(counted(verdict, Counted::PropertyHeld, "the history is valid"), 0U);
}

TEST(Verdicts, OneObligationDoesNotStandInForAnother) {
  Recorded run;
  run.see(Type::Met, {Kind::Driver, "c1"});
  run.see(Type::Unobserved, {Kind::Driver, "c2"});
  const Verdict verdict = run.verdict({.is_complete = true});
  EXPECT_EQ(result_of(verdict), Result::Unknown);
  EXPECT_EQ(counted(verdict, Counted::PropertyHeld, "commands succeed"), 0U);
}

TEST(Verdicts, ACampaignMustJudgeWhatIsRequired) {
  for (const Type type : {Type::Required, Type::Watched}) {
    Recorded run;
    run.see(type, {Kind::Property, "p"});
    CountSum sum;
    sum.add(run.verdict({.is_complete = true}).counts);
    EXPECT_EQ(property_tallies(sum).at(0).is_missed, type == Type::Required);
    EXPECT_TRUE(property_tallies(sum).at(0).is_named);
    EXPECT_EQ(counted(run.verdict({.is_complete = true, .was_setup_interrupted = true}),
                      Counted::PropertyRequired, "p"),
              0U);
  }
}

TEST(Verdicts, AKnownFailureDoesNotEndTheJudging) {
  for (const bool is_of_world : {false, true}) {
    Recorded run;
    run.see(Type::Required, {Kind::Property, "p"});
    is_of_world ? run.findings.violated("crash", "it throws") : run.see(Type::Broken, {Kind::Server});
    EXPECT_FALSE(run.verdict({}).violation.value().hides_others);
    const Verdict verdict = run.verdict({}, {"no server crashes"});
    // The seed runs again without that property if it can. Otherwise the campaign misses the others.
    EXPECT_EQ(verdict.violation.value().hides_others, !is_of_world);
    CountSum sum;
    sum.add(verdict.counts);
    EXPECT_THAT(never_succeeded(sum), HasSubstr("\"p\" was never reached; the known failure"));
  }
}

TEST(Verdicts, HoldsAreCountedApartAndAreNotTheLastFault) {
  Recorded run;
  run.record.add(StruckFault{Source::Timer, {}, "pause", "n1 got pause"});
  run.record.add(StruckFault{Source::Hold, {}, "hold", "a thread was held"});
  EXPECT_EQ(counted(run.verdict({}), Counted::Faults, "hold"), 0U);
  EXPECT_EQ(counted(run.verdict({}), Counted::Holds, "hold"), 1U);
  EXPECT_EQ(counted(run.verdict({}), Counted::Faults, "pause"), 1U);
  run.see(Type::Broken, {Kind::Server});
  EXPECT_EQ(run.verdict({}).violation.value().last_fault, "At 0.000 s, n1 got pause");
}

TEST(Verdicts, ADisabledOrAllowedFailureIsCountedAndStopsNothing) {
  for (const std::string off : {"assertion", "property:p", ""}) {
    Recorded run;
    run.findings.switch_off(off);
    run.record.add({.type = Type::Broken,
                    .obligation = {Kind::Property, "p"},
                    .violation = {"assertion", "wrong"},
                    .is_allowed = off.empty()});
    const Verdict verdict = run.verdict({.is_complete = true});
    EXPECT_EQ(result_of(verdict), Result::Pass) << off;
    EXPECT_EQ(counted(verdict, Counted::PropertyFailed, "p"), 1U);
    EXPECT_EQ(counted(verdict, Counted::PropertyKnown, "p") > 0, off.empty());
  }
}

TEST(Verdicts, AFailureThatOneHostMayHaveIsAViolationOnAnother) {
  Recorded run;
  run.record.add({.type = Type::Broken, .obligation = {Kind::Property, "p"}, .is_allowed = true});
  run.see(Type::Broken, {Kind::Property, "p"});
  EXPECT_EQ(run.verdict({}).violation.value().property, "p");
}

TEST(Verdicts, OnlyTheFirstFailureCounts) {
  Recorded run;
  run.see(Type::Broken, {Kind::Property, "first"});
  run.see(Type::Broken, {Kind::Property, "second"});
  const Verdict verdict = run.verdict({});
  EXPECT_EQ(verdict.violation.value().property, "first");
  EXPECT_FALSE(verdict.violation->is_known);
  EXPECT_TRUE(verdict.violation->hides_others);
  EXPECT_EQ(counted(verdict, Counted::PropertyFailed, "second"), 0U);
  EXPECT_TRUE(run.verdict({}, {"first"}).violation.value().is_known);
  EXPECT_FALSE(run.verdict({}, {"second"}).violation.value().is_known);
}

TEST(Verdicts, OnlyARecordedLimitReplacesAViolation) {
  const Violation crash{
      .oracle = "crash",
      .detail = "n1 exited",
      .advice = "use templates",
      .output = "; it last printed: Read-only file system, out of memory, too many open files"};
  Recorded real;
  real.record.fail({Kind::Server}, crash);
  EXPECT_EQ(real.verdict({}).violation.value().advice, "use templates");
  Recorded limited;
  limited.record.add(
      {.type = Type::Broken, .obligation = {Kind::Server}, .violation = crash, .own_limit = "raise it"});
  const Verdict verdict = limited.verdict({});
  EXPECT_EQ(result_of(verdict), Result::Unsupported);
  EXPECT_THAT(verdict.unknown, HasSubstr("raise it (n1 exited"));
}

TEST(Verdicts, ExitStatuses) {
  using enum ExitStatus;
  for (const auto& [end, status] :
       std::vector<std::pair<CommandEnd, ExitStatus>>{{{0}, Succeeded},
                                                      {{0, false, true}, Succeeded},
                                                      {{0, true}, Excused},
                                                      {{1}, Failed},
                                                      {{143}, Failed},
                                                      {{143, true}, Excused},
                                                      {{1, true}, Failed},
                                                      {{1, false, true}, Excused}})
    EXPECT_EQ(status_of(end), status) << end.exit_code << end.was_terminated << end.was_disturbed;
}

SimTime at_ms(std::int64_t ms) { return SimTime{} + milliseconds(ms); }

std::shared_ptr<const Exchange> request(const std::string& kind, const std::string& text) {
  return std::make_shared<const Exchange>(Exchange{{RequestKind::Role::Write, kind}, text});
}

std::vector<std::string> causes(const std::vector<StruckFault>& faults,
                                std::vector<std::string> values = {}) {
  return likely_causes(faults,
                       {.oracle = "property", .detail = "", .at = at_ms(100), .values = std::move(values)});
}

TEST(Causes, AreTheLastFaultsAtSitesBeforeTheViolation) {
  EXPECT_THAT(causes({{Source::Site, at_ms(1), "", "a"},
                      {Source::Site, at_ms(2), "", "b"},
                      {Source::Site, at_ms(100), "", "c"},
                      {Source::Interruption, at_ms(100), "", "d"},
                      {Source::Site, at_ms(101), "", "e"}}),
              ElementsAre("At 0.002 s, b", "At 0.100 s, c"));
}

TEST(Causes, AreTheFaultsAtTheRequestsThatCarryTheValue) {
  const auto at = [](std::int64_t ms, const std::string& text) {
    return StruckFault{
        .source = Source::Site, .at = at_ms(ms), .text = text, .request = request("charge", text)};
  };
  const std::vector<StruckFault> faults{at(1, "order-7"),
                                        at(2, "order-70"),
                                        at(3, "order-8"),
                                        at(200, "order-7"),
                                        {Source::Loss, at_ms(4), "", "a loss"}};
  EXPECT_THAT(causes(faults, {"order-7"}), ElementsAre("At 0.001 s, order-7"));
  EXPECT_THAT(causes(faults, {"order-9"}), ElementsAre("Before that, a loss"));
}

TEST(Causes, IncludeAKillInTheMiddleOfTheWorkOnTheValue) {
  StruckFault kill{.source = Source::Interruption,
                   .at = at_ms(1),
                   .text = "killed",
                   .request = request("ack", "done"),
                   .recent = {request("charge", "order-7")}};
  EXPECT_THAT(causes({kill}, {"order-7"}), ElementsAre("At 0.001 s, killed"));
  kill.recent.push_back(request("ack", "order-7"));
  EXPECT_THAT(causes({kill}, {"order-7"}), ElementsAre());
}

TEST(Causes, ShowTheLikeliestLossOfEachFileLast) {
  std::vector<StruckFault> losses{{Source::Loss, at_ms(1), "", "log", 2, "log"},
                                  {Source::Loss, at_ms(9), "", "temporary", 1, "tmp"}};
  for (int i = 2; i < 6; ++i)
    losses.push_back({Source::Loss, at_ms(i), "", "page " + std::to_string(i), 2, "table"});
  EXPECT_THAT(causes(losses),
              ElementsAre("Before that, besides 3 losses in the trace, temporary; log; page 5"));
}

TEST(Causes, ShowFailedSyncsBesideTheLossesOfALaterPowerCut) {
  std::vector<StruckFault> losses;
  for (int i = 1; i < 8; ++i) {
    const std::string file = (i < 4 ? "failed " : "unsynced ") + std::to_string(i);
    losses.push_back({Source::Loss, at_ms(i), "", file, i < 4 ? StruckFault::kOfFailedSync : 2, file});
  }
  EXPECT_THAT(
      causes(losses),
      ElementsAre("Before that, besides 3 losses in the trace, unsynced 6; unsynced 7; failed 2; failed 3"));
}

TEST(Causes, NameFewHoldsAndCountMany) {
  std::vector<StruckFault> holds;
  for (int i = 0; i < 4; ++i)
    holds.push_back({Source::Hold, at_ms(i), "hold", std::to_string(i), i == 0 ? 4 : 0});
  EXPECT_THAT(causes(holds),
              ElementsAre("The trace has all 4 holds", "At 0.002 s 2", "At 0.003 s 3", "At 0.000 s 0"));
  holds.resize(9, holds.back());
  EXPECT_THAT(causes(holds), ElementsAre(HasSubstr("held 9 times")));
}

}  // namespace
}  // namespace pawl::sim::external
