#pragma once
// What is kept of a host across its power cuts, as evidence for a verdict.

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "sim/programs/host/container_root.h"
#include "sim/programs/host/gap_list.h"
#include "sim/programs/host/host_setup.h"
#include "sim/programs/verdict/events.h"

namespace pawl::sim::external {

struct HostRecord {
  /// Of its own command.
  std::uint32_t start_count = 0;
  /// How often its server has exited unasked and was allowed to start again.
  std::uint32_t restart_count = 0;
  /// How it exited the first time, with its last words.
  std::string first_own_exit;
  /// Of the system calls that the supervisor saw.
  std::uint64_t call_count = 0;
  std::deque<std::string> recent_log;
  /// The last lines since its last start that look like errors.
  std::deque<std::string> recent_errors;
  /// The last line that its readiness check has printed.
  std::string check_output;
  /// The lines that keep_line() was given.
  std::string log;
  GapList gaps;
  /// Its server has been ready at some time.
  bool was_ready = false;
  /// Its programs have evaluated an Antithesis assertion.
  bool has_asserted = false;
  /// One has sent Antithesis' `setup_complete`.
  bool has_completed_setup = false;
  /// Messages of which only the start has arrived.
  std::int64_t unfinished_assertions = 0;
  /// Null unless it runs an image.
  std::shared_ptr<ContainerRoot> container_root;

  void add_recent(const std::string& line);
  void keep_line(const std::string& line);
  /// Such as `; its last errors: TEXT; it last printed: TEXT`.
  std::string last_words() const;
};

/// Returns a violation that says the host's name and `what`, with the host's last words and its gaps. `what`
/// identifies the failure.
Violation violation_of_host(const HostSetup& host, const HostRecord& record, std::string_view oracle,
                            const std::string& what);
/// One failed start, or one exit status, can have many causes. These two add lines of the host's log to what
/// identifies the failure.
void add_last_error(Violation& violation, const HostRecord& record);
void add_cause_of_exit(Violation& violation, const HostRecord& record);
/// The obligation of the host's commands to end with status 0.
Obligation command_obligation(const HostSetup& host);
/// The obligation of all logs not to contain this text of `fail_on_log`.
Obligation obligation_of_line(const std::string& text);

}  // namespace pawl::sim::external
