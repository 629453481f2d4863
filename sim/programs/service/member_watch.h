#pragma once
// Whether each member that served before the faults serves again after them.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/base/event_queue.h"

namespace pawl::sim::external {

/// A call that has ended, and the one server that it went to.
struct MemberCall {
  enum class Outcome : std::uint8_t {
    /// It has succeeded, or the server has refused its condition.
    Served,
    /// The server has answered with another error.
    Declined,
    Unanswered
  };
  /// The index of its host.
  std::uint32_t member = 0;
  std::string function;
  Outcome outcome = Outcome::Unanswered;
  std::string error;
  SimTime began;
  SimTime ended;
};

class MemberWatch {
 public:
  /// Nothing is required of this member.
  void excuse(std::uint32_t member) { excused_.insert(member); }
  void on_call(const MemberCall& call);
  /// `first_fault` is kSimNever if there was none.
  void end_faults(SimTime first_fault, SimTime now);

  /// Some member has yet to serve again. `with_untried` includes those to which no call has failed since.
  bool is_waiting(bool with_untried) const;
  struct Absent {
    std::uint32_t member = 0;
    std::uint64_t failures = 0;
    std::string last_error;
  };
  /// A member that has failed each call, and was still tried after this time.
  std::optional<Absent> absent(SimTime tried_after) const;

 private:
  struct Member {
    /// By kind of call, when it first served one.
    std::map<std::string, SimTime> first_served;
    SimTime first_declined = kSimNever;
    /// The kinds that it served before the first fault. Empty once it has served again.
    std::set<std::string> owed;
    // Of the calls after the faults.
    std::set<std::string> failed_kinds;
    std::uint64_t failures = 0;
    SimTime last_failure;
    std::string last_error;
  };

  std::map<std::uint32_t, Member> members_;
  std::set<std::uint32_t> excused_;
  SimTime faults_end_ = kSimNever;
  /// One member serves at a time, so one that has handed over need only answer.
  bool has_one_active_ = false;
};

}  // namespace pawl::sim::external
