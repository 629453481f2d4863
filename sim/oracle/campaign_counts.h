#pragma once
// What the runs of real programs count for their campaign: what a pass rests on, and why it may prove little.
// The counts travel as floors that promise nothing, so shards add them up.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/floors.h"

namespace pawl::sim {

enum class Counted : std::uint8_t {
  // By kind of call.
  AnsweredCalls,
  UnansweredCalls,
  /// By host: commands that ran to their end, and were judged by their exit status.
  EndedCommands,
  /// By kind of fault.
  Faults,
  /// By host: exits of a server that no fault has forced, after which it was started again.
  Restarts,
  /// By host: runs in which a driver was stopped before its end.
  UnfinishedDrivers,
  /// Only of runs in which some server was known to lead.
  Failovers,
  /// By the first host of a block with `leader`: runs in which one of its servers showed that sign.
  ShownLeaders,
  /// By "KIND: SENTENCE": runs in which a kind of fault had nothing to strike, and why.
  AimlessFaults,
  /// By kind of run.
  Runs,
};

Floor campaign_count(Counted what, std::string_view name, std::uint64_t count);

// These take the totals of a campaign.
struct NamedCount {
  std::string_view name;
  std::uint64_t count = 0;
};
/// Some run has counted this, even if as 0.
bool is_counted(Counted what, const std::vector<Floor>& totals);
/// Those above 0.
std::vector<NamedCount> counts_of(Counted what, const std::vector<Floor>& totals);
/// Those that runs have counted, but always as 0.
std::vector<std::string_view> names_at_zero(Counted what, const std::vector<Floor>& totals);
/// Describes a kind of call that was almost never answered. Empty if there is none.
std::string rarely_answered(const std::vector<Floor>& totals);
/// The calls, commands, faults, runs, failovers and restarts, in one line. Empty if the runs count none of
/// these.
std::string evidence_summary(const std::vector<Floor>& totals);

}  // namespace pawl::sim
