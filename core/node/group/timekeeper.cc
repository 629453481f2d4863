#include "core/node/group/timekeeper.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/base/marks.h"
#include "core/clock/hybrid.h"

namespace pawl::node {

namespace {

constexpr Duration kClockReportInterval = seconds(1);

std::int64_t newest_hybrid_time(const raft::Raft& raft) {
  for (LogIndex index = raft.last_index(); raft.entry_at(index) != nullptr; index = index.previous())
    if (const auto& command = raft.entry_at(index)->command) return hybrid_time_of(*command);
  return 0;
}

/// A leader that logs no time for longer has had an outage.
Duration longest_silence(const Options& options) {
  const Duration interval = options.lease_checkpoint_interval;
  return interval == Duration{} ? Duration{INT64_MAX} : interval + options.raft.election_timeout;
}

bool has_entries_in_flight(const StepContext& ctx) {
  return ctx.raft.is_leader() && ctx.raft.last_index() > ctx.state.index();
}

/// Changes when the node begins to lead, and with each applied entry.
std::pair<Term, LogIndex> progress_of(const StepContext& ctx) {
  return {ctx.raft.is_leader() ? ctx.raft.term() : Term{}, ctx.state.index()};
}

}  // namespace

Command Timekeeper::begin_command(const StepContext& ctx) const {
  const Now now = ctx.now;
  const ClusterTime time = read(now.monotonic);
  const Calendar::Shown last{.wall = ctx.state.machine().calendar(), .ago = time - ctx.state.time()};
  const Calendar& clocks = ctx.node_clocks != nullptr ? *ctx.node_clocks : calendar_;
  const Calendar::Reading shown = clocks.read(now, ctx.raft.members().voters, last);
  Command command{
      .now = time,
      .wall = shown.wall,
      .retention = ctx.options.retention,
      .is_one_clock = shown.is_one_clock,
      .rules = {ctx.level, std::min(ctx.options.forward_timeout, kLeaseMax), ctx.options.visits_max},
      .outage = outage(ctx)};
  const std::int64_t wall = hybrid_time_of(command);
  command.logical =
      static_cast<std::uint64_t>(clock::HybridClock(newest_hybrid_time(ctx.raft)).tick(wall) - wall);
  PAWL_SOMETIMES("node.hybrid-time-goes-on-while-the-calendar-does-not", command.logical > 1);
  return command;
}

Duration Timekeeper::outage(const StepContext& ctx) const {
  const Stamp newest = newest_stamp(ctx);
  const Duration gap = std::max(read(ctx.now.monotonic) - newest.time, Duration{});
  if (newest.entry.term != ctx.raft.term()) return gap;
  // The process was paused, or a full or hung disk kept it from logging the time.
  const bool was_silent = gap > longest_silence(ctx.options);
  const Duration stall = newest.time < stalled_until_ ? stalled_until_ - stalled_from_ : Duration{};
  // An entry long after the stall must not revive the leases that have ended since.
  const Duration since_stall = read(ctx.now.monotonic) - stalled_until_;
  const bool follows_stall = stall > Duration{} && since_stall <= ctx.options.raft.heartbeat_interval;
  PAWL_SOMETIMES("node.slow-work-extends-leases", follows_stall);
  return std::max(was_silent ? gap : Duration{}, follows_stall ? stall + since_stall : Duration{});
}

bool Timekeeper::is_outage_slow_work(const StepContext& ctx) const {
  const Stamp newest = newest_stamp(ctx);
  if (newest.entry.term != ctx.raft.term()) return false;
  const Duration stall = std::max(stalled_until_ - std::max(stalled_from_, newest.time), Duration{});
  const Duration silence = read(ctx.now.monotonic) - newest.time - stall;
  return silence <= longest_silence(ctx.options);
}

void Timekeeper::note_stall(const Stall& stall, const StepContext& ctx) {
  if (!ctx.raft.is_leader()) return;
  const ClusterTime now = read(ctx.now.monotonic);
  const ClusterTime from = now - (ctx.now.monotonic - stall.from);
  // The entries so far have ended the leases that were over.
  if (from > stalled_until_) stalled_from_ = std::max(from, newest_stamp(ctx).time);
  stalled_until_ = std::max(stalled_until_, now - (ctx.now.monotonic - stall.until));
}

void Timekeeper::note_progress(const StepContext& ctx) {
  const auto progress = progress_of(ctx);
  if (std::exchange(progress_, progress) != progress || !has_entries_in_flight(ctx))
    progress_at_ = ctx.now.monotonic;
}

std::optional<Instant> Timekeeper::log_stalled_since(const StepContext& ctx) const {
  const bool is_stalled = ctx.now.monotonic - progress_at_ > longest_silence(ctx.options) &&
                          has_entries_in_flight(ctx) && progress_ == progress_of(ctx);
  return is_stalled ? std::optional(progress_at_) : std::nullopt;
}

bool Timekeeper::awaits_newest_stamp(const StepContext& ctx) const {
  return has_entries_in_flight(ctx) && read(progress_at_) <= newest_stamp(ctx).time;
}

void Timekeeper::sync_with_log(const StepContext& ctx) {
  clock_.heard(ctx.now.monotonic, newest_stamp(ctx));
  // Another leader's entries can set the cluster time back, and an old stall would then count again.
  if (!ctx.raft.is_leader()) stalled_from_ = stalled_until_ = {};
}

void Timekeeper::report_clock(NodeId leader, StepContext& ctx) {
  if (ctx.now.monotonic < report_at_) return;
  const auto mail = std::ranges::find(ctx.effects.send, leader, &Envelope::to);
  if (mail == ctx.effects.send.end()) return;
  mail->messages.emplace_back(ClockReading{ctx.now.wall});
  report_at_ = ctx.now.monotonic + kClockReportInterval;
}

Stamp newest_stamp(const StepContext& ctx) {
  for (LogIndex index = ctx.raft.last_index(); index > ctx.state.index(); index = index.previous()) {
    const raft::Entry* entry = ctx.raft.entry_at(index);
    PAWL_SOMETIMES("node.newest-stamp-is-of-an-entry-not-applied",
                   entry != nullptr && entry->command != nullptr);
    if (entry != nullptr && entry->command != nullptr)
      return {.entry = {entry->term, index}, .time = entry->command->now};
  }
  return {.entry = ctx.state.stamp(), .time = ctx.state.time()};
}

std::string_view timestamp_error(const raft::AppendRequest& request, const StepContext& ctx) {
  // Raft rejects stale terms and mismatched logs, whose timestamps are not comparable with ours.
  if (request.term < ctx.raft.term()) return {};
  const LogIndex previous = request.previous.index;
  if (previous > ctx.state.index() && ctx.raft.term_at(previous) != request.previous.term) return {};
  ClusterTime newest = ctx.state.time();
  for (LogIndex index = previous; index > ctx.state.index(); index = index.previous()) {
    const raft::Entry* entry = ctx.raft.entry_at(index);
    if (entry == nullptr || entry->command == nullptr) continue;
    newest = entry->command->now;
    break;
  }
  bool is_here = true;
  for (const raft::Entry& sent : request.entries) {
    if (sent.index <= ctx.state.index()) continue;
    // Raft keeps a local entry with the same index and term, even if the content differs.
    is_here = is_here && ctx.raft.term_at(sent.index) == sent.term;
    const raft::Entry& entry = is_here ? *ctx.raft.entry_at(sent.index) : sent;
    if (entry.command == nullptr) continue;
    if (entry.command->now < newest) return "entry timestamp is earlier than the previous entry's";
    if (entry.command->now > kLastClusterTime) return "entry timestamp is out of range";
    newest = entry.command->now;
  }
  return {};
}

}  // namespace pawl::node
