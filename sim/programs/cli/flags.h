#pragma once
// The flags for real programs. They are named as in Maelstrom, and each sets part of a scenario.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/verb.h"

namespace pawl::sim::proto {
class PlainScenario;
}

namespace pawl::sim::external {

/// Empty members were not given.
struct Flags {
  /// What follows `--`.
  std::vector<std::string> command;
  std::string bin;
  std::optional<std::uint64_t> cpus;
  std::string file_system;
  std::string keep;
  std::string at_site;
  std::string recorded_images;
  std::optional<std::uint64_t> holds_percent;
  std::string hold_in;
  bool wants_coverage = false;
  std::string workload;
  std::optional<std::uint64_t> node_count;
  std::optional<double> time_limit;
  std::optional<double> rate;
  std::string concurrency;
  std::optional<double> latency;
  std::string latency_distribution;
  std::string nemesis;
  std::optional<double> nemesis_interval;
  std::string topology;
  std::string consistency_models;
  std::string availability;
  std::optional<std::uint64_t> key_count;
  std::optional<std::uint64_t> max_txn_length;
  std::optional<std::uint64_t> max_writes_per_key;
  std::optional<std::uint64_t> stall_permille;
  bool allows_silent_nodes = false;
};

std::vector<Option> options_of(Flags& flags);
/// The flags that were given and the command, as shell words; empty if there are none.
std::string shell_words_of(const Flags& flags);

/// The scenario that is used without a file, before the flags are applied.
proto::PlainScenario default_scenario(const Flags& flags);
// The flags must have passed the checks of their options.
void apply_node_flags(const Flags& flags, proto::PlainScenario& scenario);
/// Throws CannotSimulate if a flag does not fit the scenario.
void apply_server_flags(Flags flags, proto::PlainScenario& scenario);

}  // namespace pawl::sim::external
