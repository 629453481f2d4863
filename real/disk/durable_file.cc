#include "real/disk/durable_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace pawl::real {

Failure cannot(std::string_view verb, const std::string& path, int exit_code) {
  return {exit_code, fmt::format("cannot {} {}: {}", verb, path, std::strerror(errno))};
}

std::expected<void, Failure> sync_folder(const std::string& path, int exit_code) {
  const int folder = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return std::unexpected(cannot("open", path, exit_code));
  const bool is_synced = ::fsync(folder) == 0;
  const Failure failure = cannot("sync", path, exit_code);
  ::close(folder);
  if (!is_synced) return std::unexpected(failure);
  return {};
}

std::expected<void, Failure> sync_parents(const std::string& path) {
  std::error_code error;
  std::filesystem::path directory = std::filesystem::canonical(path, error);
  struct stat own{};
  if (error || ::stat(directory.c_str(), &own) != 0) return std::unexpected(cannot("resolve", path));
  while (directory.has_relative_path()) {
    directory = directory.parent_path();
    struct stat parent{};
    if (::stat(directory.c_str(), &parent) != 0 || parent.st_dev != own.st_dev) break;
    // Permissions or a sandbox may keep this process from opening an ancestor.
    const int probe = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (probe < 0 && (errno == EACCES || errno == EPERM)) continue;
    if (probe >= 0) ::close(probe);
    if (auto synced = sync_folder(directory, kExitCannotCreate); !synced) return synced;
  }
  return {};
}

std::expected<void, Failure> write_durably(const std::string& folder, const std::string& path,
                                           const std::string& text) {
  const std::string next = path + ".next";
  const int file = ::open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return std::unexpected(cannot("create", next));
  const ssize_t written = ::write(file, text.data(), text.size());
  if (written >= 0 && static_cast<std::size_t>(written) < text.size()) errno = ENOSPC;
  const bool is_written = written == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
  const Failure failure = cannot("write", next);
  ::close(file);
  if (!is_written) {
    ::unlink(next.c_str());
    return std::unexpected(failure);
  }
  if (::rename(next.c_str(), path.c_str()) != 0) return std::unexpected(cannot("rename", next));
  return sync_folder(folder, kExitCannotCreate);
}

std::expected<void, Failure> act_as_owner_of(const std::string& path) {
  struct stat directory{};
  if (::getuid() != 0 || ::seteuid(0) != 0 || ::stat(path.c_str(), &directory) != 0) return {};
  if (::setegid(directory.st_uid == 0 ? ::getgid() : directory.st_gid) == 0 &&
      ::seteuid(directory.st_uid) == 0)
    return {};
  return std::unexpected(cannot("act as the owner of", path));
}

}  // namespace pawl::real
