#pragma once
// A workload in one run. Each of its drivers is a client of the simulator that sends the generator's
// operations to a node, or to the client program on its host.

#include <algorithm>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/programs/clients/client_protocol.h"
#include "sim/programs/roles/traffic.h"
#include "sim/programs/run/run_parts.h"
#include "sim/programs/workloads/workload.h"
#include "sim/run/run.h"

namespace pawl::sim::external {

/// What the drivers share.
struct WorkloadRun {
  /// The cluster must have a workload. For client programs, draws the sizes of the run's values from
  /// `choices`.
  WorkloadRun(RunParts& parts, const PlainPlan& plan, Stream& choices);

  /// The places in DriverWorkload::servers of those that belong to the cluster now. Not empty.
  std::vector<std::uint32_t> members() const;
  /// If this run sends calls to a server that may have lost its role unnoticed, returns its place.
  std::optional<std::uint32_t> struck_node() const;
  /// Between the operations of a client program. Tells a calm run when it has had enough of them.
  Duration next_interval(bool reads_replica);
  /// Why the run proves nothing; empty if an operation has succeeded.
  std::string doubt() const;
  /// For nodes after the faults. A call that a restart has lost must leave time for another.
  Duration first_success_time() const { return std::max(run.times.recovery, timeout * 2); }
  /// Judges what the checker does not see.
  void judge(std::vector<Figure>& figures) const;
  /// If the checker rejects the history too, its counterexample explains more, so this comes after it.
  void judge_lost_data() const;
  /// Adds the successes of the calls that the checker does not see.
  void add_counts(std::vector<Count>& counts) const;

  RunParts& run;
  const DriverWorkload& setup;
  std::unique_ptr<Workload> generator;
  OperationHistory history;
  /// Of each call.
  Duration timeout;
  /// The share of the calls that must succeed.
  std::uint64_t required_ppm = 0;
  /// Only for client programs.
  std::optional<ClientProtocol> protocol;
  std::uint64_t bulk_writes_left = 0;
  /// When the last operation ended that did not go to a replica.
  SimTime last_primary_call;
  /// Only for nodes: whether a call that began after the faults has succeeded within first_success_time().
  bool serves_again = false;
  SimTime faults_ended = kSimNever;
  /// The final reads are over.
  bool is_complete = false;
};

class WorkloadDriver : public Connection {
 public:
  /// Before all else. `driver` is the number in its name, and in that of its host if it has one.
  void join(WorkloadRun& workload, std::uint32_t driver);
  /// With a client program: waits for the next tick, and performs one operation.
  void take_turn();
  /// Performs one operation, unless the minimiser has removed it. Returns whether it has succeeded.
  bool perform_if_needed(std::uint32_t node);
  /// After the faults: calls the nodes in turn until the run has seen whether they serve again.
  void probe_nodes();
  /// After all drivers have stopped.
  void make_final_reads();

  std::uint32_t client_number() const final { return driver_; }
  std::expected<Message, NoAnswer> exchange(std::uint32_t node, Message request) final;
  bool has_server_replied(SimTime since) const final {
    return workload_->run.service.has_replied_to(name(), since);
  }
  bool prefers_reads() const final { return prefers_reads_; }
  SimTime client_time() const final { return workload_->run.now(); }
  std::size_t begin_operation(Operation operation) final;
  void end_operation(std::size_t call, Completion completion) final;
  void reject(const Rejection& rejection) final;

 protected:
  /// Sends the request to the host with this index, and waits for its answer.
  virtual std::expected<Traffic, NoAnswer> ask(std::uint32_t host, Traffic request, Duration timeout) = 0;
  /// The lines from now on belong to this call of the history.
  virtual void on_operation(std::size_t call) = 0;

 private:
  std::string name() const { return 'c' + std::to_string(driver_); }
  std::expected<Message, NoAnswer> exchange_message(std::uint32_t node, Message request);
  std::expected<Message, NoAnswer> exchange_line(const Message& request, std::string line);
  void ask_directly(const std::string& server);
  void write_bulk(const std::string& server);

  WorkloadRun* workload_ = nullptr;
  std::uint32_t driver_ = 0;
  /// The index of the host that the current operation has asked.
  std::optional<std::uint32_t> member_;
  /// Operations that it has sent to another server than its own.
  std::uint64_t detour_count_ = 0;
  /// The current operation is removed. It is still generated, so that the later ones stay as they are.
  bool is_removed_ = false;
  /// Its last operation that was not removed has failed.
  bool has_failed_ = false;
  bool reads_replica_ = false;
  bool prefers_reads_ = false;
};

}  // namespace pawl::sim::external
