#pragma once
// Matches the writes that clients sent, and the responses that they got, with the model's executions.

#include <map>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "core/machine/commit/messages.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/store/idempotency_records.h"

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
  /// Finds a result equal to the response, after the first `earlier` ones. Without an idempotency key a
  /// result explains only one response.
  bool take_result(const machine::Request& request, std::size_t earlier, const machine::Outcome& response);
  /// Null if there is none.
  const machine::Outcome* last_result(const machine::Request& request);

  /// Stores the result under the request's idempotency key, if it uses the key up.
  void remember(const machine::Request& request, machine::Outcome outcome);
  /// The same for a read-only transaction that took no hold.
  void remember_read(const commit::Decide& decision);
  /// Whether this very request has had a record, not just its key.
  bool has_own_record(const machine::Request& request) const;
  /// Whether the latest record of its key is that of this request.
  bool is_retry(const machine::Request& request) const;
  /// Whether it must never run. Only a free-form key is new again once its record has gone.
  bool has_used_up_key(const machine::Request& request) const;
  /// Whether a record that its idempotency key has had explains the response.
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
  struct Record {
    machine::Request request;
    machine::Outcome outcome;
  };
  std::span<const Record> records_of(const machine::Request& request) const;
  Attempts& attempts_of(const machine::Request& request);

  Findings* findings_;
  std::uint64_t answer_bytes_max_;
  /// By fingerprint, guard token, name and idempotency key.
  std::map<std::tuple<std::uint64_t, std::uint64_t, std::string, std::string>, Attempts> attempts_;
  /// Also those that the cluster has dropped.
  std::map<model::RecordId, std::vector<Record>> records_;
  /// The transactions under each idempotency key, by their fingerprints. A client may reuse a key.
  std::map<std::string, std::map<std::uint64_t, machine::Request>> transactions_;
};

}  // namespace pawl::sim
