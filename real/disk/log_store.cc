#include "real/disk/log_store.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/limits.h"
#include "core/wire/members.h"

namespace pawl::real {
namespace {

using journal::RecordKind;

static_assert(journal::batch_bytes(kEntryBytesMax + journal::kRecordHeaderBytes) <
              kSegmentBytes - journal::kBlockBytes);
/// What a busy node needs: the log since the rows were last durable, and segments to change with.
constexpr std::uint64_t kSegmentsAtFirst = 4;
/// Segments that stay to be written again when a member that was away for long has caught up.
constexpr std::size_t kFreeSegmentsMax = 4;
/// Groups that write nothing may keep so many from being used again.
constexpr std::size_t kSegmentsAtRest = 6;
constexpr std::size_t kCarriedAtOnce = 1024;

Failure damaged_log(const std::string& path, const journal::Damage& damage) {
  return {
      kExitDisk,
      fmt::format("the journal in {} is corrupt: {}; it is intact up to entry {}{}; nothing was changed. {}, "
                  "which can also save the intact part of this directory",
                  path, damage.what, damage.sound_to.at(kFirstGroup).value,
                  damage.sound_to.size() > 1 ? " of group 0" : "", kDamageAdvice)};
}

Failure of_later_version(const std::string& path, std::string_view what) {
  return {
      kExitDisk,
      fmt::format("{}: {}; start the pawld version that last used this data directory; nothing was changed",
                  path, what)};
}

}  // namespace

std::expected<raft::Boot, Failure> decode_log(const journal::StoredLog& log) {
  raft::Boot boot{.hard = log.hard, .base = log.base, .log = {}, .applied = log.base.index};
  if (!log.members.empty()) {
    auto members = wire::decode_members(log.members);
    if (!members) {
      return std::unexpected(
          Failure{kExitDisk,
                  fmt::format("the journal contains an invalid cluster membership: {}; nothing was changed",
                              members.error().detail)});
    }
    boot.members = *std::move(members);
  }
  boot.log.reserve(log.entries.size());
  for (const auto& [position, bytes] : log.entries) {
    auto entry = wire::decode_entry(bytes);
    std::string wrong;
    if (!entry) wrong = entry.error().detail;
    if (entry && raft::LogPosition{entry->term, entry->index} != position)
      wrong = "its term or index does not match its journal record";
    if (!wrong.empty()) {
      return std::unexpected(Failure{
          kExitDisk,
          fmt::format(
              "log entry {} is invalid or was written by a different pawld version: {}; nothing was changed",
              position.index.value, wrong)});
    }
    boot.log.push_back(*std::move(entry));
  }
  return boot;
}

std::expected<LogStore, Failure> LogStore::create(const std::string& path) {
  auto files = SegmentFiles::open(path, kSegmentBytes);
  if (!files) return std::unexpected(files.error());
  for (std::uint64_t id = 1; id <= kSegmentsAtFirst; ++id) {
    if (auto made = files->make({id}); !made) return std::unexpected(made.error());
  }
  journal::Journal journal(kSegmentBytes, files->ids());
  LogStore store(*std::move(files), std::move(journal), {});
  // So that a log without a single batch is damaged and not new.
  if (auto added = store.add({.kind = RecordKind::HardState, .term = {}, .content = {}}); !added) {
    return std::unexpected(added.error());
  }
  if (auto written = store.write_batch(); !written) return std::unexpected(written.error());
  return store;
}

LogStore LogStore::discarding() {
  return {std::nullopt, journal::Journal(kSegmentBytes, {journal::SegmentId{1}, journal::SegmentId{2}}), {}};
}

std::expected<LogStore, Failure> LogStore::open(const std::string& path, Access access) {
  auto files = SegmentFiles::open(path, kSegmentBytes, access);
  if (!files) return std::unexpected(files.error());
  // A disk that is not mounted, or does not answer, may be sound tomorrow.
  bool was_read = !files->ids().empty();
  auto found =
      journal::recover({.ids = files->ids(),
                        .segment_bytes = kSegmentBytes,
                        .read = [&](journal::SegmentId id, std::uint64_t offset, std::uint64_t bytes) {
                          auto read = files->read(id, offset, bytes);
                          was_read = was_read && read.has_value();
                          return read;
                        }});
  if (!found && found.error().is_of_later_version)
    return std::unexpected(of_later_version(path, found.error().what));
  if (!found) {
    Failure failure = damaged_log(path, found.error());
    if (was_read) failure.damage = fmt::format("{} ({})", path, found.error().what);
    return std::unexpected(std::move(failure));
  }
  for (const journal::TornArea& torn : found->torn) {
    if (access == Access::Look) break;
    if (auto blank = files->blank(torn); !blank) return std::unexpected(blank.error());
  }
  journal::Journal journal(*found, kSegmentBytes);
  return LogStore(*std::move(files), std::move(journal), std::move(found->logs));
}

std::expected<std::vector<raft::Boot>, Failure> LogStore::boot(std::uint64_t groups) {
  expect_groups(groups);
  std::vector<raft::Boot> boots(groups);
  for (auto& [group, log] : std::exchange(found_, {})) {
    if (group.value >= groups) {
      return std::unexpected(Failure{
          kExitDisk, fmt::format("the journal contains group {}, but the group count in the `members` file "
                                 "is {}: they come from different data directories; nothing was changed",
                                 group.value, groups)});
    }
    auto boot = decode_log(log);
    if (!boot) return std::unexpected(boot.error());
    boots[group.value] = *std::move(boot);
    if (!kept_) continue;
    for (auto& [position, bytes] : log.entries)
      kept_->add(group, {position, std::make_shared<const std::string>(std::move(bytes))});
  }
  return boots;
}

void LogStore::expect_groups(std::uint64_t groups) {
  kept_.reset();
  if (groups > 1) kept_.emplace(groups);
}

std::expected<void, Failure> LogStore::seal() {
  if (!files_) return {};
  journal_.seal();
  return write_batch();
}

std::expected<void, Failure> LogStore::write(std::span<const DiskWrite> writes) {
  if (!files_) return {};
  for (const DiskWrite& write : writes) {
    if (auto added = add(write); !added) return added;
    if (kept_) kept_->take(write);
  }
  if (auto written = write_batch(); !written) return written;
  return kept_ && log_bytes() >= carry_at_ ? carry_forward() : std::expected<void, Failure>();
}

/// Only when most of what lies in the journal counts no more, so that little is written twice.
std::expected<void, Failure> LogStore::carry_forward() {
  carry_at_ = log_bytes() + kSegmentBytes / 2;
  std::size_t count = 0;
  for (const GroupId group : journal_.pinning(kSegmentsAtRest + 2 * kept_->bytes() / kSegmentBytes)) {
    const std::vector<journal::StoredEntry> entries = kept_->of(group);
    if (++count % kCarriedAtOnce != 0 && journal_.carry(group, entries)) continue;
    if (auto written = write_batch(); !written) return written;
    // What does not fit into a batch of its own is more than a group may keep: it will drop some.
    static_cast<void>(journal_.carry(group, entries));
  }
  return write_batch();
}

std::expected<void, Failure> LogStore::add(const DiskWrite& write) {
  const std::string members = write.members ? wire::encode_members(*write.members) : std::string();
  std::expected<void, Failure> added;
  const auto add_one = [&](RecordKind kind, Term term, std::uint64_t number, std::string_view content) {
    if (added)
      added = add({.kind = kind, .group = write.group, .term = term, .number = number, .content = content});
  };
  // In this order any beginning of it is a state that this node may have been in.
  if (write.hard) add_one(RecordKind::HardState, write.hard->term, write.hard->voted_for.value, {});
  if (write.reset_to) add_one(RecordKind::Reset, write.reset_to->term, write.reset_to->index.value, members);
  if (write.truncate_from) add_one(RecordKind::Truncate, {}, write.truncate_from->value, {});
  for (const auto& [position, bytes] : write.append)
    add_one(RecordKind::Entry, position.term, position.index.value, *bytes);
  if (write.compact_to)
    add_one(RecordKind::Base, write.compact_to->term, write.compact_to->index.value, members);
  return added;
}

std::expected<void, Failure> LogStore::add(const journal::Record& record) {
  if (!journal_.has_room(record.content.size())) {
    if (auto written = write_batch(); !written) return written;
  }
  journal_.add(record);
  return {};
}

std::expected<void, Failure> LogStore::write_batch() {
  while (const auto write = journal_.next_write()) {
    auto done = perform(*write);
    while (!done && done.error().lacks_room && wait_for_room_ && wait_for_room_()) done = perform(*write);
    if (!done) return done;
  }
  for (const journal::SegmentId id : journal_.take_surplus(kFreeSegmentsMax)) files_->remove(id);
  return {};
}

std::expected<void, Failure> LogStore::perform(const journal::Journal::Write& write) {
  if (write.makes_segment) return files_->make(write.segment);
  return files_->write(write.segment, write.offset, write.bytes);
}

}  // namespace pawl::real
