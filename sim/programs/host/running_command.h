#pragma once
// A command that runs on a host, and its output as lines.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/process.h"

namespace pawl::sim::external {

/// Members throw CannotSimulate.
class RunningCommand {
 public:
  /// What its standard output is taken as. With ForUser, none of its output is read.
  enum class OutputIs : std::uint8_t { Log, Lines, Bytes, ForUser };
  struct Output {
    /// Without the text of assertions, and of the standard streams unless that is taken as bytes.
    ProcessOutput process;
    /// Of standard output, if that is taken as lines.
    std::vector<std::string> lines{};
    std::vector<std::string> log{};
    std::vector<std::string> assertions{};
    /// The change in the number of processes that have written only part of an assertion.
    std::int64_t unfinished_assertions = 0;
    /// If the command has met a limit of the simulator and has not waited since, this names the remedy.
    std::string_view own_limit{};
  };

  RunningCommand(std::unique_ptr<Process> process, OutputIs output_is)
      : process_(std::move(process)), output_is_(output_is) {}

  /// What is done to it takes effect in a step at the next chance.
  Process& disturb();
  /// Sends SIGTERM, once. `now` is on the program's clock, as all times here.
  void terminate(std::int64_t now);
  /// When it got that; kNoDeadline if it has not.
  std::int64_t terminated_at() const { return terminated_at_; }
  bool has_seen_disk_error() const { return process_->has_seen_disk_error(); }
  bool has_read_input() const { return process_->has_read_input(); }

  std::int64_t wake_at() const { return wake_at_; }
  Output step(std::int64_t now, std::int64_t wall);

 private:
  std::unique_ptr<Process> process_;
  OutputIs output_is_;
  std::int64_t wake_at_ = 0;
  std::int64_t terminated_at_ = kNoDeadline;
  std::string_view own_limit_;
  /// Lines that have not ended.
  std::string partial_output_;
  std::string partial_error_;
  /// By process, because buffered writers interleave.
  std::map<int, std::string> partial_assertions_;
};

/// Its index in ProcessSetup::report_paths. The others are for assertions.
inline constexpr std::size_t kHistoryReport = 0;

}  // namespace pawl::sim::external
