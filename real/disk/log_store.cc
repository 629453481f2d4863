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

Failure damaged(const std::string& path, const journal::Damage& damage) {
  return {kExitDisk,
          fmt::format("the log in {} is damaged: {}; it is sound up to entry {}; nothing was changed. {}",
                      path, damage.what, damage.sound_to.at(kOnlyGroup).value, kDamageAdvice)};
}

Failure of_later_version(const std::string& path, std::string_view what) {
  return {
      kExitDisk,
      fmt::format("{}: {}; start the version that last ran on this folder; nothing was changed", path, what)};
}

}  // namespace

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
  if ((found ? found->logs.size() : found.error().sound_to.size()) > 1)
    return std::unexpected(of_later_version(path, "it holds several groups, which a later version wrote"));
  if (!found) {
    Failure failure = damaged(path, found.error());
    if (was_read) failure.damage = fmt::format("{} ({})", path, found.error().what);
    return std::unexpected(std::move(failure));
  }
  for (const journal::TornArea& torn : found->torn) {
    if (access == Access::Look) break;
    if (auto blank = files->blank(torn); !blank) return std::unexpected(blank.error());
  }
  journal::Journal journal(*found, kSegmentBytes);
  return LogStore(*std::move(files), std::move(journal), std::move(found->logs.at(kOnlyGroup)));
}

std::expected<raft::Boot, Failure> LogStore::boot() {
  const journal::StoredLog log = std::exchange(found_, {});
  raft::Boot boot{.hard = log.hard, .base = log.base, .log = {}, .applied = log.base.index};
  if (!log.members.empty()) {
    auto members = wire::decode_members(log.members);
    if (!members) {
      return std::unexpected(Failure{
          kExitDisk, fmt::format("the log says wrongly who belongs to the cluster: {}; nothing was changed",
                                 members.error().detail)});
    }
    boot.members = *std::move(members);
  }
  boot.log.reserve(log.entries.size());
  for (const auto& [position, bytes] : log.entries) {
    auto entry = wire::decode_entry(bytes);
    std::string wrong;
    if (!entry) wrong = entry.error().detail;
    if (entry && raft::LogPosition{entry->term, entry->index} != position) wrong = "it is another entry";
    if (!wrong.empty()) {
      return std::unexpected(Failure{
          kExitDisk,
          fmt::format("log entry {} was written by another version of pawld, or wrongly: {}; nothing was "
                      "changed",
                      position.index.value, wrong)});
    }
    boot.log.push_back(*std::move(entry));
  }
  return boot;
}

std::expected<void, Failure> LogStore::seal() {
  journal_.seal();
  return write_batch();
}

std::expected<void, Failure> LogStore::write(std::span<const DiskWrite> writes) {
  for (const DiskWrite& write : writes) {
    if (auto added = add(write); !added) return added;
  }
  return write_batch();
}

std::expected<void, Failure> LogStore::add(const DiskWrite& write) {
  const std::string members = write.members ? wire::encode_members(*write.members) : std::string();
  // In this order any beginning of it is a state that this node may have been in.
  std::expected<void, Failure> added;
  if (write.hard) {
    const auto [term, voted_for] = *write.hard;
    added = add({.kind = RecordKind::HardState, .term = term, .number = voted_for.value, .content = {}});
  }
  if (added && write.reset_to) {
    const auto [term, index] = *write.reset_to;
    added = add({.kind = RecordKind::Reset, .term = term, .number = index.value, .content = members});
  }
  if (added && write.truncate_from) {
    added =
        add({.kind = RecordKind::Truncate, .term = {}, .number = write.truncate_from->value, .content = {}});
  }
  for (const auto& [position, bytes] : write.append) {
    if (!added) return added;
    added = add({.kind = RecordKind::Entry,
                 .term = position.term,
                 .number = position.index.value,
                 .content = *bytes});
  }
  if (added && write.compact_to) {
    const auto [term, index] = *write.compact_to;
    added = add({.kind = RecordKind::Base, .term = term, .number = index.value, .content = members});
  }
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
  for (const journal::SegmentId id : journal_.take_surplus(kFreeSegmentsMax)) files_.remove(id);
  return {};
}

std::expected<void, Failure> LogStore::perform(const journal::Journal::Write& write) {
  if (write.makes_segment && !files_.has(write.segment)) {
    if (auto made = files_.make(write.segment); !made) return made;
  }
  return files_.write(write.segment, write.offset, write.bytes);
}

}  // namespace pawl::real
