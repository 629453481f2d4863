#pragma once
// Decides where the threads of one host are held, by setting breakpoints and judging the visits to them.
// A breakpoint fires once, so no instruction is ever stepped over, and a hot loop costs one stop.
//
// Lists of holds rely on when a breakpoint may be set: at the start of a turn, at the start of a millisecond,
// or before its function first runs. Each visit that fires it is then the first of its turn.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "sim/linux/holds/breakpoints.h"
#include "sim/linux/host_holds.h"

namespace pawl::sim::external {

class FunctionCoverage;

/// This one holds no thread. It serves runs that only measure coverage.
class HoldPlan : public HostHolds {
 public:
  struct Visit {
    CodeAddress where;
    /// Without another thread, a hold would only be a delay.
    bool has_company = false;
    /// It is atomic, or uses memory that processes share.
    bool is_shared = false;
    bool uses_stack = false;
    /// Its process has other threads.
    bool has_threads = false;
  };
  /// A hold that is to happen, unless HoldSettings::decide leaves it out.
  struct Due {
    HoldName name;
    std::int64_t length = 0;
  };

  explicit HoldPlan(HoldSettings settings) : settings_(std::move(settings)) {}

  void begin_step(std::int64_t now, bool may_hold) final;
  const std::vector<Hold>& holds() const final { return holds_; }
  bool has_changed_code() const final { return has_changed_code_; }

  const HoldSettings& settings() const { return settings_; }
  Breakpoints& breakpoints() { return breakpoints_; }
  /// Null if the run measures none.
  FunctionCoverage* coverage() const;
  /// Whether new processes are of any interest.
  bool is_watching() const { return settings_.mode != HoldSettings::Mode::None && stage_ != Stage::Over; }
  void note_changed_code() { has_changed_code_ = true; }
  /// A process that may be held has mapped the file.
  void add_file(CodeFile& file);
  void begin_turn();
  /// Returns the index of the hold in holds(), unless it is left out.
  std::optional<std::size_t> begin_hold(const Due& due);
  Hold& hold(std::size_t index) { return holds_[index]; }

  /// A program has made a system call.
  virtual void on_call() {}
  /// The function has been entered, or is on a stack.
  virtual void on_entry(CodeFile&, CodeFile::Function&) {}
  /// A thread has reached a point, whose breakpoint is now gone.
  virtual std::optional<Due> on_visit(const Visit&) { return std::nullopt; }
  /// The hold that this turn repeats, or null.
  const Hold* repeated_hold() const;

 protected:
  virtual void on_file(CodeFile&) {}
  /// The first step of a millisecond in which threads may be held. `elapsed` is 0 for the very first.
  virtual void on_tick(std::int64_t /*elapsed*/) {}
  bool may_hold() const { return stage_ == Stage::Holding; }
  std::int64_t now() const { return now_; }
  std::uint64_t tick() const;
  void arm(CodeAddress where) { breakpoints_.add(where, Breakpoints::kPoint); }
  void arm_for_next_turn(CodeAddress where) { for_next_turn_.push_back(where); }

 private:
  enum class Stage : std::uint8_t { Waiting, Holding, Over };

  HoldSettings settings_;
  Breakpoints breakpoints_;
  Stage stage_ = Stage::Waiting;
  std::int64_t now_ = 0;
  std::int64_t ticked_at_ = 0;
  std::uint64_t turn_ = 0;
  std::set<const CodeFile*> files_;
  std::vector<CodeAddress> for_next_turn_;
  std::vector<Hold> holds_;
  bool has_changed_code_ = false;
};

std::unique_ptr<HoldPlan> make_drawn_holds(HoldSettings settings);
std::unique_ptr<HoldPlan> make_listed_holds(HoldSettings settings);

}  // namespace pawl::sim::external
