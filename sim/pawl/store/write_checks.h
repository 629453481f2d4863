#pragma once
// Matches the writes that clients sent, and the responses that they got, with the model's executions.

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/machine/commit/messages.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class WriteChecks {
 public:
  WriteChecks(std::uint64_t answer_bytes_max, Findings& findings)
      : findings_(&findings), answer_bytes_max_(answer_bytes_max) {}

  /// Returns how many results the same request has had before.
  std::size_t received(const machine::Request& request, std::uint64_t serial);
  /// The place in the serial order at which the request first arrived.
  std::uint64_t first_serial(const machine::Request& request) { return attempts_of(request).serial; }
  SimTime first_received(const machine::Request& request) { return attempts_of(request).first; }
  /// An attempt took effect, or a node said that it never will. Each attempt can end only once.
  void count_end(const machine::Request& request);

  void add_result(const machine::Request& request, const machine::Outcome& outcome);
  /// Uses up a result equal to the response, after the first `earlier` ones. False if there is none.
  bool take_result(const machine::Request& request, std::size_t earlier, const machine::Outcome& response);
  /// Null if there is none.
  const machine::Outcome* last_result(const machine::Request& request);

  /// Stores the result under the request's idempotency key, if it uses the key up.
  void remember(const machine::Request& request, machine::Outcome outcome);
  /// The same for a read-only transaction that took no hold.
  void remember_read(const commit::Decide& decision);
  /// Whether this very request has a record, not just its key.
  bool has_own_record(const machine::Request& request) const {
    return is_remembered(request) && records_.at(record_name(request)).first == request.operation;
  }
  bool is_remembered(const machine::Request& request) const {
    return request.key && records_.contains(record_name(request));
  }
  /// Whether the idempotency key explains the response, so that the request must not run.
  bool is_replay(const machine::Request& request, const machine::Outcome& response) const;

 private:
  struct Result {
    machine::Outcome outcome;
    bool is_taken = false;
  };
  /// Equal requests cannot be told apart in the log.
  struct Attempts {
    SimTime first;
    std::uint64_t serial = 0;
    std::uint64_t received = 0;
    std::uint64_t ended = 0;
    std::vector<Result> results{};
  };
  /// Only transactions with a receipt use one idempotency key under several partition keys.
  static std::string record_name(const machine::Request& request);
  Attempts& attempts_of(const machine::Request& request);

  Findings* findings_;
  std::uint64_t answer_bytes_max_;
  /// By fingerprint, guard token, name and idempotency key.
  std::map<std::tuple<std::uint64_t, std::uint64_t, std::string, std::string>, Attempts> attempts_;
  std::map<std::string, std::pair<machine::Operation, machine::Outcome>> records_;
  /// The transactions under each idempotency key, by their fingerprints. A client may reuse a key.
  std::map<std::string, std::map<std::uint64_t, machine::Operation>> transactions_;
};

}  // namespace pawl::sim
