#include "core/node/group/snapshot_transfer.h"

#include <memory>
#include <string_view>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"

namespace pawl::node {

void SnapshotTransfer::on_rows_read(RowsRead& input, StepContext& ctx) {
  Digest sum = input.part == 0 ? Digest{} : sent_checksums_[input.reader];
  for (const machine::Row& row : input.rows) sum = sum.plus(machine::digest_of(row));
  auto content = std::make_shared<const StatePart>(
      StatePart{.time = input.applied_time, .rows = std::move(input.rows), .sum = sum});
  raft::StateRead read{.reader = input.reader,
                       .part = input.part,
                       .last = input.applied,
                       .is_final = input.is_final,
                       .content = std::move(content)};
  PAWL_FAULT_POINT("node.sends-part-of-a-snapshot");
  // A read for an abandoned transfer can complete at any time.
  if (ctx.raft.state_read(ctx.now.monotonic, std::move(read))) sent_checksums_[input.reader] = sum;
  // A new replica needs a checkpoint taken after it joined, and an idle group would not write one.
  else if (input.part == 0 && !ctx.options.raft.promotes_learners && input.applied < ctx.raft.members_since())
    ctx.needs_checkpoint = true;
}

void SnapshotTransfer::receive(NodeId from, const Dependencies& deps, StepContext& ctx) {
  for (const raft::SnapshotRequest& part : ctx.raft.take_arrived()) {
    if (part.part == 0) {
      if (incoming_) discard_incoming(ctx);
      incoming_.emplace(machine::StateMachine({}, ctx.options.locks_under_one_max), Digest{});
      ctx.snapshot = StateWrite{.is_new = true, .parts = {}};
    }
    if (const std::string_view error = add_chunk(part, ctx); !error.empty()) {
      ctx.effects.events.emplace_back(raft::Disbelieved{.node = from, .what = error});
      ctx.raft.refuse_state();
      return discard_incoming(ctx);
    }
    if (!ctx.snapshot) ctx.snapshot.emplace();
    ctx.snapshot->parts.push_back(part.content);
    PAWL_FAULT_POINT("node.has-part-of-a-snapshot", !part.is_final);
    if (!part.is_final) continue;
    install(part, deps, ctx);
    discard_incoming(ctx);
  }
}

void SnapshotTransfer::on_stand_by(const raft::StandBy& message, const Dependencies& deps, StepContext& ctx) {
  if (!ctx.raft.is_hollow()) return;
  if (message.term == ctx.raft.term()) remote_sequences_ = message.size;
  if (ctx.state.index() == ctx.raft.last_index()) return;
  PAWL_SOMETIMES("node.drops-a-state-that-has-moved", ctx.state.machine().sequence_count() > 0);
  deps.state.clear(ctx.raft.last_index(), ctx.options, ctx.effects);
  const StatePart nothing{.time = ctx.state.time(), .rows = {}, .sum = {}};
  ctx.snapshot = StateWrite{.is_new = true, .parts = {std::make_shared<const StatePart>(nothing)}};
  ctx.has_installed_snapshot = true;
  // The clients poll again, and then wait at the leader.
  deps.queries.answer_all(deps.leases, ctx);
}

void SnapshotTransfer::on_raft_output(const raft::Output& output, StepContext& ctx) {
  for (const raft::StateWanted& wanted : output.read_state)
    ctx.effects.read.push_back(
        {.reader = wanted.reader, .part = wanted.part, .bytes = ctx.options.state_part_bytes});

  if (incoming_ && !ctx.raft.is_receiving_state()) discard_incoming(ctx);
}

std::string_view SnapshotTransfer::add_chunk(const raft::SnapshotRequest& part, const StepContext& ctx) {
  const StatePart& content = *part.content;
  if (content.time < ctx.state.time()) return "snapshot is older than the current state";
  if (content.time > kLastClusterTime) return "snapshot timestamp is out of range";
  for (const machine::Row& received : content.rows) {
    // Large values go only to the disk.
    std::optional<machine::Row> cold;
    if (const auto* large = store::if_evictable(received); large != nullptr && ctx.options.evicts())
      cold = store::evicted(*large);
    const machine::Row& row = cold ? *cold : received;
    if (!incoming_->machine.restore(row)) return "snapshot contains an invalid record";
    incoming_->sum = incoming_->sum.plus(machine::digest_of(row));
  }
  if (incoming_->sum != content.sum) return "snapshot checksum mismatch (missing chunk)";
  if (part.is_final && !incoming_->machine.is_whole()) return "snapshot is incomplete";
  return {};
}

void SnapshotTransfer::install(const raft::SnapshotRequest& part, const Dependencies& deps,
                               StepContext& ctx) {
  PAWL_FAULT_POINT("node.installs-a-state");
  PAWL_SOMETIMES("node.installs-a-state-with-remembered-keys", incoming_->machine.remembered_count() > 0);
  ctx.raft.install(part);
  ctx.has_installed_snapshot = true;
  deps.state.install(incoming_->machine, part.last, part.content->time);
  deps.forwarder.on_snapshot_installed();
  // A snapshot produces no change notifications.
  PAWL_SOMETIMES("node.state-settles-who-waits-for-a-lock", deps.queries.count() > 0);
  deps.queries.answer_all(deps.leases, ctx);
}

void SnapshotTransfer::discard_incoming(StepContext& ctx) {
  ctx.effects.discard.push_back(std::make_shared<const machine::StateMachine>(std::move(incoming_->machine)));
  incoming_.reset();
}

}  // namespace pawl::node
