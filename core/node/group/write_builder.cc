#include "core/node/group/write_builder.h"

#include <cstdint>
#include <utility>

#include "core/base/marks.h"
#include "core/node/group/value_loader.h"

namespace pawl::node {

void WriteBuilder::persist(raft::LogWrite&& write, AppliedState& state, DiskHealth& disk, bool is_quiescent,
                           StepContext& ctx) {
  const bool is_due = state.is_checkpoint_due(ctx.now.monotonic, ctx.options, is_quiescent) ||
                      (ctx.needs_checkpoint && state.is_dirty());
  std::optional<RowsWrite> rows = ctx.loader.next_checkpoint(is_due, state, ctx);
  if (write.empty() && !rows && !ctx.snapshot && !ctx.needs_checkpoint) return;
  // Snapshot chunks are written as they arrive, to bound memory.
  const bool must_sync = write.must_sync() || ctx.snapshot.has_value() || ctx.needs_checkpoint;
  PAWL_SOMETIMES("node.write-need-not-be-durable", !must_sync);
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : write.append) bytes += entry.bytes;
  if (must_sync) disk.on_write(ctx.now.monotonic, next_seq_, bytes);
  Persist& wanted = ctx.effects.persist.emplace(next_seq_, std::move(write));
  wanted.rows = std::move(rows);
  wanted.state.swap(ctx.snapshot);
  wanted.must_sync = must_sync;
  wanted.is_current = ctx.options.raft.may_be_old && ctx.raft.holds_its_promises();
  next_seq_ = next_seq_.next();
}

}  // namespace pawl::node
