#include "real/disk/manifest_seal.h"

#include <fmt/format.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/wire/crc32c.h"

namespace pawl::real {
namespace {

using rocksdb::Status;

rocksdb::Env& files() { return *rocksdb::Env::Default(); }

struct Seal {
  std::uint64_t manifest = 0;
  std::uint64_t bytes = 0;
  std::uint64_t checksum = 0;
  auto operator<=>(const Seal&) const = default;

  std::string path(const std::string& folder) const {
    return fmt::format("{}/SEAL-{}-{}-{}", folder, manifest, bytes, checksum);
  }
  std::string manifest_path(const std::string& folder) const {
    return fmt::format("{}/MANIFEST-{:06}", folder, manifest);
  }
};

/// Takes `before` and the number behind it off the beginning of `text`.
bool take(std::string_view& text, std::string_view before, std::uint64_t& number) {
  if (!text.starts_with(before)) return false;
  const auto [end, error] = std::from_chars(text.data() + before.size(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc{};
}

/// Oldest first. There are several if a backup was copied over the folder; the oldest is the backup's.
std::expected<std::vector<Seal>, Status> seals_in(const std::string& folder) {
  std::vector<Seal> seals;
  std::vector<std::string> names;
  // Of a folder that is not there, or not ours to read, whoever opens it next says more.
  const Status listed = files().GetChildren(folder, &names);
  if (!listed.ok() && !listed.IsNotFound()) return std::unexpected(listed);
  for (std::string_view name : names) {
    Seal seal;
    if (take(name, "SEAL-", seal.manifest) && take(name, "-", seal.bytes) && take(name, "-", seal.checksum) &&
        name.empty())
      seals.push_back(seal);
  }
  std::ranges::sort(seals);
  return seals;
}

/// None: an earlier version wrote the folder.
std::expected<std::optional<Seal>, Status> seal_in(const std::string& folder) {
  const auto seals = seals_in(folder);
  if (!seals) return std::unexpected(seals.error());
  return seals->empty() ? std::nullopt : std::optional(seals->front());
}

Status put_down(const Seal& seal, const std::optional<Seal>& before, const std::string& folder) {
  const auto seals = seals_in(folder);
  if (!seals) return seals.error();
  for (const Seal& leftover : *seals) {
    if (leftover == before) continue;
    if (Status removed = files().DeleteFile(leftover.path(folder)); !removed.ok()) return removed;
  }
  const Status named = before ? files().RenameFile(before->path(folder), seal.path(folder))
                              : rocksdb::WriteStringToFile(&files(), {}, seal.path(folder));
  if (!named.ok()) return named;
  std::unique_ptr<rocksdb::Directory> directory;
  const Status opened = files().NewDirectory(folder, &directory);
  return opened.ok() ? directory->Fsync() : opened;
}

}  // namespace

Status seal_manifest(rocksdb::DB& database) {
  const std::string& folder = database.GetName();
  std::vector<std::string> live;
  Seal seal;
  if (Status listed = database.GetLiveFiles(live, &seal.bytes, false); !listed.ok()) return listed;
  for (std::string_view name : live) take(name, "/MANIFEST-", seal.manifest);
  const auto before = seal_in(folder);
  if (!before) return before.error();
  const Seal known = *before && (*before)->manifest == seal.manifest ? **before : Seal{};
  if (known.bytes >= seal.bytes) return {};
  std::string bytes;
  const Status read = rocksdb::ReadFileToString(&files(), seal.manifest_path(folder), &bytes);
  // A compaction has just begun the next manifest, which the next flush seals. Or this one is damaged, which
  // is the scrubber's to say.
  if (read.IsPathNotFound() || (read.ok() && bytes.size() < seal.bytes)) return {};
  if (!read.ok()) return read;
  seal.checksum = wire::crc32c(static_cast<std::uint32_t>(known.checksum),
                               std::string_view(bytes).substr(known.bytes, seal.bytes - known.bytes));
  return put_down(seal, *before, folder);
}

Status check_seal(const std::string& path) {
  const auto seal = seal_in(path);
  if (!seal) return seal.error();
  if (!*seal) return {};
  std::string bytes;
  if (Status read = rocksdb::ReadFileToString(&files(), path + "/CURRENT", &bytes); !read.ok()) return read;
  std::uint64_t current = 0;
  if (std::string_view text = bytes; !take(text, "MANIFEST-", current) || current < (*seal)->manifest)
    return Status::Corruption(path + "/CURRENT", "does not name the sealed manifest or a later one");
  if (current > (*seal)->manifest) return {};
  const std::string manifest = (*seal)->manifest_path(path);
  if (Status read = rocksdb::ReadFileToString(&files(), manifest, &bytes); !read.ok()) return read;
  if (bytes.size() < (*seal)->bytes)
    return Status::Corruption(manifest,
                              fmt::format("truncated to {} of {} bytes", bytes.size(), (*seal)->bytes));
  if (wire::crc32c(0, std::string_view(bytes).substr(0, (*seal)->bytes)) != (*seal)->checksum)
    return Status::Corruption(manifest, "checksum mismatch");
  return {};
}

}  // namespace pawl::real
