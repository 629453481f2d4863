#include "sim/programs/run/test_composer.h"

#include <fmt/format.h>

#include <algorithm>

namespace pawl::sim::external {
namespace {

using TestKind = TestCommand::Kind;

constexpr std::ptrdiff_t kParallelDriversMax = 3;
constexpr Range kDriverPauseMs{0, 400};
constexpr Range kAnytimePauseMs{200, 2'000};

std::vector<const TestCommand*> commands_of(const TestTemplate& all, std::initializer_list<TestKind> kinds) {
  std::vector<const TestCommand*> commands;
  for (const TestCommand& command : all)
    if (std::ranges::count(kinds, command.kind) > 0) commands.push_back(&command);
  return commands;
}

}  // namespace

const TestCommand* TestComposer::draw_one(const char* label,
                                          const std::vector<const TestCommand*>& commands) {
  return commands.empty() ? nullptr : commands[choices_->choose(label, commands.size(), 0)];
}

void TestComposer::draw(const std::vector<TestTemplate>& templates, Stream& choices) {
  if (templates.empty()) return;
  choices_ = &choices;
  const TestTemplate& all = templates[choices.choose_across_seeds("test.template", templates.size(), 0)];
  first_ = draw_one("test.first", commands_of(all, {TestKind::First}));
  last_ = draw_one("test.last", commands_of(all, {TestKind::Eventually, TestKind::Finally}));
  eventually_ = draw_one("test.eventually", commands_of(all, {TestKind::Eventually}));
  const TestCommand* const driver = draw_one(
      "test.kind_of_driver",
      commands_of(all, {TestKind::ParallelDriver, TestKind::SerialDriver, TestKind::SingletonDriver}));
  has_no_drivers_ = driver == nullptr;
  drivers_.commands = driver != nullptr && driver->kind == TestKind::SingletonDriver
                          ? std::vector{driver}
                          : commands_of(all, {TestKind::ParallelDriver, TestKind::SerialDriver});
  anytime_.commands = commands_of(all, {TestKind::Anytime});
}

void TestComposer::enter(Phase phase) {
  phase_ = phase;
  if (phase != Phase::Checking) return;
  const auto driver = std::ranges::find_if(running_, &TestCommand::is_driver);
  if (driver == running_.end()) return;
  cut_short_ = *driver;
  // It may assume that all drivers have ended by themselves.
  if (last_ != nullptr && last_->kind == TestKind::Finally) last_ = nullptr;
}

bool TestComposer::may_start(const TestCommand& command) const {
  const auto count_of = [&](TestKind kind) { return std::ranges::count(running_, kind, &TestCommand::kind); };
  if (command.kind == TestKind::Anytime)
    return count_of(TestKind::Anytime) == 0 && (has_no_drivers_ || (has_driver_started_ && has_load()));
  if (command.kind == TestKind::ParallelDriver)
    return count_of(TestKind::SerialDriver) == 0 && count_of(TestKind::ParallelDriver) < kParallelDriversMax;
  return std::ranges::none_of(running_, &TestCommand::is_driver);
}

const TestCommand* TestComposer::take_from(Lane& lane, std::uint32_t host, SimTime now) {
  if (lane.commands.empty()) return nullptr;
  const bool is_of_drivers = &lane == &drivers_;
  if (lane.next == nullptr) {
    lane.next = draw_one(is_of_drivers ? "test.driver" : "test.anytime", lane.commands);
    lane.next_at = now + choices_->millis(is_of_drivers ? "test.driver_pause" : "test.anytime_pause",
                                          is_of_drivers ? kDriverPauseMs : kAnytimePauseMs, Quiet::Most);
  }
  if (lane.next->host != host || now < lane.next_at || !may_start(*lane.next)) return nullptr;
  has_driver_started_ = has_driver_started_ || is_of_drivers;
  return std::exchange(lane.next, nullptr);
}

const TestCommand* TestComposer::take_next(std::uint32_t host, SimTime now) {
  const TestCommand* next = nullptr;
  if (phase_ == Phase::Driving) {
    next = take_from(drivers_, host, now);
    if (next == nullptr) next = take_from(anytime_, host, now);
  } else if (const TestCommand* const only = running_.empty() ? awaited() : nullptr;
             only != nullptr && only->host == host) {
    next = only;
  }
  if (next != nullptr) running_.push_back(next);
  return next;
}

bool TestComposer::must_kill(const TestCommand& command) const {
  if (phase_ >= Phase::Checking) return &command != last_;
  return is_draining() && command.is_driver() && last_ != nullptr && last_->kind == TestKind::Eventually;
}

void TestComposer::on_end(const TestCommand& command, End end) {
  running_.erase(std::ranges::find(running_, &command));
  if (end == End::ByFault && phase_ >= Phase::Driving && phase_ < Phase::Checking) {
    if (last_ != nullptr && last_->kind == TestKind::Finally)
      prevented_.push_back(std::exchange(last_, eventually_));
    // A singleton driver never starts twice.
    if (command.kind == TestKind::SingletonDriver) {
      prevented_.push_back(&command);
      drivers_ = {};
    }
  }
  if (end != End::ByItself) return;
  has_evidence_ = has_evidence_ || command.kind != TestKind::First;
  if (&command == first_) first_ = nullptr;
  if (&command == last_) last_ = nullptr;
  if (command.kind == TestKind::SingletonDriver) drivers_ = {};
}

const TestCommand* TestComposer::awaited() const {
  if (is_draining()) return running_.empty() ? nullptr : running_.front();
  return phase_ == Phase::Setup ? first_ : phase_ >= Phase::Checking ? last_ : nullptr;
}

std::string TestComposer::doubt(bool has_assertions) const {
  if (!is_used() || has_assertions) return {};
  if (cut_short_ != nullptr)
    return fmt::format("{} was cut short after the faults, and no assertion judges the run; raise timeout_ms",
                       cut_short_->name);
  return has_evidence_ || !prevented_.empty()
             ? ""
             : "no test command ran to its end, and no assertion judges the run";
}

}  // namespace pawl::sim::external
