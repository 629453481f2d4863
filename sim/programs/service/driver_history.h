#pragma once
// The history that drivers write to $PAWL_HISTORY, in pawl-check's JSON or EDN. Each line gets the time of
// its write, and its process gets the name of its host.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/programs/properties/told_calls.h"
#include "sim/trace/story.h"

namespace pawl::sim::external {

/// A line of the history.
struct CallEvent {
  /// Its index in DriverHistory::calls().
  std::size_t call = 0;
  /// Open for an invoke.
  CallEnd end = CallEnd::Open;
  std::string function{};
  std::string error{};
  // Only a workload knows these of a call that has ended.
  /// The index of the server that was asked.
  std::optional<std::uint32_t> member{};
  /// The server has refused the call's condition.
  std::optional<bool> is_condition_refused{};
};

class DriverHistory {
 public:
  /// Takes one write of a host. Throws CannotSimulate if a line is no event, or if the file is buffered.
  void append(const std::string& host, std::string_view bytes, SimTime now);
  /// The host's command has ended. An event without its newline counts; what is left of any other line is
  /// returned.
  std::string finish(const std::string& host, SimTime now);
  /// A fault has ended the host's command. Its open calls become unknown.
  void abandon(const std::string& host, SimTime now);
  /// Those since the last call.
  std::vector<CallEvent> take_events() { return std::exchange(events_, {}); }
  std::vector<ToldCall> take_ended_calls() { return std::exchange(ended_calls_, {}); }

  /// For the checker. Each line keeps its format.
  const std::string& text() const { return text_; }
  const std::vector<Story::Call>& calls() const { return calls_; }

 private:
  struct ClientProcess {
    /// For the timeline.
    std::int64_t number = 0;
    /// The checker ends a process at an unknown outcome. The driver may go on under the same name.
    std::uint64_t unknown_outcomes = 0;
    /// Of the call that is open, its index and the write that held its invoke.
    std::optional<std::size_t> call{};
    std::uint64_t invoked_in = 0;
    ToldCall told{};
  };

  void add_line(const std::string& host, std::string_view line, SimTime now);

  std::string text_;
  std::vector<Story::Call> calls_;
  std::vector<CallEvent> events_;
  std::vector<ToldCall> ended_calls_;
  std::map<std::string, ClientProcess> processes_;
  /// By host, a line that has not ended.
  std::map<std::string, std::string> partial_lines_;
  /// By host.
  std::map<std::string, std::uint64_t> write_counts_;
};

}  // namespace pawl::sim::external
