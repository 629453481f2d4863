#include "core/recovery/archive_replay.h"

#include <algorithm>
#include <ranges>

#include "core/base/marks.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/archive_index.h"
#include "core/recovery/backup_replay.h"
#include "core/recovery/suspension.h"
#include "core/wire/entry.h"
#include "core/wire/utf8.h"

namespace pawl::recovery {
namespace {

/// The states of all groups at one moment, which are taken as the replay passes it.
struct MomentStates {
  /// With several groups, the barrier of the moment's cut.
  std::optional<Barrier> barrier{};
  std::uint64_t cut_id = 0;
  std::vector<std::optional<BackupReplay::Cut>> groups{};

  void expect_cut(std::uint64_t id) {
    cut_id = id;
    barrier.emplace(id, Barrier::Kind::Cut);
  }
  bool is_complete() const {
    return !groups.empty() && std::ranges::all_of(groups, [](const auto& it) { return it.has_value(); });
  }
};

/// Replays one span. A replay without a goal takes no state, and counts everything as later than the moment.
class SpanReplay {
 public:
  struct Target {
    std::optional<ArchiveGoal> goal{};
    std::uint64_t time_us = UINT64_MAX;
    /// With one group, the moment ends before this entry at the latest.
    LogIndex before{UINT64_MAX};
  };

  SpanReplay(ArchiveReader& reader, const ArchiveSpan& span, Target target, ValueStore& values,
             ArchivedState& result)
      : reader_(reader), span_(span), target_(target), values_(values), result_(result) {}

  Result<> load_base() {
    const Result<> read =
        reader_.read_base(span_.base, [&](const v1::BackupPart& part) { return add_part(part); });
    if (!read) return read;
    if (groups_.empty() || !std::ranges::all_of(groups_, [](const auto& it) { return it.has_value(); }))
      return std::unexpected(reader_.name_of(span_.base) + " is incomplete");
    const store::Version* mark = groups_.front()->machine().keys().find(kSuspensionSpace, kKnownSequences);
    mark_ = mark == nullptr || mark->is_cold() ? 0 : parse_mark(mark->view());
    return span_.moments.empty() ? complete_cut(header_.id()) : Result<>();
  }

  /// Reads the segments below `end_number`, or fewer if the goal allows that.
  Result<> add_segments(std::uint64_t end_number = UINT64_MAX) {
    ArchiveFile file{span_.base.chain, span_.base.number};
    for (std::uint64_t left : span_.block_counts) {
      if (left == 0 || file.number >= end_number || is_done()) break;
      // Blocks beyond the count are damaged, or were written after the segment was indexed.
      const Result<> read = reader_.read_segment(file, [&](const ArchiveBlock& block) -> Result<> {
        if (left == 0 || is_done()) return std::unexpected("the rest is not needed");
        const Result<> added = add_block(block);
        if (added) --left;
        return added;
      });
      if (left > 0 && !is_done()) return read ? std::unexpected(reader_.name_of(file) + " has shrunk") : read;
      ++file.number;
    }
    return {};
  }

  /// Takes the end as the moment if the replay has passed none, and notes the later values.
  void finish() {
    const bool has_passed_moment = moment_.is_complete() || !target_.goal;
    if (target_.goal && !has_passed_moment) moment_.groups.front() = groups_.front()->current();
    if (target_.goal == ArchiveGoal::Export && has_passed_moment && groups_.size() == 1 &&
        !next_.is_complete())
      next_.groups.front() = groups_.front()->current();
    if (target_.goal) hand_over_states();
    if (target_.goal == ArchiveGoal::Export || !has_passed_moment) return;
    for (const auto& group : groups_)
      result_.later.add_group(group->current().state, group->machine(), mark_);
  }

  bool has_moment() const { return moment_.is_complete(); }
  /// The entry that turned out to have a write after the target's time, although its own time is not later.
  std::optional<LogIndex> overshot_entry() const { return overshot_entry_; }
  /// The time up to which the replay has succeeded; 0 before the first moment.
  std::uint64_t good_until_us() const { return good_until_us_; }

 private:
  bool is_done() const {
    const bool needs_next = groups_.size() == 1 || next_.barrier;
    return overshot_entry_ || (target_.goal == ArchiveGoal::Export && moment_.is_complete() &&
                               (!needs_next || next_.is_complete()));
  }

  void begin(const v1::BackupHeader& header) {
    header_ = header;
    groups_.resize(header.groups());
    moment_.groups.resize(header.groups());
    next_.groups.resize(header.groups());
    time_us_ = span_.from_us;
    if (!target_.goal || groups_.size() == 1) return;
    moment_.expect_cut(header.id());
    for (const ArchiveMoment& it : span_.moments) {
      if (it.time_us() <= target_.time_us) {
        moment_.expect_cut(it.cut_id());
        time_us_ = it.time_us();
        if (it.complete_us() > target_.time_us) return;
      } else if (target_.goal == ArchiveGoal::Export) {
        next_.expect_cut(it.cut_id());
        if (it.complete_us() > target_.time_us) return;
      }
    }
  }

  Result<> add_part(const v1::BackupPart& part) {
    if (part.has_header()) {
      begin(part.header());
      return {};
    }
    std::optional<BackupReplay>& group = groups_[part.group()];
    if (!group)
      group.emplace(0, LogIndex{part.checkpoint().index()}, ClusterTime{part.checkpoint().time_ns()},
                    values_);
    for (const v1::BackupRow& row : part.rows())
      if (const Result<> added = group->add_row(row.key(), row.value()); !added) return added;
    for (const std::string& entry : part.entries())
      if (const Result<> added = add_entry(part.group(), entry); !added) return added;
    return part.state_hash().empty() ? Result<>() : group->check_hash(part.state_hash());
  }

  Result<> add_block(const ArchiveBlock& block) {
    if (block.has_header() && block.header().cluster_name() != header_.cluster_name())
      return std::unexpected("it belongs to another cluster than its base");
    is_beyond_base_ = true;
    for (const v1::LogEntries& log : block.logs())
      if (const Result<> added = add_log(log); !added) return added;
    if (block.moment().base() < span_.base.number) return {};
    if (const Result<> completed = complete_cut(block.moment().cut_id()); !completed) return completed;
    good_until_us_ = std::max(block.moment().time_us(), block.moment().complete_us());
    return {};
  }

  Result<> add_log(const v1::LogEntries& log) {
    const std::uint64_t id = log.last().group();
    const auto count = static_cast<std::uint64_t>(log.entries_size());
    if (id >= groups_.size() || log.last().index() < count)
      return std::unexpected("entries belong to no log");
    const BackupReplay& group = *groups_[id];
    // The base already has the first entries of its segments.
    LogIndex index{log.last().index() - count};
    for (const std::string& entry : log.entries()) {
      index = index.next();
      if (index <= group.last_index()) continue;
      if (const Result<> added = add_entry(id, entry); !added) return added;
    }
    return log.state_hash().empty() || index != group.last_index() ? Result<>()
                                                                   : group.check_hash(log.state_hash());
  }

  Result<> add_entry(std::size_t id, std::string_view bytes) {
    const auto entry = wire::decode_entry(bytes);
    if (!entry) return std::unexpected(entry.error().detail);
    BackupReplay& group = *groups_[id];
    if (entry->members && entry->members->level > kSupportedLevel)
      return std::unexpected("it has a later feature level; use a newer version of pawl");
    if (entry->members) note_members(*entry->members, moment_.groups[id].has_value());
    if (!entry->command) return group.apply(*entry);
    if (target_.goal) take_states_before(id, *entry);
    if (target_.goal != ArchiveGoal::Export && (!target_.goal || moment_.groups[id]))
      note_expiring_sequences(group.machine(), entry->command->now);
    const std::uint64_t clock = group.machine().keys().clock();
    if (const Result<> applied = group.apply(*entry); !applied) return applied;
    if (target_.goal && !moment_.groups[id]) {
      if (groups_.size() == 1 && is_beyond_base_ && !overshot_entry_ && clock <= target_.time_us &&
          group.machine().keys().clock() > target_.time_us)
        overshot_entry_ = entry->index;
      return {};
    }
    for (const auto& [sequence, is_rewind] : group.machine().deleted_sequences()) {
      if (target_.goal != ArchiveGoal::Export)
        result_.later.add_sequence(sequence, mark_);
      else if (!next_.groups[id] && (groups_.size() == 1 || next_.barrier))
        result_.deleted.push_back(sequence);
    }
    return {};
  }

  /// The restored state may be from before such a sequence got its time to live.
  void note_expiring_sequences(const machine::StateMachine& machine, ClusterTime now) {
    if (!machine.keys().has_space(store::kSequenceExpiries)) return;
    const auto is_held = [](const store::KeyName&) { return false; };
    for (const store::KeyName& name : machine.keys().lifetimes().expired(now, SIZE_MAX, SIZE_MAX, is_held))
      if (name.space == store::kSequenceExpiries)
        if (const machine::Outcome found = machine.query(machine::SequenceGet{name.key}))
          result_.later.add_sequence(std::get<machine::Found>(*found).sequence, mark_, /*expires=*/true);
  }

  void note_members(const raft::Configuration& members, bool is_after_moment) {
    if (!is_after_moment)
      header_.set_feature_level(std::max<std::uint32_t>(header_.feature_level(), members.level));
    for (const raft::MemberAddress& it : members.addresses)
      if (const std::string address = wire::to_utf8(it.address);
          std::ranges::count(header_.peer_addresses(), address) == 0)
        header_.add_peer_addresses(address);
  }

  void take_states_before(std::size_t id, const raft::Entry& entry) {
    const BackupReplay& group = *groups_[id];
    for (MomentStates* it : {&moment_, &next_})
      if (it->barrier && !it->groups[id] &&
          commits_hold(*entry.command, it->barrier->hold_in(group.machine())))
        it->groups[id] = group.current();
    if (groups_.size() > 1 || !is_beyond_base_) return;
    const std::uint64_t time_us = microsecond_of(*entry.command);
    if (moment_.groups[id]) {
      // Several entries can have the same microsecond.
      if (target_.goal == ArchiveGoal::Export && !next_.groups[id] && time_us > next_time_us_)
        next_.groups[id] = group.current();
    } else if (time_us > target_.time_us || entry.index >= target_.before) {
      moment_.groups[id] = group.current();
      next_time_us_ = std::max(time_us, target_.time_us + 1);
    } else {
      time_us_ = std::max(time_us_, time_us);
    }
  }

  /// The logs now have the second barrier of this cut. A group that has not committed the first one still has
  /// its hold.
  Result<> complete_cut(std::uint64_t cut_id) {
    for (MomentStates* it : {&moment_, &next_})
      for (std::size_t id = 0; it->barrier && it->cut_id == cut_id && id < groups_.size(); ++id) {
        if (it->groups[id]) continue;
        if (it->barrier->hold_in(groups_[id]->machine()) == 0)
          return std::unexpected("the barrier is missing");
        it->groups[id] = groups_[id]->current();
      }
    return {};
  }

  void hand_over_states() {
    result_.header = header_;
    result_.time_us = time_us_;
    for (auto& cut : moment_.groups) {
      result_.states.push_back(std::move(cut->state));
      result_.sequences += cut->sequences;
      result_.keys += cut->keys;
    }
    if (!next_.is_complete()) return;
    for (auto& cut : next_.groups) result_.next_states.push_back(std::move(cut->state));
  }

  ArchiveReader& reader_;
  const ArchiveSpan& span_;
  Target target_;
  ValueStore& values_;
  ArchivedState& result_;

  v1::BackupHeader header_;
  std::vector<std::optional<BackupReplay>> groups_;
  /// As in suspension.h.
  std::uint64_t mark_ = 0;
  bool is_beyond_base_ = false;
  MomentStates moment_;
  std::uint64_t time_us_ = 0;
  MomentStates next_;
  /// With one group, the next moment has the entries up to this time.
  std::uint64_t next_time_us_ = 0;
  std::optional<LogIndex> overshot_entry_;
  std::uint64_t good_until_us_ = 0;
};

std::string unknown_values_warning(const std::string& damage) {
  return damage + ", so the old cluster may have issued more than the last known values show";
}

/// Reads what follows `done` beyond holes and damage.
void add_later_spans(ArchiveIndex& index, ArchiveReader& reader, const ArchiveSpan& done, ValueStore& values,
                     ArchivedState& result) {
  std::uint64_t& complete_us = result.later.complete_us;
  for (const ArchiveFile base : index.bases()) {
    // An earlier base of the same chain cannot reach further, and the last one of an earlier chain reaches
    // furthest. A base without moments was restored without its segments.
    const bool is_last_of_chain = std::ranges::none_of(
        index.bases(), [&](const ArchiveFile& it) { return it.chain == base.chain && it > base; });
    const bool has_unread_segments = base == done.base && done.moments.empty();
    if (base <= done.base && !has_unread_segments && (base.chain == done.base.chain || !is_last_of_chain))
      continue;
    const Result<ArchiveSpan> span = index.span_of(base);
    if (span && !span->moments.empty() && span->until_us <= complete_us) continue;
    Result<> replayed = span ? Result<>() : std::unexpected(span.error());
    if (span) {
      PAWL_SOMETIMES("archive.later-values-lie-beyond-a-hole");
      SpanReplay replay(reader, *span, {}, values, result);
      replayed = replay.load_base();
      if (replayed) {
        replayed = replay.add_segments();
        replay.finish();
        complete_us = std::max(complete_us, replayed ? span->until_us : replay.good_until_us());
      }
      if (replayed && !span->damage.empty()) replayed = std::unexpected(span->damage);
    }
    if (!replayed) result.warnings.push_back(unknown_values_warning(replayed.error()));
  }
}

}  // namespace

Result<ArchivedState> replay_archive(ArchiveReader& reader, std::optional<std::uint64_t> time_us,
                                     ArchiveGoal goal, ValueStore& values) {
  ArchiveIndex index(reader);
  SpanReplay::Target target{.goal = goal, .time_us = time_us.value_or(UINT64_MAX)};
  std::vector<std::string> bad_bases;
  while (true) {
    const Result<ArchiveSpan> span = index.find(time_us);
    if (!span)
      return std::unexpected(bad_bases.empty() ? span.error() : bad_bases.front() + "; " + span.error());
    ArchivedState result;
    SpanReplay replay(reader, *span, target, values, result);
    if (const Result<> loaded = replay.load_base(); !loaded) {
      // An older base leads to the same state.
      bad_bases.push_back(loaded.error());
      index.drop_base(span->base);
      continue;
    }
    const Result<> replayed = span->moments.empty() ? Result<>() : replay.add_segments();
    if (const auto entry = replay.overshot_entry()) {
      PAWL_SOMETIMES("archive.time-lies-within-an-entry");
      target.before = *entry;
      continue;
    }
    // A state is trusted only once a later hash or moment has confirmed it.
    if (!replayed && (!time_us || replay.good_until_us() < *time_us))
      return std::unexpected(replayed.error() + "; " + last_good_moment(replay.good_until_us()));
    replay.finish();
    result.warnings = bad_bases;
    if (goal == ArchiveGoal::Export) return result;
    result.later.complete_us = replayed ? span->until_us : replay.good_until_us();
    if (const std::string& damage = replayed ? span->damage : replayed.error(); !damage.empty())
      result.warnings.push_back(unknown_values_warning(damage));
    add_later_spans(index, reader, *span, values, result);
    if (reader.files().back().chain != index.bases().back().chain)
      result.warnings.push_back(unknown_values_warning("the newest segments have no base"));
    return result;
  }
}

ArchiveCoverage check_archive(ArchiveReader& reader, const std::function<ValueStore&()>& fresh_values) {
  ArchiveIndex index(reader);
  ArchiveCoverage coverage;
  const auto add_damage = [&](const std::string& damage) {
    if (!damage.empty() && std::ranges::count(coverage.damage, damage) == 0)
      coverage.damage.push_back(damage);
  };
  // The next base of the chain that has proved to be sound, and the time up to which it is.
  ArchiveFile next_base;
  std::uint64_t next_until_us = 0;
  for (const ArchiveFile base : std::views::reverse(index.bases())) {
    const Result<ArchiveSpan> span = index.span_of(base);
    add_damage(span ? span->damage : span.error());
    if (!span) continue;
    ArchivedState unused;
    SpanReplay replay(reader, *span, {}, fresh_values(), unused);
    const bool has_next = next_base.chain == base.chain && next_until_us != 0;
    Result<> replayed = replay.load_base();
    const bool is_base_sound = replayed.has_value();
    if (is_base_sound && !span->moments.empty())
      replayed = replay.add_segments(has_next ? next_base.number : UINT64_MAX);
    if (!replayed) add_damage(replayed.error());
    if (!is_base_sound) continue;
    std::uint64_t until_us = replayed ? span->until_us : replay.good_until_us();
    if (has_next) until_us = std::min(until_us, next_until_us);
    if (until_us >= span->from_us) coverage.periods.emplace_back(span->from_us, until_us);
    if (span->moments.empty()) continue;
    next_base = base;
    next_until_us = until_us;
  }
  add_damage(index.check_chain_without_base());
  std::ranges::sort(coverage.periods);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> merged;
  for (const auto& period : coverage.periods) {
    if (merged.empty() || period.first > merged.back().second) merged.push_back(period);
    merged.back().second = std::max(merged.back().second, period.second);
  }
  coverage.periods = std::move(merged);
  return coverage;
}

}  // namespace pawl::recovery
