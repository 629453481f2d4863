#include "sim/pawl/log_files.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/wire/entry.h"
#include "core/wire/members.h"

namespace pawl::sim {
namespace {

using journal::kSectorBytes;
using journal::RecordKind;

constexpr std::size_t kWritesRemembered = 16;
/// With more than these an idle group is carried forward.
constexpr std::size_t kSegmentsMax = 1;
/// Smaller than pawld's limits, so that short runs reach them.
constexpr std::size_t kSharedSegmentsMax = 3;
constexpr std::size_t kFreeSegmentsMax = 2;

/// What is left of a write that did not end.
enum class Tear : std::uint8_t { AnySectors, AnyBlocks, Short };

/// Which of the bytes arrive follows from `lot`.
void write_partly(std::string& file, std::uint64_t offset, std::string_view bytes, std::uint64_t lot) {
  const auto tear = static_cast<Tear>(lot % 3);
  const bool is_by_blocks = tear == Tear::AnyBlocks && bytes.size() > journal::kBlockBytes;
  const std::uint64_t unit = is_by_blocks ? journal::kBlockBytes : kSectorBytes;
  std::uint64_t arrived = 0;
  for (std::uint64_t at = 0; at < bytes.size(); at += unit) {
    if (tear == Tear::Short ? at >= mix(lot) % bytes.size() : mix(lot + at) % 2 == 0) continue;
    PAWL_SOMETIMES("disk.later-bytes-of-a-write-overtake-earlier-ones", arrived < at);
    file.replace(offset + at, unit, bytes.substr(at, unit));
    arrived += unit;
  }
  if (arrived == 0 || arrived == bytes.size()) return;
  PAWL_SOMETIMES("disk.write-is-torn-between-sectors", tear == Tear::AnySectors);
  PAWL_SOMETIMES("disk.write-is-torn-between-blocks", is_by_blocks);
  PAWL_SOMETIMES("disk.write-is-short", tear == Tear::Short);
}

}  // namespace

LogFiles::LogFiles(const raft::HardState& hard, raft::LogPosition base, std::uint64_t segment_bytes)
    : segment_bytes_(segment_bytes), journal_(segment_bytes, {}) {
  raft::LogWrite first;
  first.hard = hard;
  first.compact_to = base;
  write(first);
}

void LogFiles::take_in_idle_groups(std::uint64_t count) {
  for (GroupId group{1}; group.value <= count; group = group.next()) {
    const Term term{group.value};
    journal::StoredLog& log = idle_[group];
    log = {.hard = {term, {1}},
           .base = {term, {7}},
           .members = "its members",
           .entries = {{{term, {8}}, "its entry"}}};
    add({.kind = RecordKind::HardState, .group = group, .term = term, .number = 1, .content = {}});
    add({.kind = RecordKind::Base, .group = group, .term = term, .number = 7, .content = log.members});
    add({.kind = RecordKind::Entry,
         .group = group,
         .term = term,
         .number = 8,
         .content = log.entries[0].bytes});
  }
  finish_batch();
}

void LogFiles::carry_idle_groups() {
  for (const GroupId group : journal_.pinning(kSegmentsMax)) {
    if (!idle_.contains(group)) continue;
    PAWL_SOMETIMES("disk.idle-group-is-carried-forward");
    PAWL_CHECK(journal_.carry(group, idle_.at(group).entries));
  }
}

std::vector<GroupId> LogFiles::take_groups_to_carry() {
  if (journal_.log_bytes() < carry_at_) return {};
  carry_at_ = journal_.log_bytes() + segment_bytes_ / 2;
  return journal_.pinning(kSharedSegmentsMax);
}

void LogFiles::carry(GroupId group, std::span<const journal::StoredEntry> entries) {
  if (journal_.carry(group, entries)) return;
  finish_batch();
  static_cast<void>(journal_.carry(group, entries));
}

void LogFiles::remove_surplus_segments() {
  for (const journal::SegmentId id : journal_.take_surplus(kFreeSegmentsMax)) {
    files_.erase(id);
    std::erase_if(made_, [&](const Made& it) { return it.segment == id; });
  }
}

void LogFiles::write(const raft::LogWrite& log) {
  add(kFirstGroup, log);
  finish_batch();
}

void LogFiles::add(GroupId group, const raft::LogWrite& log) {
  if (!idle_.empty()) carry_idle_groups();
  const std::string members = log.members ? wire::encode_members(*log.members) : std::string();
  const auto record = [&](RecordKind kind, raft::LogPosition at, std::string_view content) {
    add({.kind = kind, .group = group, .term = at.term, .number = at.index.value, .content = content});
  };
  if (log.hard) {
    add({.kind = RecordKind::HardState,
         .group = group,
         .term = log.hard->term,
         .number = log.hard->voted_for.value,
         .content = {}});
  }
  if (log.reset_to) record(RecordKind::Reset, *log.reset_to, members);
  if (log.truncate_from) record(RecordKind::Truncate, {Term{}, *log.truncate_from}, {});
  for (const raft::Entry& entry : log.append)
    record(RecordKind::Entry, {entry.term, entry.index}, wire::encode_entry(entry));
  if (log.compact_to) record(RecordKind::Base, *log.compact_to, members);
}

void LogFiles::add(const journal::Record& record) {
  if (!journal_.has_room(record.content.size())) finish_batch();
  journal_.add(record);
}

void LogFiles::finish_batch() {
  while (const auto write = journal_.next_write()) perform(*write);
}

void LogFiles::perform(const journal::Journal::Write& write) {
  if (write.makes_segment) return make_segment(write.segment);
  std::string& file = files_.at(write.segment);
  const auto batch = journal::batch_of(write.bytes, {write.segment, write.offset / kSectorBytes});
  PAWL_CHECK(batch.has_value());
  made_.push_back({write.segment, write.offset, *batch, file.substr(write.offset, write.bytes.size())});
  if (made_.size() > kWritesRemembered) made_.pop_front();
  file.replace(write.offset, write.bytes.size(), write.bytes);
}

void LogFiles::make_segment(journal::SegmentId id) {
  std::string& file = files_[id];
  file.resize(segment_bytes_);
  journal::fill_blank(file, {id, 0});
}

void LogFiles::tear_batch(std::uint64_t torn) {
  while (const auto write = journal_.next_write()) {
    // Each write follows when the one before it is durable.
    const std::uint64_t kept = torn == 0 ? 0 : mix(torn++);
    if (kept % 10 > 6) {
      perform(*write);
      continue;
    }
    // A new segment gets its name when all of it is durable, and is written to when its name is.
    const bool is_nameless = write->makes_segment && mix(kept) % 2 != 0;
    PAWL_SOMETIMES("disk.crash-loses-the-name-of-a-new-segment", is_nameless);
    if (is_nameless) return;
    if (write->makes_segment) make_segment(write->segment);
    if (kept != 0) write_partly(files_.at(write->segment), write->offset, write->bytes, kept);
    return;
  }
}

std::expected<journal::Recovered, journal::Damage> LogFiles::read(const Files& files,
                                                                  std::uint64_t segment_bytes) {
  journal::SegmentFiles segments{.ids = {}, .segment_bytes = segment_bytes, .read = {}};
  for (const auto& [id, file] : files) segments.ids.push_back(id);
  segments.read = [&](journal::SegmentId id, std::uint64_t offset,
                      std::uint64_t bytes) -> std::expected<std::string_view, std::string> {
    const std::string_view file = files.at(id);
    if (offset + bytes > file.size()) return std::unexpected("the segment is too short");
    return file.substr(offset, bytes);
  };
  return journal::recover(segments);
}

void LogFiles::tear_the_mending(std::uint64_t torn) {
  const auto found = read(files_, segment_bytes_);
  PAWL_CHECK(found.has_value());
  for (const journal::TornArea& area : found->torn) {
    PAWL_SOMETIMES("disk.crash-finds-a-start-that-mends-the-log");
    std::string blank(area.bytes, '\0');
    journal::fill_blank(blank, {area.segment, area.offset / kSectorBytes});
    write_partly(files_.at(area.segment), area.offset, blank, mix(torn));
  }
}

std::map<GroupId, journal::StoredLog> LogFiles::recover() {
  auto found = read(files_, segment_bytes_);
  // A crash tears, it damages nothing.
  PAWL_CHECK(found.has_value());
  PAWL_SOMETIMES("disk.crash-tears-a-batch-of-the-log", !found->torn.empty());
  for (const journal::TornArea& torn : found->torn) {
    const std::span<char> file(files_.at(torn.segment));
    journal::fill_blank(file.subspan(torn.offset, torn.bytes), {torn.segment, torn.offset / kSectorBytes});
  }
  journal_ = journal::Journal(*found, segment_bytes_);
  found_last_ = found->last;
  carry_at_ = 0;
  journal_.seal();
  finish_batch();
  for (const auto& [group, log] : idle_) {
    PAWL_CHECK(found->logs[group] == log);
    found->logs.erase(group);
  }
  PAWL_SOMETIMES("disk.idle-group-outlives-its-first-segment",
                 !idle_.empty() && found->live.front().first > journal::BatchNumber{1});
  return std::move(found->logs);
}

bool LogFiles::is_there(const Made& made) const {
  const std::string_view sector = std::string_view(files_.at(made.segment)).substr(made.offset, kSectorBytes);
  return journal::batch_of(sector, {made.segment, made.offset / kSectorBytes}) == made.batch;
}

bool LogFiles::is_noticed(const Files& damaged) const {
  const auto found = read(damaged, segment_bytes_);
  if (!found) return true;
  // Nothing that counts was damaged, or the node would go on with less than it promised.
  const auto sound = read(files_, segment_bytes_);
  PAWL_CHECK(sound.has_value());
  PAWL_CHECK(found->logs == sound->logs);
  PAWL_CHECK(found->last == sound->last);
  PAWL_CHECK(found->end == sound->end);
  return false;
}

bool LogFiles::lose_what_was_cached() const {
  const auto made = std::ranges::find(made_, found_last_, &Made::batch);
  if (made == made_.end() || !is_there(*made)) return false;
  Files files = files_;
  files.at(made->segment).replace(made->offset, made->before.size(), made->before);
  const bool is_missed = is_noticed(files);
  PAWL_SOMETIMES("disk.write-that-only-a-cache-held-is-missed", is_missed);
  return is_missed;
}

bool LogFiles::suffer(Stream& choices) const {
  if (choices.chance("damage.loses_files", 200'000)) {
    Files files = files_;
    std::erase_if(files, [&](const auto&) { return choices.chance("damage.file_is_lost", 400'000); });
    const bool is_missed = is_noticed(files);
    PAWL_SOMETIMES("disk.lost-file-is-noticed", is_missed);
    return is_missed;
  }
  const auto harm = static_cast<Harm>(choices.choose("damage.kind", 4));
  // Of a write that was lost only a later one tells.
  const bool needs_later = harm == Harm::LostWrite || harm == Harm::MisplacedWrite;
  std::vector<const Made*> struck;
  for (const Made& made : made_)
    if (is_there(made) && (!needs_later || made.batch < made_.back().batch)) struck.push_back(&made);
  if (struck.empty()) return false;
  Files files = files_;
  damage(files, harm, *struck[choices.choose("damage.write", struck.size())], choices);
  const bool is_found = is_noticed(files);
  PAWL_SOMETIMES("disk.rot-is-noticed", harm == Harm::Rot && is_found);
  PAWL_SOMETIMES("disk.zeros-are-noticed", harm == Harm::Zeros && is_found);
  PAWL_SOMETIMES("disk.lost-write-is-noticed", harm == Harm::LostWrite && is_found);
  PAWL_SOMETIMES("disk.misplaced-write-is-noticed", harm == Harm::MisplacedWrite && is_found);
  return is_found;
}

void LogFiles::damage(Files& files, Harm harm, const Made& made, Stream& choices) const {
  std::string& file = files.at(made.segment);
  const std::size_t bytes = made.before.size();
  if (harm == Harm::Rot) {
    // Up to 32 bits in a row.
    const std::uint64_t bit = 8 * made.offset + choices.choose("damage.bit", 8 * bytes);
    const std::uint64_t burst = 1 + choices.choose("damage.burst", 32, 0);
    for (std::uint64_t at = bit; at < bit + burst && at / 8 < file.size(); ++at) {
      const bool is_end = at == bit || at + 1 == bit + burst;
      if (is_end || choices.chance("damage.flips", 500'000))
        file[at / 8] = static_cast<char>(file[at / 8] ^ (1 << (at % 8)));
    }
  } else if (harm == Harm::Zeros) {
    const std::uint64_t sectors = bytes / kSectorBytes;
    const std::uint64_t first = choices.choose("damage.sector", sectors);
    const std::uint64_t count = 1 + choices.choose("damage.sectors", sectors - first);
    file.replace(made.offset + first * kSectorBytes, count * kSectorBytes, count * kSectorBytes, '\0');
  } else {
    const std::string written = file.substr(made.offset, bytes);
    file.replace(made.offset, bytes, made.before);
    if (harm == Harm::LostWrite) return;
    auto other = files.begin();
    std::advance(other, choices.choose("damage.segment", files.size()));
    const std::uint64_t blocks = (segment_bytes_ - bytes) / journal::kBlockBytes + 1;
    const std::uint64_t offset = choices.choose("damage.block", blocks) * journal::kBlockBytes;
    const bool is_same_place = other->first == made.segment && offset == made.offset;
    if (!is_same_place) other->second.replace(offset, bytes, written);
  }
}

}  // namespace pawl::sim
