#include "sim/linux/disk/disk_image.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kSectorSize = 512;

enum DataFate : std::uint8_t {
  kAllLost,
  kAllKept,
  /// Each overwritten sector is old or new, and appended data ends at any sector boundary.
  kTorn,
  /// The file has its new size, but each appended sector may hold zeros.
  kWithHoles,
};

std::uint64_t sectors_for(std::uint64_t size) { return (size + kSectorSize - 1) / kSectorSize; }

void tear(FileContent& durable, const FileContent& newest, const FileUpdate& update, DataFate fate,
          Stream& choices) {
  const std::uint64_t old_size = std::min({durable.size(), update.shortest, newest.size()});
  durable.resize(old_size);
  std::uint64_t size = newest.size();
  if (fate == kTorn) {
    const std::uint64_t first = old_size / kSectorSize;
    const std::uint64_t kept = choices.choose("disk.sectors_appended", sectors_for(size) - first + 1, 0);
    size = std::clamp((first + kept) * kSectorSize, old_size, size);
  }
  durable.resize(size);
  const auto take = [&](std::uint64_t begin, std::uint64_t end, bool is_certain) {
    if (begin >= end) return;
    const std::string bytes = newest.read(begin, end - begin);
    if (bytes != durable.read(begin, end - begin) &&
        (is_certain || choices.chance("disk.sector_kept", 500'000)))
      durable.write(begin, bytes);
  };
  std::uint64_t at = 0;
  for (const auto& [offset, bytes] : update.ranges) {
    for (at = std::max(at, offset - offset % kSectorSize); at < offset + bytes.size(); at += kSectorSize) {
      take(at, std::min(at + kSectorSize, old_size), false);
      take(std::max(at, old_size), std::min(at + kSectorSize, size), fate == kTorn);
    }
  }
}

void keep_some_data(FileContent& durable, const UnsyncedFile& file, const UnsyncedChanges& changes,
                    Stream& choices, std::vector<Loss>& losses) {
  const FileUpdate& update = file.update;
  FileContent newest = durable;
  newest.apply(update);
  if (newest == durable && update.shortest >= durable.size()) return;
  const std::uint64_t last_fate = changes.rules == FileSystem::Posix ? kWithHoles : kTorn;
  DataFate fate = changes.survivors == Survivors::All ? kAllKept : kAllLost;
  if (changes.survivors == Survivors::Drawn)
    fate = static_cast<DataFate>(choices.choose("disk.unsynced_data", last_fate + 1, kAllLost));
  if (fate == kAllKept) {
    durable = std::move(newest);
    return;
  }
  if (fate != kAllLost) tear(durable, newest, update, fate, choices);
  add_lost_data(file, durable, fate == kAllLost ? DataLoss::Whole : DataLoss::Torn, losses);
}

void keep_or_zero(FileContent& durable, const UnsyncedFile& file, Survivors survivors, Stream& choices,
                  std::vector<Loss>& losses) {
  if (survivors == Survivors::All) return;
  if (survivors == Survivors::Drawn && !choices.chance("disk.write_back_lost", 500'000)) return;
  for (const auto& [offset, bytes] : file.update.ranges)
    durable.write(offset, std::string(bytes.size(), '\0'));
  add_lost_data(file, durable, DataLoss::Whole, losses);
}

/// Any prefix, and under POSIX rules half of the time any subset that keeps the changes of each name in
/// order.
std::vector<NameChange> surviving_names(std::vector<NameChange> changes, FileSystem rules, Stream& choices) {
  if (changes.empty()) return {};
  if (rules == FileSystem::Ext4 || changes.size() == 1 || !choices.chance("disk.names_reordered", 500'000)) {
    changes.resize(choices.choose("disk.names_kept", changes.size() + 1, 0));
    return changes;
  }
  std::vector<bool> is_kept;
  while (is_kept.size() < changes.size()) is_kept.push_back(choices.chance("disk.name_kept", 500'000));
  mark_predecessors(changes, rules, is_kept);
  std::vector<NameChange> kept;
  for (std::size_t i = 0; i < changes.size(); ++i)
    if (is_kept[i]) kept.push_back(std::move(changes[i]));
  return kept;
}

/// The changes that have only made a temporary file and removed it again. Without both, nothing is different.
std::set<std::uint64_t> cancelling_changes(const std::vector<NameChange>& undone) {
  std::map<std::tuple<FileId, std::string, FileId>, std::uint64_t> creations;
  std::set<std::uint64_t> numbers;
  for (const NameChange& change : undone) {
    if (change.edits.size() != 1) continue;
    const NameEdit& edit = change.edits.front();
    if (edit.after) {
      creations[{edit.directory, edit.name, edit.after->file}] = change.number;
    } else if (edit.before) {
      const auto creation = creations.find({edit.directory, edit.name, edit.before->file});
      if (creation != creations.end()) numbers.insert({creation->second, change.number});
    }
  }
  return numbers;
}

std::set<FileId> ids_in(const DirectoryTree& tree, DirectoryEntry::Kind kind) {
  std::set<FileId> files;
  for (const auto& [path, entry] : paths_in(tree))
    if (entry.kind == kind) files.insert(entry.file);
  return files;
}

/// Forgets the sectors that the node has rewritten or removed, because no sound copy of those exists.
void forget_rewritten_sectors(DiskImage& image) {
  std::erase_if(image.corrupt_sectors, [&](const CorruptSector& sector) {
    const auto content = image.contents.find(sector.file);
    return content == image.contents.end() ||
           content->second.read(sector.offset, sector.corrupt.size()) != sector.corrupt;
  });
}

/// Without the zeros at its end, with which servers reserve space.
std::uint64_t used_size(const FileContent& content) {
  return content.data_end() == 0 ? content.size() : std::min(content.size(), content.data_end());
}

/// Sets the defect and the corrupt bytes, which always differ from the sound ones.
void spoil_sector(CorruptSector& sector, const FileContent& content, Stream& choices) {
  enum Kind : std::uint8_t { kFlipped, kZeroed, kMisdirected, kKindCount };
  const std::uint64_t kind = choices.choose("disk.damage_kind", kKindCount, kFlipped);
  const std::size_t size = sector.sound.size();
  sector.corrupt = sector.sound;
  if (kind == kZeroed) {
    sector.corrupt.assign(size, '\0');
    sector.defect = "is zeroed";
  } else if (kind == kMisdirected && content.size() >= kSectorSize) {
    const std::size_t source = choices.choose("disk.damage_source", used_size(content) / kSectorSize, 0);
    sector.corrupt = content.read(source * kSectorSize, size);
    sector.defect = "holds the data of another sector";
  }
  if (sector.corrupt != sector.sound) return;
  const std::size_t bit = choices.choose("disk.damage_bit", size * 8, 0);
  char& byte = sector.corrupt[bit / 8];
  byte = static_cast<char>(static_cast<unsigned char>(byte) ^ 1U << bit % 8);
  sector.defect = "has a flipped bit";
}

}  // namespace

void DiskImage::apply(DiskWrite&& write) {
  for (const auto& [file, update] : write.files) {
    contents[file].apply(update);
    last_file = std::max(last_file, file);
  }
  for (const NameChange& change : write.names) {
    if (!applied_changes.insert(change.number).second) continue;
    apply_change(change, tree);
    last_change = std::max(last_change, change.number);
    for (const NameEdit& edit : change.edits)
      last_file = std::max({last_file, edit.directory, edit.after ? edit.after->file : 0});
  }
  if (!write.metadata.empty()) metadata = std::move(write.metadata);
  for (const FileId file : write.deleted) contents.erase(file);
}

// What an interrupted sync would have written is among the unsynced changes.
void DiskImage::crash(const DiskWrite*, Stream& run_choices) {
  UnsyncedChanges changes = std::exchange(unsynced, {});
  Stream own_choices(changes.survival_seed.value_or(0), "survivors");
  Stream& choices = changes.survival_seed ? own_choices : run_choices;
  std::erase_if(changes.names,
                [&](const NameChange& change) { return applied_changes.contains(change.number); });
  std::vector<NameChange> possible = changes.names;
  std::erase_if(possible,
                [&](const NameChange& change) { return change.number >= changes.first_impossible_name; });
  if (changes.survivors == Survivors::None) possible.clear();
  if (changes.survivors == Survivors::Drawn)
    possible = surviving_names(std::move(possible), changes.rules, choices);
  apply({.names = std::move(possible), .metadata = std::move(changes.metadata)});
  losses.clear();
  std::erase_if(changes.names,
                [&](const NameChange& change) { return applied_changes.contains(change.number); });
  const std::set<std::uint64_t> cancelling = cancelling_changes(changes.names);
  for (const NameChange& change : changes.names)
    if (!cancelling.contains(change.number))
      losses.push_back(undone_name(change, changes.rules, changes.syncing_names.contains(change.number)));
  applied_changes.clear();
  const std::set<FileId> files = ids_in(tree, DirectoryEntry::Kind::File);
  const std::set<FileId> directories = ids_in(tree, DirectoryEntry::Kind::Directory);
  std::erase_if(contents, [&](const auto& each) { return !files.contains(each.first); });
  std::erase_if(tree, [&](const auto& each) {
    return each.first != kRootDirectory && !directories.contains(each.first);
  });
  for (const auto& [id, file] : changes.unmarked)
    if (files.contains(id)) keep_or_zero(contents[id], file, changes.survivors, choices, losses);
  for (const auto& [id, file] : changes.files)
    if (files.contains(id)) keep_some_data(contents[id], file, changes, choices, losses);
  forget_rewritten_sectors(*this);
  was_repaired = changes.has_refused_corruption;
  if (!was_repaired) return;
  for (const CorruptSector& sector : std::exchange(corrupt_sectors, {}))
    contents[sector.file].write(sector.offset, sector.sound);
}

bool DiskImage::suffer(Stream& choices) {
  // Otherwise a node that refuses corrupt data might never start again.
  if (was_repaired) return false;
  std::vector<FileId> files;
  for (const FileId id : ids_in(tree, DirectoryEntry::Kind::File))
    if (contents[id].size() > 0 && !(metadata.contains(id) && metadata.at(id).is_unchanged_copy))
      files.push_back(id);
  if (files.empty()) return false;
  const FileId file = files[choices.choose("disk.damage_file", files.size(), 0)];
  FileContent& content = contents[file];
  const std::size_t sectors = sectors_for(used_size(content));
  const std::size_t offset = choices.choose("disk.damage_sector", sectors, 0) * kSectorSize;
  const auto is_same = [&](const CorruptSector& each) { return each.file == file && each.offset == offset; };
  if (std::ranges::any_of(corrupt_sectors, is_same)) return true;
  CorruptSector& sector = corrupt_sectors.emplace_back();
  sector.file = file;
  sector.offset = offset;
  sector.sound = content.read(offset, kSectorSize);
  spoil_sector(sector, content, choices);
  content.write(offset, sector.corrupt);
  return true;
}

std::vector<std::string> DiskImage::describe_corruption() const {
  std::vector<std::string> lines;
  if (was_repaired) lines.emplace_back("its corrupt sectors have been restored from a sound copy");
  for (const CorruptSector& sector : corrupt_sectors)
    for (const auto& [path, entry] : paths_in(tree))
      if (entry.file == sector.file)
        lines.push_back(
            fmt::format("corruption: the sector at byte {} of {} {}", sector.offset, path, sector.defect));
  return lines;
}

}  // namespace pawl::sim::external
