#include "real/disk/unfinished_recovery.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/disk/durable_file.h"

namespace pawl::real {
namespace {

std::string unfinished_mark_in(const std::string& directory) { return directory + '/' + kUnfinishedFile; }

}  // namespace

bool is_unfinished(const std::string& directory) {
  return !directory.empty() && ::access(unfinished_mark_in(directory).c_str(), F_OK) == 0;
}

std::expected<void, Failure> refuse_if_unfinished(const std::string& directory) {
  if (!is_unfinished(directory)) return {};
  return std::unexpected(Failure{
      kExitData, fmt::format("a restore or recovery into {} has not finished; run that command again, and "
                             "keep its sources until it succeeds; nothing was changed",
                             directory)});
}

std::expected<void, Failure> mark_unfinished(const std::string& directory) {
  // It is empty, so that it needs no space on a full disk.
  const std::string path = unfinished_mark_in(directory);
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return std::unexpected(cannot("create", path));
  ::close(file);
  if (auto synced = sync_folder(directory, kExitCannotCreate); !synced) return synced;
  return sync_parents(directory);
}

std::expected<void, Failure> mark_finished(const std::string& directory) {
  const std::string path = unfinished_mark_in(directory);
  if (::unlink(path.c_str()) != 0) return std::unexpected(cannot("remove", path));
  return sync_folder(directory, kExitCannotCreate);
}

}  // namespace pawl::real
