#pragma once
// Decides when the commands of a test template run, by Antithesis' rules. A run has one template:
//
//   Setup      one `first` command
//   Driving    one singleton driver, or parallel and serial drivers; beside them, `anytime` commands
//   Finishing  they run to their end, unless an `eventually` command is to follow, which kills the drivers
//   Checking   one `eventually` command, or a `finally` command if no command was killed

#include <cstdint>
#include <string>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/programs/containers/test_templates.h"
#include "sim/programs/plan/phase.h"

namespace pawl::sim::external {

class TestComposer {
 public:
  /// Both must outlive this. Without templates, it has nothing to do.
  void draw(const std::vector<TestTemplate>& templates, Stream& choices);
  bool is_used() const { return choices_ != nullptr; }
  void enter(Phase phase);

  /// A command that this host is to start now; null if there is none.
  const TestCommand* take_next(std::uint32_t host, SimTime now);
  bool must_kill(const TestCommand& command) const;
  enum class End : std::uint8_t { ByItself, ByComposer, ByFault };
  void on_end(const TestCommand& command, End end);
  /// The commands that a fault has kept from their end or their start. Another run must judge them.
  const std::vector<const TestCommand*>& prevented() const { return prevented_; }

  /// In Phase::Driving, whether drivers will go on.
  bool has_load() const { return !drivers_.commands.empty() || !running_.empty() || has_no_drivers_; }
  /// A command for which the present phase waits; null if there is none.
  const TestCommand* awaited() const;
  /// Why the run proves nothing; empty if it does.
  std::string doubt(bool has_assertions) const;

 private:
  /// Commands of which one after the other is drawn.
  struct Lane {
    std::vector<const TestCommand*> commands{};
    const TestCommand* next = nullptr;
    SimTime next_at{};
  };

  const TestCommand* draw_one(const char* label, const std::vector<const TestCommand*>& commands);
  const TestCommand* take_from(Lane& lane, std::uint32_t host, SimTime now);
  bool is_draining() const { return phase_ > Phase::Driving && phase_ < Phase::Checking; }
  bool may_start(const TestCommand& command) const;

  Stream* choices_ = nullptr;
  Phase phase_ = Phase::Starting;
  /// Each is null once it has ended, or if the template has none.
  const TestCommand* first_ = nullptr;
  const TestCommand* last_ = nullptr;
  Lane drivers_;
  Lane anytime_;
  std::vector<const TestCommand*> running_;
  std::vector<const TestCommand*> prevented_;
  /// This takes the place of a `finally` command that cannot run; it is null if the template has none.
  const TestCommand* eventually_ = nullptr;
  bool has_no_drivers_ = false;
  bool has_driver_started_ = false;
  /// Some command but `first` has run to its end.
  bool has_evidence_ = false;
  /// Null unless a driver was still running when its time was over.
  const TestCommand* cut_short_ = nullptr;
};

}  // namespace pawl::sim::external
