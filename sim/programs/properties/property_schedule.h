#pragma once
// Decides when each stated property is evaluated in a run, and what the answers mean. One evaluation is under
// way at a time. After the drivers have ended, `eventually` is repeated until it holds, and then the others
// get their last evaluation.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/programs/properties/evaluation.h"

namespace pawl::sim::external {

class PropertySchedule {
 public:
  struct Verdict {
    enum class Kind : std::uint8_t { Held, Broken, NotReached, Unknown };
    const StatedProperty* property = nullptr;
    Kind kind = Kind::Held;
    std::string evidence{};
  };

  /// `usual_limit` is for those that have no time limit of their own.
  PropertySchedule(std::span<const StatedProperty> properties, Duration usual_limit, SimTime now);

  /// The drivers have ended. Only the first call counts.
  void begin_last_evaluations(SimTime now);
  /// Begins an evaluation if one is due and none is under way. During a long outage they are rarer.
  const StatedProperty* begin_evaluation(SimTime now, bool is_in_outage);
  /// Null if none is under way.
  const StatedProperty* current() const { return current_ == nullptr ? nullptr : current_->property; }
  /// Each property gets one verdict. `calm_since` is as RunPhases::calm_since().
  std::optional<Verdict> end_evaluation(const Evaluation& evaluation, SimTime now, SimTime calm_since);
  /// When the evaluation under way is to be given up, or else when the next one is due.
  SimTime next_time() const;
  bool is_complete() const;

 private:
  struct Entry {
    const StatedProperty* property = nullptr;
    SimTime due;
    /// From then on, it has its time limit.
    SimTime last_from = kSimNever;
    bool has_verdict = false;
    bool has_answered = false;
    /// When the last evaluation began in which it held.
    std::optional<SimTime> held_at{};
  };

  SimTime deadline_of(const Entry& entry) const;
  std::optional<Verdict::Kind> judge(const Entry& entry, Evaluation::Result result, SimTime calm_since) const;
  void begin_last_of_others(SimTime now);

  std::vector<Entry> entries_;
  Duration usual_limit_;
  SimTime drivers_ended_ = kSimNever;
  Entry* current_ = nullptr;
  SimTime began_;
  SimTime give_up_at_;
  bool is_in_outage_ = false;
};

}  // namespace pawl::sim::external
