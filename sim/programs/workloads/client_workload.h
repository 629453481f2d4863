#pragma once
// What the workloads share: calling a node, sorting its answers into outcomes, and picking keys. Internal.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/programs/base/json.h"
#include "sim/programs/workloads/workload.h"

namespace pawl::sim::external {

struct Response {
  Completion completion;
  /// Null if nothing came.
  Json body{};

  bool is_ok() const { return completion.end == CallEnd::Done; }
  bool has_code(ErrorCode code) const { return !is_ok() && integer_of(member(body, "code")) == code; }
};

/// A member that a successful answer must have.
struct RequiredField {
  /// Empty: none.
  std::string_view name{};
  bool (*is_valid)(const Json&) = nullptr;
  /// Such as "a list".
  std::string_view expected = "any value";
};

class ClientWorkload : public Workload {
 public:
  explicit ClientWorkload(const WorkloadSettings& settings);

 protected:
  const WorkloadSettings& settings() const { return settings_; }
  /// Definite errors are failures; other errors and timeouts are unknown outcomes.
  Response request(Connection& connection, std::uint32_t node, Json body, const RequiredField& field = {});
  /// Also records the operation, with the field as its result.
  Response record(Connection& connection, std::uint32_t node, Operation operation, Json body,
                  const RequiredField& field = {});
  /// Adds operations if the faults let so few succeed that the history might prove nothing.
  void top_up(Connection& connection);
  /// Repeats the attempt until it succeeds, for the time of a final call and at least so often. Returns
  /// whether it has.
  bool retry(Connection& connection, int attempts_min, const std::function<bool()>& attempt) const;
  /// Repeats a final read until it succeeds. If it never does, returns false and reports a violation, unless
  /// the node is silent and may be, or need not serve.
  bool insist(Connection& connection, std::uint32_t node, const std::function<bool()>& attempt);
  /// Calls each node until it answers. Its own error is an answer too, because a follower may never serve.
  void require_answers(Connection& connection, const std::function<void(std::uint32_t node)>& attempt);
  /// Tries the nodes that are not silent in turn, from `first`, until an attempt succeeds. False if none does
  /// in time.
  bool try_nodes(Connection& connection, std::uint32_t first,
                 const std::function<bool(std::uint32_t node)>& attempt);
  /// A choice whose default varies, so that a minimised run still mixes its operations.
  static std::uint64_t pick(Connection& connection, const char* label, std::uint64_t count);

 private:
  /// Returns whether the node may be silent.
  bool excuse_silence(std::uint32_t node);
  /// Gives a node that need not serve a few attempts, and returns whether one succeeded. Nothing if the node
  /// must serve, as the last one that is left must.
  std::optional<bool> try_passive(std::uint32_t node, const std::function<bool()>& attempt);

  WorkloadSettings settings_;
  /// Includes the servers' errors.
  std::uint64_t answers_ = 0;
  std::set<std::uint32_t> silent_nodes_;
  std::uint64_t successes_ = 0;
  /// By client.
  std::map<std::uint32_t, std::int64_t> last_msg_id_;
};

/// A fixed number of active keys. A key is replaced after some writes, which keeps its history cheap to
/// check.
class KeyPool {
 public:
  explicit KeyPool(const WorkloadSettings& settings);

  const std::vector<std::int64_t>& active() const { return active_; }
  /// Keys count from 0; this is one more than the newest.
  std::int64_t end() const { return static_cast<std::int64_t>(writes_.size()); }
  /// Every key for which next_value() was called.
  std::vector<std::int64_t> written() const;
  /// A value that is new for this active key. They count from 1.
  std::int64_t next_value(std::int64_t key);

 private:
  std::uint64_t writes_max_;
  std::vector<std::int64_t> active_;
  /// By key.
  std::vector<std::uint64_t> writes_;
};

/// No node has served this call, such as "a dequeue", after the faults.
Rejection failed_final_reads(const std::string& call);

std::unique_ptr<Workload> make_echo(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_unique_ids(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_broadcast(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_g_set(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_g_counter(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_pn_counter(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_lin_kv(const WorkloadSettings& settings);
/// As lin-kv, without compare-and-set.
std::unique_ptr<Workload> make_register(const WorkloadSettings& settings);
/// As that, with deletes.
std::unique_ptr<Workload> make_delete_register(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_queue(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_lock(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_bank(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_list_append(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_rw_register(const WorkloadSettings& settings);
std::unique_ptr<Workload> make_kafka(const WorkloadSettings& settings);
/// As kafka, without committed offsets: each client keeps its own positions.
std::unique_ptr<Workload> make_log(const WorkloadSettings& settings);

}  // namespace pawl::sim::external
