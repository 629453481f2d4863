#pragma once
// The operations on their way between the simulator and one client program, which gets one at a time.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/system/system.h"

namespace pawl::sim::external {

class ClientPipe {
 public:
  /// An operation, or its answer.
  struct Line {
    RequestId request;
    std::string text;
  };

  /// Replaces an operation that the program has not been given yet.
  void request(Line operation) { next_ = std::move(operation); }
  /// Nobody waits for this answer any longer.
  void give_up(RequestId request);
  bool has_operation() const { return next_.has_value(); }
  /// Whether the program is still at an operation that was given up.
  bool is_stuck() const { return current_ && is_given_up_; }

  /// The next operation, with its line feed, unless the program is busy.
  std::optional<std::string> take_input();
  /// The program has printed a line. False if it had no operation.
  bool on_output(std::string line);
  /// The program is gone. The outcome of its operation is unknown. `reason` is plain ASCII.
  void on_end(const std::string& reason);
  std::vector<Line> take_answers() { return std::exchange(answers_, {}); }

 private:
  std::optional<Line> next_;
  std::optional<RequestId> current_;
  bool is_given_up_ = false;
  std::vector<Line> answers_;
};

}  // namespace pawl::sim::external
