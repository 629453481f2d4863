#include "real/disk/folder_marks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <system_error>

namespace pawl::real {
namespace {

constexpr const char* kFile = "marks";
constexpr const char* kLock = "LOCK";

/// Empty if there is no such file.
std::string mark_of(const std::string& path) {
  struct statx about{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &about) != 0) return {};
  return fmt::format("{}/{}.{}", about.stx_ino, about.stx_btime.tv_sec, about.stx_btime.tv_nsec);
}

/// Of the files by their names in the folder.
std::map<std::string, std::string> marks_of(const Folder& folder) {
  std::map<std::string, std::string> marks{{kLock, mark_of(folder.path_of(kLock))}};
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder.log_path(), error), end; !error && file != end;
       file.increment(error)) {
    const std::string name = "log/" + file->path().filename().string();
    marks.emplace(name, mark_of(folder.path_of(name)));
  }
  return marks;
}

}  // namespace

bool has_moved(const Folder& folder) {
  const auto text = read_file(folder.path_of(kFile));
  if (!text || !*text) return false;
  const std::map<std::string, std::string> now = marks_of(folder);
  std::istringstream lines(**text);
  bool knows_itself = false;
  for (std::string name, mark; lines >> name >> mark;) {
    if (name == kFile) {
      if (mark != mark_of(folder.path_of(kFile))) return true;
      knows_itself = true;
      continue;
    }
    const auto file = now.find(name);
    // Segments that were used no more are removed, and their names never come again.
    if (file == now.end() ? name == kLock : file->second != mark) return true;
  }
  return !knows_itself;
}

std::expected<void, Failure> doubt_place(const Folder& folder) {
  return folder.write(kFile, "in question\n");
}

std::expected<void, Failure> mark_place(const Folder& folder) {
  std::string text;
  for (const auto& [name, mark] : marks_of(folder)) text += fmt::format("{} {}\n", name, mark);
  const auto own_line = [&] { return fmt::format("{} {}\n", kFile, mark_of(folder.path_of(kFile))); };
  const auto before = read_file(folder.path_of(kFile));
  if (before && *before && **before == text + own_line()) return {};
  if (const auto written = folder.write(kFile, text); !written) return written;
  // Only a file that is there has a mark. Without this line the folder is in question.
  std::ofstream(folder.path_of(kFile), std::ios::app) << own_line();
  return {};
}

}  // namespace pawl::real
