#pragma once
// Maelstrom's workloads: what clients ask, and which model judges the answers.

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/programs/workloads/history.h"
#include "sim/programs/workloads/message.h"
#include "sim/run/performance.h"

namespace pawl::sim::external {

/// An answer that the workload forbids.
struct Rejection {
  /// It identifies the failure, and so names no client, host or value.
  std::string what;
  std::string detail;
  std::string advice{};
};

/// One client's view of the simulator.
class Connection {
 public:
  struct NoAnswer {
    /// False if the node was down, so that the request cannot have had any effect.
    bool may_have_arrived = true;
  };

  virtual ~Connection() = default;
  virtual std::uint32_t client_number() const = 0;
  virtual Stream& client_choices() = 0;
  /// Sends the request to a node, counted from 0, and waits for the answer or the timeout.
  virtual std::expected<Message, NoAnswer> exchange(std::uint32_t node, Message request) = 0;
  /// Whether a server has sent this client anything after that time. A client program's own error is no
  /// reply.
  virtual bool has_server_replied(SimTime since) const = 0;
  /// The next operation should be a read, because its server may answer from an old state.
  virtual bool prefers_reads() const { return false; }
  virtual SimTime client_time() const = 0;
  virtual void pause(Duration duration) = 0;
  virtual std::size_t begin_operation(Operation operation) = 0;
  virtual void end_operation(std::size_t call, Completion completion) = 0;
  /// Reports a violation: the client got an answer that the protocol forbids.
  virtual void reject(const Rejection& rejection) = 0;
};

/// What a member must do after the faults.
enum class MemberDuty : std::uint8_t { Serves, MayStayPassive, Removed };

struct WorkloadSettings {
  std::uint32_t node_count = 0;
  std::uint64_t key_count = 0;
  std::uint64_t writes_per_key_max = 0;
  std::uint64_t transaction_length_max = 0;
  /// The pause before the final reads of eventually consistent workloads.
  Duration settle;
  /// How long the nodes get to converge, and how long each final read is repeated until it succeeds.
  Duration final_call_time;
  /// A node need not answer after the faults, as long as another one does.
  bool allows_silent_nodes = false;
  /// Then a lease may end early.
  bool may_clocks_jump = false;
  /// These two are by node.
  std::vector<MemberDuty> duties{};
  std::vector<std::string> names{};
  /// How the user can permit a silent node. It is empty if there is no way.
  std::string silence_advice{};
  /// So many of the nodes, the last ones, get only reads.
  std::uint32_t replica_count = 0;
  /// The minimiser picks the operations. So none are added in the end, and keys that none has changed are not
  /// read.
  bool is_minimal = false;
  /// A transaction either writes one key or reads all. Two readers then often show the order of two writes.
  bool separates_reads = false;
  /// While this says so, a set is read the less often the larger it is.
  std::function<bool()> reads_rarely = [] { return false; };
  /// Client programs give no codes with their errors, so the history shows none.
  bool hides_error_codes = false;

  bool is_replica(std::uint32_t node) const { return node + replica_count >= node_count; }
};

/// The clients of one run. All of them share this object.
class Workload {
 public:
  virtual ~Workload() = default;
  /// Performs one operation. Returns whether it succeeded.
  virtual bool perform(Connection& connection, std::uint32_t node) = 0;
  /// The node serves a client again after a failure. A workload that reads rarely looks at what it has kept.
  virtual void on_recovery(Connection&, std::uint32_t /*node*/) {}
  /// Makes the final reads, after all other clients have stopped.
  virtual void finish(Connection& connection) = 0;
  /// After finish(): acknowledged data that the final reads lack although the checker's model may allow that.
  virtual std::optional<Rejection> lost_data() const { return {}; }
  /// After finish(): adds the figures that only this workload has.
  virtual void measure(Performance&) const {}
};

struct WorkloadKind {
  /// Nodes need Maelstrom's messages for a workload, and servers need operations of client programs.
  enum class Programs : std::uint8_t { Nodes, Servers, Both };
  std::string_view name;
  /// Maelstrom's name, if that differs. Both names work for all programs.
  std::string_view other_name;
  Programs programs = Programs::Both;
  /// As for checker_options(); empty if the clients check the answers themselves.
  std::string_view checker_model;
  std::unique_ptr<Workload> (*make)(const WorkloadSettings&) = nullptr;
  /// The default; 0 if the workload has no keys.
  std::uint64_t key_count = 0;
  /// The default for the calls to nodes.
  std::int64_t timeout_ms = 5'000;

  bool has_transactions() const { return name == "list-append" || name == "txn-rw-register"; }
  bool reads_every_key() const { return has_transactions() || name.ends_with("register"); }
  /// A lagging replica may not have the accounts of `bank` yet, which a read cannot tell from their loss.
  bool can_read_replicas() const {
    return name != "unique-ids" && name != "queue" && name != "lock" && name != "bank";
  }
  bool has_topology() const { return name == "broadcast"; }
};

// `programs` is Nodes or Servers.
/// The error lists the workloads of these programs.
std::expected<const WorkloadKind*, std::string> find_workload_kind(std::string_view name,
                                                                   WorkloadKind::Programs programs);
/// The names are separated by commas. Nodes get Maelstrom's.
std::string workload_names(WorkloadKind::Programs programs);

}  // namespace pawl::sim::external
