#include "core/recovery/log_reading.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/barrier.h"
#include "core/wire/entry.h"

namespace pawl::recovery {
namespace {

const tunable::Limit kLogReplyBytes({"limit.archive-bytes-per-reply", 4U << 20U, 200, 4000});
/// An entry counts as at least this many bytes, which bounds the number of entries in a reply.
constexpr std::uint64_t kLogEntryBytesLeast = 256;
/// A deposed leader notices that within one election timeout, and its followers within two more.
constexpr std::int64_t kStaleLeaderTimeouts = 3;
/// Timestamps of keys that are further ahead of their entry's time are no times, as after a restore with an
/// epoch.
constexpr std::uint64_t kTimestampLeadUsMax = 1'000'000;

/// Returns 0 if the entry is no longer in memory. The value is part of the archive's format.
std::uint64_t entry_stamp(const raft::Entry* entry) {
  if (entry == nullptr) return 0;
  const auto time = entry->command ? static_cast<std::uint64_t>(hybrid_time_of(*entry->command)) : 0;
  return time + entry->term.value;
}

bool is_current_replica(const node::Group& group) {
  const raft::Raft& raft = group.raft();
  if (raft.is_hollow() || raft.leader() == kNobody || raft.term_at(group.applied()) != raft.term())
    return false;
  const auto* follower = std::get_if<raft::Follower>(raft.view().role);
  return group.applied() >= (follower != nullptr ? follower->leader_commit : raft.status().commit);
}

/// A follower can lag behind the caller, but a leader that has committed in its term cannot.
bool lacks_continuation(const node::Group& group, const v1::LogPlace& after, bool is_current) {
  const raft::Raft& raft = group.raft();
  const LogIndex index{after.index()};
  if (index > group.applied()) return is_current && raft.is_leader();
  const std::uint64_t stamp = entry_stamp(raft.entry_at(index));
  return index < raft.log().base().index || (stamp != 0 && after.stamp() != 0 && stamp != after.stamp());
}

/// `bytes` counts the entries of the whole reply.
LogExcerpt collect_log(const node::Group& group, v1::LogPlace after, bool from_end, std::uint64_t& bytes) {
  const raft::Raft& raft = group.raft();
  if (from_end) {
    after.set_index(group.applied().value);
    after.set_stamp(entry_stamp(raft.entry_at(group.applied())));
  }
  LogExcerpt excerpt;
  v1::GroupLog& log = excerpt.log;
  *log.mutable_log()->mutable_last() = after;
  log.set_is_current(is_current_replica(group));
  if (raft.is_hollow()) return excerpt;
  log.set_is_gone(lacks_continuation(group, after, log.is_current()));
  PAWL_SOMETIMES("archive.node-lacks-the-entries", log.is_gone());
  if (log.is_gone()) return excerpt;
  LogIndex last{after.index()};
  for (; last < group.applied() && !kLogReplyBytes.is_reached_by(bytes); last = last.next()) {
    const raft::Entry& entry = excerpt.entries.emplace_back(*raft.entry_at(last.next()));
    bytes += std::max<std::uint64_t>(entry.bytes, kLogEntryBytesLeast);
    if (entry.command) log.set_time_us(std::max(log.time_us(), microsecond_of(*entry.command)));
  }
  log.set_has_more(last < group.applied());
  if (excerpt.entries.empty()) return excerpt;
  log.mutable_log()->mutable_last()->set_index(last.value);
  log.mutable_log()->mutable_last()->set_stamp(entry_stamp(&excerpt.entries.back()));
  if (log.has_more() || group.is_applying()) return excerpt;
  log.mutable_log()->set_state_hash(state_hash(group.machine()));
  // The writes of one entry can have timestamps a little after its time.
  if (const std::uint64_t clock = group.machine().keys().clock();
      clock <= log.time_us() + kTimestampLeadUsMax)
    log.set_time_us(std::max(log.time_us(), clock));
  return excerpt;
}

}  // namespace

std::vector<LogExcerpt> collect_logs(const v1::ReadLogRequest& request, const node::Node& node, Now now) {
  const Duration doubt = node.group(kFirstGroup).raft().options().election_timeout * kStaleLeaderTimeouts;
  const std::int64_t complete_ns = std::max<std::int64_t>((node.clock_report(now).median - doubt).ns, 0);
  const bool has_recent_news = now.monotonic > node.last_busy_at() + doubt;
  std::vector<LogExcerpt> excerpts;
  std::uint64_t bytes = 0;
  for (const v1::LogPlace& after : request.after()) {
    const node::Group& group = node.group({after.group()});
    v1::GroupLog& log = excerpts.emplace_back(collect_log(group, after, request.from_end(), bytes)).log;
    if (has_recent_news && log.is_current() && !log.is_gone() && !log.has_more())
      log.set_complete_us(static_cast<std::uint64_t>(complete_ns / microseconds(1).ns));
  }
  return excerpts;
}

v1::ReadLogReply encode_logs(const v1::ReadLogRequest& request, std::vector<LogExcerpt> excerpts) {
  const Barrier cut(request.cut_id(), Barrier::Kind::Cut);
  const Barrier end(request.cut_id(), Barrier::Kind::End);
  v1::ReadLogReply reply;
  for (LogExcerpt& excerpt : excerpts) {
    v1::GroupLog& log = *reply.add_groups() = std::move(excerpt.log);
    for (const raft::Entry& entry : excerpt.entries) {
      log.mutable_log()->add_entries(wire::encode_entry(entry));
      if (!entry.command) continue;
      if (!log.has_writes()) log.set_has_writes(has_writes(*entry.command));
      if (request.cut_id() == 0) continue;
      // A time of 0 would mean that the barrier is absent.
      const std::uint64_t time_us = std::max<std::uint64_t>(microsecond_of(*entry.command), 1);
      if (log.cut_us() == 0 && cut.appears_in(*entry.command)) log.set_cut_us(time_us);
      if (end.appears_in(*entry.command)) log.set_end_us(time_us);
    }
  }
  return reply;
}

}  // namespace pawl::recovery
