#pragma once
// The oracles that pawl has beside everybody's (sim/oracle/findings.h): their names, and the rules that they
// watch over.

#include <span>
#include <string_view>

#include "sim/system/system.h"

namespace pawl::sim {

namespace oracle {
inline constexpr std::string_view kInvariant = "invariant";
inline constexpr std::string_view kOneLeader = "one-leader-per-term";
inline constexpr std::string_view kLeaderKept = "heard-leader-is-kept";
inline constexpr std::string_view kLogMatching = "log-matching";
inline constexpr std::string_view kCommitted = "committed-entries-stay";
inline constexpr std::string_view kCommitDurable = "commit-durable-on-quorum";
inline constexpr std::string_view kDigest = "equal-state";
inline constexpr std::string_view kPromiseEarly = "promise-before-write";
inline constexpr std::string_view kPromiseKept = "promise-after-restart";
inline constexpr std::string_view kHistory = "linearizable";
inline constexpr std::string_view kRefused = "refused-did-not-happen";
inline constexpr std::string_view kOneHolder = "one-holder-per-lock";
inline constexpr std::string_view kLeaseGrace = "leases-survive-outages";
inline constexpr std::string_view kLeaseBound = "leases-end-under-load";
inline constexpr std::string_view kGuidance = "shows-the-way";
inline constexpr std::string_view kBounds = "within-bounds";
inline constexpr std::string_view kService = "in-good-time";
inline constexpr std::string_view kAlarm = "no-false-alarm";
inline constexpr std::string_view kReports = "reports-are-true";
inline constexpr std::string_view kTimers = "timers-are-set";
inline constexpr std::string_view kDifferences = "differences-are-noticed";
inline constexpr std::string_view kWatches = "watches-are-served";
inline constexpr std::string_view kRouting = "answered-by-its-group";
inline constexpr std::string_view kRest = "groups-rest-and-wake";
inline constexpr std::string_view kSteward = "groups-follow-the-first";
inline constexpr std::string_view kProbation = "failing-nodes-wait-to-lead";
inline constexpr std::string_view kPrecedence = "highest-priority-leads";
inline constexpr std::string_view kZones = "zones-can-be-lost";
inline constexpr std::string_view kSafeUpgrade = "safe-upgrade";
inline constexpr std::string_view kOneCluster = "one-cluster";
inline constexpr std::string_view kMemberStays = "sound-member-stays";
inline constexpr std::string_view kMembership = "safe-membership-change";
inline constexpr std::string_view kBulkYields = "bulk-data-yields";
inline constexpr std::string_view kRestore = "safe-restore";
inline constexpr std::string_view kPipeline = "pipeline-order";
inline constexpr std::string_view kSerializable = "strictly-serializable";
inline constexpr std::string_view kBystander = "bystanders-are-served";
inline constexpr std::string_view kFairness = "contenders-take-turns";
inline constexpr std::string_view kWork = "bounded-work";
inline constexpr std::string_view kResponse = "every-request-is-answered";
inline constexpr std::string_view kAccounting = "counters-add-up";
inline constexpr std::string_view kCost = "bounded-cost";
}  // namespace oracle

std::span<const OracleRule> rules_of_pawl();

}  // namespace pawl::sim
