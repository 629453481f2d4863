#include "core/node/group/disk_health.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>

#include "core/base/marks.h"
#include "core/node/group/apply_lag.h"
#include "core/node/group/value_loader.h"

namespace pawl::node {

namespace {

void report_disk_event(const std::optional<DiskNews>& news, StepContext& ctx) {
  if (!news) return;
  PAWL_SOMETIMES("node.names-its-hung-disk", news->what == DiskNews::What::Hangs);
  PAWL_SOMETIMES("node.warns-of-a-disk-that-fills", news->what == DiskNews::What::HasLittleRoom);
  PAWL_SOMETIMES("node.names-its-full-disk", news->what == DiskNews::What::IsFull);
  PAWL_SOMETIMES("node.has-room-again", news->what == DiskNews::What::HasRoomAgain);
  ctx.effects.events.emplace_back(*news);
}

}  // namespace

void DiskHealth::on_persisted(PersistSeq seq, StepContext& ctx) {
  report_disk_event(watch_.persisted(ctx.now.monotonic, seq), ctx);
}

void DiskHealth::on_free_space(std::uint64_t bytes, StepContext& ctx) {
  report_disk_event(watch_.has_room(bytes), ctx);
}

bool DiskHealth::declines(const raft::Message& message) const {
  if (std::holds_alternative<raft::CampaignNow>(message) && (watch_.is_full() || watch_.hangs())) {
    PAWL_SOMETIMES("node.declines-to-lead-for-its-disk");
    return true;
  }
  return false;
}

void DiskHealth::check(LeadershipTransfer& transfer, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  report_disk_event(watch_.look(now), ctx);
  const bool is_behind =
      ctx.loader.has_entries() && is_far_behind_commit(ctx.raft, ctx.state.index(), ctx.options);
  const bool reads_slowly = is_behind && !ctx.loader.has_ready_entries();
  const bool must_leave =
      ctx.raft.is_leader() && (watch_.is_unfit(now) || reads_slowly) && !ctx.lifecycle.is_retiring;
  // The retry delay does not carry over to a later leadership.
  if (!must_leave && !(is_behind && ctx.raft.is_leader())) retry_transfer_at_ = {};
  if (!must_leave || now < retry_transfer_at_) return;
  PAWL_SOMETIMES("node.hands-over-for-its-full-disk", watch_.is_full());
  PAWL_SOMETIMES("node.hands-over-for-its-hung-disk", watch_.hangs());
  PAWL_SOMETIMES("node.hands-over-for-its-slow-reads", reads_slowly);
  ctx.raft.transfer_leadership(now);
  // A follower with an unhealthy disk declines, so the next attempt asks another one.
  retry_transfer_at_ = now + ctx.options.disk.patience;
  transfer.expect_new_leader(ctx);
}

Instant DiskHealth::wake_at(const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  Instant at = watch_.wake_at(now);
  // This step's write may have exceeded the backlog limit.
  if (ctx.raft.is_leader() && !ctx.lifecycle.is_retiring && watch_.is_unfit(now))
    at = std::min(at, std::max(retry_transfer_at_, now + milliseconds(1)));
  return at;
}

}  // namespace pawl::node
