// A file of the cache has the size and the hash of an index, the index in CBOR, and from the next multiple of
// the block size on the blocks of all files that are not zero.

#include "sim/programs/host/disk_cache.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "core/base/digest.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/disk/scratch_space.h"
#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kCachedDiskPrefix = "prepared-";
/// The newest disk stays even if it is larger.
constexpr std::uint64_t kCacheBytesMax = std::uint64_t{4} << 30U;
using CacheHeader = std::array<std::uint64_t, 2>;

/// This build of the simulator, the kernel, the user, and the features of the CPU.
Json description_of_machine() {
  static const std::string own = content_hash("/proc/self/exe");
  utsname system{};
  uname(&system);
  std::string features;
  for (std::ifstream cpus("/proc/cpuinfo"); std::getline(cpus, features) && !features.starts_with("flags");) {
  }
  return {own, system.release, geteuid(), features};
}

Json description_of_container(const Container& container) {
  const ContainerSettings& settings = container.settings;
  Json description{container.image->digest,  container.environment,     container.script_directory,
                   container.names.hostname, settings.is_read_only,     settings.user.users,
                   settings.user.groups,     settings.user.more_groups, container.directory};
  for (const ContainerMount& mount : settings.mounts)
    description.push_back({mount.place, mount.kind, mount.is_read_only});
  for (const auto& [resource, limit] : settings.limits)
    description.push_back({resource, limit.rlim_cur, limit.rlim_max});
  return description;
}

Digest cache_key(const HostSet& cluster, std::uint32_t index, const std::string& work) {
  const HostSetup& host = cluster.hosts[index];
  Json key{description_of_machine(),
           index,
           host.index,
           work,
           host.prepare_time.ns,
           host.environment,
           host.peers.has_value(),
           host.peers.value_or(""),
           host.mounts,
           host.directories,
           host.has_local_clients,
           cluster.server_count,
           cluster.machine.cpu_count,
           cluster.machine.file_system,
           cluster.machine.disk_size.value_or(UINT64_MAX),
           cluster.wall_offset.ns,
           cluster.environment,
           cluster.real_paths};
  for (const HostSetup& each : cluster.hosts) key.push_back({each.name, each.aliases, each.networks});
  if (host.container) key.push_back(description_of_container(*host.container));
  Hasher contents;
  for (const CopiedFile& file : host.files ? std::span(*host.files) : std::span<const CopiedFile>()) {
    key.push_back({file.name, file.mode, file.is_template, file.content.has_value(), file.link_target,
                   file.owner.user, file.owner.group});
    if (file.content) contents.add(*file.content);
  }
  std::string bytes;
  Json::to_cbor(key, bytes);
  return contents.add(bytes).finish();
}

Json index_of_disk(const DiskImage& image, const RealInputs& inputs) {
  Json index{{"last_file", image.last_file}, {"last_change", image.last_change}};
  for (const auto& [path, input] : inputs)
    index["inputs"].push_back({path, input.is_listed, input.state, input.identity, input.content});
  for (const auto& [directory, entries] : image.tree) {
    index["directories"].push_back(directory);
    for (const auto& [name, entry] : entries)
      index["names"].push_back(
          {directory, name, entry.kind, entry.file, entry.link_target, entry.is_link_to_disk});
  }
  for (const auto& [id, file] : image.metadata)
    index["metadata"].push_back({id, file.mode, file.times.born, file.times.accessed, file.times.modified,
                                 file.times.changed, file.allocated.ends, file.owner.user, file.owner.group,
                                 file.is_unchanged_copy});
  for (const auto& [id, content] : image.contents)
    index["contents"].push_back({id, content.size(), content.differences({}).ends});
  return index;
}

/// `blocks` lie in `mapping`. Nothing if they are too few.
std::optional<DiskImage> disk_of_index(const Json& index, const std::shared_ptr<const char>& mapping,
                                       std::string_view blocks) {
  using Ends = decltype(WrittenRanges::ends);
  DiskImage image{.last_file = index["last_file"], .last_change = index["last_change"]};
  for (const FileId directory : member(index, "directories")) image.tree[directory];
  for (const Json& row : member(index, "names"))
    image.tree[row[0]][row[1]] = {row[2], row[3], row[4], row[5]};
  for (const Json& row : member(index, "metadata"))
    image.metadata[row[0]] = {
        row[1], {row[2], row[3], row[4], row[5]}, {row[6].get<Ends>()}, {row[7], row[8]}, row[9]};
  for (const Json& row : member(index, "contents")) {
    FileContent& content = image.contents[row[0]];
    content.resize(row[1]);
    for (const auto& [begin, end] : row[2].get<Ends>()) {
      if (blocks.size() < end - begin) return std::nullopt;
      for (std::uint64_t at = begin; at < end; at += kDiskBlockSize, blocks.remove_prefix(kDiskBlockSize))
        content.set_block(at, {mapping, reinterpret_cast<const FileContent::Block*>(blocks.data())});
    }
  }
  return image;
}

bool write_cached_disk(std::FILE* out, const DiskImage& image, const RealInputs& inputs) {
  std::string head;
  Json::to_cbor(index_of_disk(image, inputs), head);
  const CacheHeader header{head.size(), Hasher().add(head).finish().low};
  head.insert(0, reinterpret_cast<const char*>(header.data()), sizeof header);
  head.resize(blocks_around({0, head.size()}).end);
  std::fwrite(head.data(), 1, head.size(), out);
  for (const auto& [id, content] : image.contents)
    for (const auto& [begin, end] : content.differences({}).ends)
      for (std::uint64_t at = begin; at < end && std::ferror(out) == 0; at += kDiskBlockSize)
        std::fwrite(content.block_at(at), 1, kDiskBlockSize, out);
  // The blocks have no checksum, so they must be durable before the file has its name.
  return std::fflush(out) == 0 && std::ferror(out) == 0 && fdatasync(fileno(out)) == 0;
}

void trim_cache(const std::filesystem::path& newest) {
  std::error_code error;
  std::multimap<std::filesystem::file_time_type, std::filesystem::path, std::greater<>> disks;
  for (const auto& entry : std::filesystem::directory_iterator(newest.parent_path(), error))
    if (entry.path().filename().native().starts_with(kCachedDiskPrefix))
      disks.emplace(entry.last_write_time(error), entry.path());
  std::uint64_t total = 0;
  for (const auto& [used, path] : disks) {
    const std::uintmax_t size = std::filesystem::file_size(path, error);
    if (!error && (total += size) > kCacheBytesMax && path != newest) std::filesystem::remove(path, error);
  }
}

}  // namespace

std::filesystem::path cache_directory() {
  if (const char* const own = std::getenv("PAWL_SIM_CACHE")) return own;
  if (const char* const usual = std::getenv("XDG_CACHE_HOME"); usual != nullptr && *usual == '/')
    return std::filesystem::path(usual) / "pawl-sim";
  const char* const home = std::getenv("HOME");
  return home != nullptr && *home == '/' ? std::filesystem::path(home) / ".cache/pawl-sim" : "";
}

std::string identity_of_hosts(const HostSet& cluster) {
  Hasher all;
  for (std::uint32_t index = 0; index < cluster.hosts.size(); ++index) {
    const Digest key = cache_key(cluster, index, cluster.hosts[index].command);
    all.add(key.low).add(key.high);
    // What `prepare` has left depends on real files that a run need not look at again.
    for (const auto& [id, content] : cluster.first_disks[index].contents)
      for (const auto& [begin, end] : content.differences({}).ends) all.add(content.read(begin, end - begin));
  }
  return digest_text(all.finish());
}

CachedDisk::CachedDisk(const HostSet& cluster, std::uint32_t index, const std::string& work)
    : path_(cache_directory()) {
  if (path_.empty()) return;
  remove_abandoned_directories(path_);
  path_ /= std::string(kCachedDiskPrefix) + digest_text(cache_key(cluster, index, work));
}

std::optional<DiskImage> CachedDisk::load() const {
  const FileDescriptor file(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (fstat(file.get(), &status) != 0 || std::cmp_less(status.st_size, kDiskBlockSize)) return std::nullopt;
  const auto size = static_cast<std::size_t>(status.st_size);
  void* const address = mmap(nullptr, size, PROT_READ, MAP_SHARED, file.get(), 0);
  if (address == MAP_FAILED) return std::nullopt;
  const std::shared_ptr<const char> mapping(static_cast<const char*>(address),
                                            [=](const char*) { munmap(address, size); });
  const std::string_view bytes(mapping.get(), size);
  CacheHeader header{};
  std::memcpy(header.data(), bytes.data(), sizeof header);
  const std::string_view head = bytes.substr(sizeof header, header[0]);
  if (Hasher().add(head).finish().low != header[1]) return std::nullopt;
  const Json index = Json::from_cbor(head);
  RealInputs inputs;
  for (const Json& row : member(index, "inputs")) inputs[row[0]] = {row[1], row[2], row[3], row[4]};
  if (!are_unchanged(inputs)) return std::nullopt;
  futimens(file.get(), nullptr);
  return disk_of_index(index, mapping,
                       bytes.substr(std::min(size, blocks_around({0, sizeof header + head.size()}).end)));
}

void CachedDisk::store(const DiskImage& image, const RealInputs& inputs) const {
  if (path_.empty()) return;
  std::error_code error = create_result_directory(path_.parent_path());
  std::uint64_t size = 0;
  for (const auto& [id, content] : image.contents)
    for (const auto& [begin, end] : content.differences({}).ends) size += end - begin;
  // The runs may need the same file system.
  if (std::filesystem::space(path_.parent_path(), error).available / 4 < size) return;
  std::optional<LockedDirectory> work;
  try {
    work.emplace(path_.parent_path());
  } catch (const CannotSimulate&) {
    return;
  }
  const std::filesystem::path partial = work->path() / "disk";
  // Only its owner can read such a file.
  std::FILE* const out = fdopen(open(partial.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600), "w");
  if (out == nullptr) return;
  const bool is_written = write_cached_disk(out, image, inputs);
  if (std::fclose(out) == 0 && is_written) std::filesystem::rename(partial, path_, error);
  trim_cache(path_);
}

}  // namespace pawl::sim::external
