#pragma once
// Sends and receives snapshots in chunks. The receiver builds a second state machine and keeps using the
// current one until the snapshot is complete.

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "core/node/group/applied_state.h"
#include "core/node/group/forwarder.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class SnapshotTransfer {
 public:
  /// The components that are affected when the state is replaced.
  struct Dependencies {
    AppliedState& state;
    Forwarder& forwarder;
    QueryResponder& queries;
    const Leases& leases;
  };

  /// On the leader: passes a chunk from the disk to Raft.
  void on_rows_read(RowsRead& input, StepContext& ctx);
  /// Takes the chunks that Raft has accepted, and installs a complete snapshot.
  void receive(NodeId from, const Dependencies& deps, StepContext& ctx);
  /// Drops the state if the replica has moved to another node. Call after Raft has received the message.
  void on_stand_by(const raft::StandBy& message, const Dependencies& deps, StepContext& ctx);
  /// Requests the chunks that Raft wants to send, and discards a snapshot that it has abandoned.
  void on_raft_output(const raft::Output& output, StepContext& ctx);

  /// On a node without a replica: the leader's last reported number of sequences.
  std::uint64_t remote_sequences() const { return remote_sequences_; }

 private:
  struct Incoming {
    machine::StateMachine machine;
    Digest sum;
  };

  /// Returns the reason to reject the chunk, or an empty string.
  std::string_view add_chunk(const raft::SnapshotRequest& part, const StepContext& ctx);
  void install(const raft::SnapshotRequest& part, const Dependencies& deps, StepContext& ctx);
  void discard_incoming(StepContext& ctx);

  /// The running checksum of the rows sent to each member.
  std::map<NodeId, Digest> sent_checksums_;
  std::optional<Incoming> incoming_;
  std::uint64_t remote_sequences_ = 0;
};

}  // namespace pawl::node
