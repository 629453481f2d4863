#pragma once
// The holds of one run: whether it has any, how they become choices, and what its verdict says of them.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/choice/hold_choices.h"
#include "sim/linux/host_holds.h"
#include "sim/programs/plan/cluster.h"
#include "sim/programs/verdict/run_record.h"
#include "sim/run/run.h"

namespace pawl::sim::external {

class RunHolds {
 public:
  /// By the index of a server.
  using Script = std::vector<std::vector<Hold>>;
  struct Source {
    const Cluster& cluster;
    std::uint64_t seed = 0;
    /// The next three may be null.
    const ChoiceList* choices = nullptr;
    Coverage* coverage = nullptr;
    /// The holds of an earlier attempt at this run, which are repeated without a change to any code.
    const Script* script = nullptr;
    /// Its runs must all pass the same sites.
    bool has_given_sites = false;
  };

  /// `knobs` is the stream of the run's plan.
  void draw(const Source& source, Stream& knobs);
  /// As in ProcessHost.
  const std::vector<CodePlace>& busy_loops() const { return busy_loops_; }
  /// Null if that host has none. `choices` is its stream, which is the same for all of its lives.
  HostHolds* of_host(std::uint32_t index, Stream& choices);

  /// Of the host on which threads were held longest.
  Duration held_time() const;
  bool has_changed_code() const;
  Script script() const;
  /// After the run, adds its holds to the record. They get their texts only if they may explain the
  /// violation.
  void record(const Cluster& cluster, std::span<const Story::Call> calls,
              const std::optional<Violation>& violation, RunRecord& record) const;
  /// Adds the reason if holds had nothing to strike.
  void add_counts(std::vector<Count>& counts) const;

 private:
  /// One for each server. `decide` is still unset.
  std::vector<HoldSettings> settings_;
  std::vector<std::unique_ptr<HostHolds>> hosts_;
  std::vector<CodePlace> busy_loops_;
};

/// Returns a text such as "thread 3 for 4 ms in flush".
std::string hold_text(const Hold& hold);

}  // namespace pawl::sim::external
