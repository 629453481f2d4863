#pragma once
// Checks in true simulated time that no lock expires while its holder may still rely on it. The model only
// knows the timestamps in the log, so it cannot tell whether a leader wrote them too early.
//
// The oracle assumes the worst holder that the guarantee covers: its request took no time to arrive, and its
// clock is slower than the fastest node's by the full drift allowance.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/committed_entry.h"

namespace pawl::sim {

/// Two clocks that drift by this much in opposite directions differ by the allowance of 1/16.
inline constexpr std::int64_t kDriftLimitPpm = 30'303;

class LeasePromises {
 public:
  /// Beyond kDriftLimitPpm pawl promises nothing, and nothing is checked.
  LeasePromises(std::int64_t drift_ppm_max, Findings& findings)
      : findings_(&findings), drift_ppm_max_(drift_ppm_max) {}

  void asked(const node::FromClient& input);
  void answered(const node::ClientReply& reply);
  /// Some node's log now reaches `last`.
  void appended(LogIndex last);
  void committed(const CommittedEntry& entry);
  void leader_elected() { ++elections_; }

  using Claim = std::pair<std::string, std::uint64_t>;
  /// Whether the claim has expired, and had been promised beyond `time`.
  bool has_expired_after(const Claim& claim, SimTime time) const;

 private:
  struct Promise {
    std::string_view source{};
    SimTime from{};
    Duration lease{};
    /// Elections before `from`.
    std::uint64_t elections = 0;
  };
  struct Holder {
    /// The longest lease from a grant or a renewal.
    Promise lease{};
    /// The longest remaining time that a query reported. It binds only the leader that reported it.
    Promise remaining{};
    bool has_ended = false;
    /// Set unless a client released the lock or its session ended.
    std::optional<SimTime> expired_at{};
    std::uint64_t elections_at_end = 0;
  };

  SimTime end_of(const Promise& promise) const;
  void check(const Claim& claim, const Holder& holder) const;
  void check(const Claim& claim, const Promise& promise, SimTime expired_at) const;

  Findings* findings_;
  std::int64_t drift_ppm_max_;
  std::uint64_t elections_ = 0;
  /// What each request promises if it succeeds. The lease of a query is zero.
  std::map<ClientRef, Promise> pending_;
  /// A retry under an idempotency key gets the first response, so it counts from the first attempt.
  std::map<std::string, SimTime> first_attempts_;
  /// When a log first reached each uncommitted index.
  std::map<LogIndex, SimTime> appended_at_;
  std::map<Claim, Holder> holders_;
};

}  // namespace pawl::sim
