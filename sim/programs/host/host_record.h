#pragma once
// What is kept of a host across its power cuts, as evidence for a verdict.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "sim/programs/host/container_root.h"
#include "sim/programs/host/gap_list.h"

namespace pawl::sim::external {

/// What a run has seen of a property.
struct PropertyRecord {
  /// By the user, and not by the simulator.
  bool is_named = false;
  bool has_held = false;
  /// It counts as held if the run reaches its end.
  bool holds_unless_broken = false;
  bool is_broken = false;
  /// That is the violation of the run.
  bool is_violation = false;
  /// By --oracles-off, as a single property.
  bool can_be_disabled = false;
  /// By some run of the campaign.
  bool must_be_reached = false;
  bool is_reached = false;
  /// As in HostSetup::may_fail.
  bool may_fail = false;

  /// Adds what another host has seen.
  void add(const PropertyRecord& other);
};

struct HostRecord {
  /// Of its own command.
  std::uint32_t start_count = 0;
  /// How often its server has exited unasked and was allowed to start again.
  std::uint32_t restart_count = 0;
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
  /// By name.
  std::map<std::string, PropertyRecord> properties;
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

}  // namespace pawl::sim::external
