#pragma once
// The record of a run as plain values: what it was obliged to show, what it did show, which faults struck,
// and how it ended. The verdict is a function of these alone.

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

inline constexpr OracleRule kAssertionRule{"assertion",
                                           "No program reports a violation or fails an assertion."};
inline constexpr OracleRule kExitStatusRule{
    "exit-status", "Setup, drivers, actions and check exit with status 0, and in time."};
inline constexpr OracleRule kElectionSafetyRule{"election-safety",
                                                "No two nodes report that they lead the same term."};
inline constexpr OracleRule kWritesVisibleRule{
    "writes-visible", "Some time after the faults, reads show the acknowledged writes."};
inline constexpr OracleRule kAvailabilityRule{"availability",
                                              "At least the required share of the clients' calls succeeds."};
inline constexpr OracleRule kPropertyRule{"property", "Every property that the scenario states holds."};

/// One thing that a run must show. If a run leaves several unjudged, it reports the first in this order.
struct Obligation {
  enum class Kind : std::uint8_t {
    /// The servers answer the drivers at all.
    Calls,
    /// The checker accepts the history.
    History,
    /// The named driver ends with status 0.
    Driver,
    /// A property or an assertion that the user has named holds.
    Property,
    /// A rule that the simulator has named holds, such as that no log contains some text.
    Rule,
    /// The other commands of the named host end with status 0.
    Command,
    /// A fault that was asked for strikes.
    Fault,
    /// No program crashes.
    Server,
    /// The servers serve again after the faults.
    Service,
    /// The named server does its share again.
    Member,
  };
  Kind kind = Kind::Rule;
  std::string name{};

  auto operator<=>(const Obligation&) const = default;
};

/// The name under which the reports list it. Several obligations may share one, and Calls and Fault have
/// none.
std::string property_name(const Obligation& obligation);

/// What a run has learnt about an obligation.
struct Observation {
  enum class Type : std::uint8_t {
    /// Some run of the campaign must judge it.
    Required,
    /// It holds if the run reaches its end without breaking it.
    Watched,
    Met,
    Broken,
    /// The run should have judged it, and could not.
    Unobserved,
  };
  Type type = Type::Required;
  Obligation obligation;
  /// For Unobserved, this says what went wrong and names the remedy.
  std::string reason{};

  // The rest is only for Broken.
  Violation violation{};
  /// The world has taken this as its violation, and has stopped. It has not if the oracle is disabled.
  bool has_stopped_run = false;
  /// The scenario allows this failure, as with `may_fail`.
  bool is_allowed = false;
  /// If the command ended on meeting a limit of the simulator, this names the limit and the remedy.
  std::string own_limit{};
};

/// A fault that has struck, or something that a fault has destroyed.
struct StruckFault {
  enum class Source : std::uint8_t {
    Timer,
    Site,
    Action,
    Hold,
    /// A timer or an action has ended programs that had sent requests. This is no fault of its own.
    Interruption,
    /// A power cut or a failed sync has destroyed data. This is no fault of its own.
    Loss,
  };
  Source source = Source::Timer;
  SimTime at;
  /// The summary counts faults by this name.
  std::string kind{};
  /// It names the host and says what happened.
  std::string text{};
  /// Among holds, and among losses, a higher value is a likelier cause.
  int suspicion = 0;
  /// The bytes of a failed sync have this suspicion. They are missed only after a later power cut, whose own
  /// losses must not hide them.
  static constexpr int kOfFailedSync = 3;
  /// A loss of data has its host and file here.
  std::string file{};
  /// The request that was struck, if any, and the latest requests of its host.
  std::shared_ptr<const Exchange> request{};
  std::vector<std::shared_ptr<const Exchange>> recent{};
  /// A fault at a site has its name here, as --at-site takes it.
  std::string site_fault{};
};

struct RunEnd {
  /// The violation at which the world stopped. It may come from an oracle of the world, such as the checker.
  std::optional<Violation> violation{};
  /// Why the world has no verdict. It is empty if the world has one.
  std::string unknown{};
  /// Why the programs cannot be simulated. It is empty if they can.
  std::string unsupported{};
  /// The run has reached its last phase.
  bool is_complete = false;
  /// A fault at a site has struck `setup`, so that nothing but the servers ran afterwards.
  bool was_setup_interrupted = false;
};

struct RunEvents {
  /// The first observation of each type and obligation, oldest first.
  std::vector<Observation> observations{};
  std::vector<StruckFault> faults{};
  /// The names of the properties that the scenario marks as known failures.
  std::vector<std::string> known_failures{};
  RunEnd end{};
};

}  // namespace pawl::sim::external
