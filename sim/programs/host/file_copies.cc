#include "sim/programs/host/file_copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "sim/base/user_files.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/programs/host/disk_cache.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

/// Every run copies them to every host of the block.
constexpr std::uintmax_t kCopiedBytesMax = 256U << 20U;
constexpr std::size_t kCopiedFilesMax = 200'000;

/// A project that mounts its own directory must not see the results of its runs, or a replay would differ.
bool is_left_out_of_bind(const fs::path& path) {
  std::error_code error;
  return path.filename() == "pawl-failures" || path.filename() == ".git" ||
         path.extension() == ".textproto" || is_result(path) ||
         fs::equivalent(path, cache_directory(), error);
}

}  // namespace

std::vector<CopiedFile> FileCopies::take() {
  std::ranges::sort(files_, {}, &CopiedFile::name);
  return std::move(files_);
}

void FileCopies::add_named(const fs::path& path, bool is_template) {
  // The blocks that share the host `tool` may each name a file.
  const auto [known, is_new] = named_.try_emplace(path.filename(), path, is_template);
  require_input(known->second == std::pair(path, is_template),
                fmt::format("files: two are called {}", known->first));
  if (is_new) add(path, known->first, is_template);
}

void FileCopies::add(const fs::path& path, const std::string& name, bool is_template) {
  require_input(files_.size() < kCopiedFilesMax,
                fmt::format("files: a block may have {} files", kCopiedFilesMax));
  if (is_of_bind_ && !files_.empty() && fs::is_symlink(path))
    return files_.push_back({.name = name, .content = std::nullopt, .link_target = fs::read_symlink(path)});
  const fs::file_status status = fs::status(path);
  // Some servers refuse data or keys that others can read.
  const bool is_private =
      (status.permissions() & (fs::perms::group_all | fs::perms::others_all)) == fs::perms::none;
  const bool is_executable = (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
  const std::uint32_t mode =
      (is_executable || fs::is_directory(status) ? 0755U : 0644U) & (is_private ? 0700U : 0777U);
  if (!fs::is_directory(status)) return files_.push_back({name, content_of(path), mode, is_template});
  files_.push_back({name, std::nullopt, mode});
  const auto [ancestor, is_new] = ancestors_.insert(fs::canonical(path));
  require_input(is_new, fmt::format("files: {} is a link to a directory that holds it", path.string()));
  for (const auto& entry : fs::directory_iterator(path))
    if (!is_of_bind_ || !is_left_out_of_bind(entry.path()))
      add(entry.path(), name / entry.path().filename(), is_template);
  ancestors_.erase(ancestor);
}

std::string FileCopies::content_of(const fs::path& path) {
  require_input(fs::is_regular_file(path),
                fmt::format("files: {} is not a file or a directory", path.string()));
  require_input((total_ += fs::file_size(path)) <= kCopiedBytesMax,
                is_of_bind_ ? fmt::format("a bind mount is a copy, and may have {} MiB; {} is beyond that",
                                          kCopiedBytesMax >> 20U, path.string())
                            : fmt::format("files: a block may have {} MiB; put large programs on PATH",
                                          kCopiedBytesMax >> 20U));
  // A mounted directory is copied without the outputs, so none of its files can be overwritten.
  const std::string complaint = is_of_bind_ && !files_.empty() ? "" : claim_input(path);
  require_input(complaint.empty(), complaint);
  std::ifstream in(path, std::ios::binary);
  std::string content(fs::file_size(path), '\0');
  require_input(static_cast<bool>(in.read(content.data(), std::ssize(content))),
                fmt::format("files: cannot read {}", path.string()));
  return content;
}

std::vector<CopiedFile> copy_of_bind(const fs::path& path, const std::string& name) {
  FileCopies copies;
  copies.is_of_bind_ = true;
  copies.add(path, name, false);
  return copies.take();
}

}  // namespace pawl::sim::external
