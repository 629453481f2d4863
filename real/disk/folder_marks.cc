#include "real/disk/folder_marks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "real/disk/durable_file.h"
#include "real/disk/journal_end.h"

namespace pawl::real {
namespace {

constexpr const char* kFile = "marks";
constexpr const char* kLock = "LOCK";
constexpr const char* kDirectory = ".";
/// The back end writes it once, so a new modification time reveals a copy that does not preserve times.
constexpr const char* kConstantFile = "rows/IDENTITY";
/// A new segment is synced and renamed after it is written, which advances only its change time.
constexpr std::int64_t kRenameDelayNs = 10'000'000'000;

/// What doubt_place() records. Anything else stands for Provenance::Copied.
struct Doubt {
  Provenance provenance;
  const char* name;
};
constexpr auto kDoubts = std::to_array<Doubt>({{Provenance::Overwritten, "overwritten"},
                                               {Provenance::Fresh, "fresh"},
                                               {Provenance::Touched, "touched"}});

struct FileStamp {
  /// "INODE/BIRTH-TIME"; empty if there is no such file.
  std::string mark;
  /// "/BIRTH-TIME"; empty if the file system keeps none.
  std::string birth;
  std::int64_t modified_ns = 0;
  std::int64_t changed_ns = 0;
};

FileStamp stamp_of(const Folder& folder, const std::string& name) {
  struct statx about{};
  constexpr unsigned kWanted = STATX_INO | STATX_BTIME | STATX_MTIME | STATX_CTIME;
  if (::statx(AT_FDCWD, folder.path_of(name).c_str(), 0, kWanted, &about) != 0) return {};
  const auto in_ns = [](const struct statx_timestamp& time) -> std::int64_t {
    return std::clamp<std::int64_t>(time.tv_sec, 0, 9'000'000'000) * 1'000'000'000 + time.tv_nsec;
  };
  const std::string birth = fmt::format("/{}.{}", about.stx_btime.tv_sec, about.stx_btime.tv_nsec);
  return {.mark = std::to_string(about.stx_ino) + birth,
          .birth = about.stx_btime.tv_sec == 0 ? "" : birth,
          .modified_ns = in_ns(about.stx_mtime),
          .changed_ns = in_ns(about.stx_ctime)};
}

std::vector<std::string> journal_files(const Folder& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder.log_path(), error), end; !error && file != end;
       file.increment(error))
    names.push_back("log/" + file->path().filename().string());
  std::ranges::sort(names);
  return names;
}

/// The "NAME VALUE" lines of the file. Earlier versions ignore the names that they do not know.
class RecordedMarks {
 public:
  explicit RecordedMarks(const std::string& text) {
    std::istringstream lines(text);
    for (std::string name, value; lines >> name >> value;) values_[name] = value;
  }

  /// Empty if it is not recorded.
  std::string text(const std::string& name) const { return values_.contains(name) ? values_.at(name) : ""; }

  std::optional<std::int64_t> number(const std::string& name) const {
    const std::string digits = text(name);
    std::int64_t value = 0;
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return parsed.ec == std::errc{} ? std::optional(value) : std::nullopt;
  }

 private:
  std::map<std::string, std::string> values_;
};

Provenance provenance_by_inodes(const Folder& folder, const RecordedMarks& recorded) {
  if (recorded.text(kFile).empty()) {
    const auto is_recorded = [&](const Doubt& it) { return recorded.text(it.name) == "yes"; };
    const auto found = std::ranges::find_if(kDoubts, is_recorded);
    return found == kDoubts.end() ? Provenance::Copied : found->provenance;
  }
  const auto is_same = [&](const std::string& name) {
    return stamp_of(folder, name).mark == recorded.text(name);
  };
  const Provenance copy = recorded.text("fresh") == "yes" ? Provenance::Fresh : Provenance::Copied;
  if (!recorded.text(kFile).ends_with(stamp_of(folder, kFile).birth))
    return is_same(kDirectory) || is_same(kLock) ? Provenance::Overwritten : copy;
  Provenance found = Provenance::Original;
  std::vector<std::string> names = journal_files(folder);
  // Segments come and go while the node runs, and their names are never reused.
  std::erase_if(names, [&](const std::string& name) { return recorded.text(name).empty(); });
  names.insert(names.end(), {kFile, kLock});
  for (const std::string& name : names) {
    if (is_same(name)) continue;
    // Inode numbers alone do not prove a copy: some file systems renumber their files at each mount.
    const std::string birth = stamp_of(folder, name).birth;
    if (birth.empty() || !recorded.text(name).ends_with(birth)) return copy;
    found = Provenance::Touched;
  }
  return found;
}

/// A write sets both times alike. A copy can restore the modification time, but never the change time.
bool was_touched(const Folder& folder, const std::string& name, const RecordedMarks& recorded) {
  const FileStamp file = stamp_of(folder, name);
  if (file.changed_ns == file.modified_ns) return false;
  if (const auto changed = recorded.number("ctime:" + name)) return file.changed_ns != *changed;
  const std::int64_t delay = recorded.text(name).empty() ? kRenameDelayNs : 0;
  return file.changed_ns > std::max(file.modified_ns + delay, stamp_of(folder, kFile).modified_ns);
}

Provenance provenance_by_times(const Folder& folder, const RecordedMarks& recorded) {
  const FileStamp constant = stamp_of(folder, kConstantFile);
  const auto modified = recorded.number(fmt::format("mtime:{}", kConstantFile));
  if (modified && !constant.mark.empty() && constant.modified_ns != *modified) return Provenance::Copied;
  // Change times are not needed after a graceful shutdown, so chown and chmod do not count then.
  const bool is_stopped = recorded.text("state") == "stopped";
  for (const std::string& name : journal_files(folder)) {
    if (is_stopped && stamp_of(folder, name).modified_ns < recorded.number("mtime:" + name).value_or(0))
      return Provenance::Copied;
    if (!is_stopped && was_touched(folder, name, recorded)) return Provenance::Touched;
  }
  return Provenance::Original;
}

/// Plain `cp` over a segment looks like a write of the node's own.
bool has_older_journal(const Folder& folder, const RecordedMarks& recorded) {
  const auto value_of = [&](const char* name) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(recorded.number(name).value_or(0), 0));
  };
  const JournalEnd end{{value_of("end:segment")}, value_of("end:offset"), {value_of("end:batch")}};
  return end.batch != journal::BatchNumber{} && is_journal_rolled_back(folder.log_path(), end);
}

/// With the mount option lazytime, only fsync() stores a file's times. After a power cut they would otherwise
/// be older than those in the marks, like those of a copy. A failure risks only that false alarm.
void sync_times(const Folder& folder) {
  std::vector<std::string> names = journal_files(folder);
  names.emplace_back(kConstantFile);
  for (const std::string& name : names) {
    const int file = ::open(folder.path_of(name).c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) continue;
    ::fsync(file);
    ::close(file);
  }
}

}  // namespace

Provenance provenance_of(const Folder& folder) {
  if (folder.is_in_memory()) return Provenance::Original;
  const auto text = read_file(folder.path_of(kFile));
  if (!text) return Provenance::Copied;
  if (!*text) return Provenance::Original;
  const RecordedMarks recorded(**text);
  const Provenance by_inodes = provenance_by_inodes(folder, recorded);
  if (by_inodes > Provenance::Touched) return by_inodes;
  if (has_older_journal(folder, recorded)) return Provenance::Overwritten;
  return std::max(by_inodes, provenance_by_times(folder, recorded));
}

std::expected<void, Failure> doubt_place(const Folder& folder, Provenance provenance) {
  // The next start, and `pawld recover`, must still see what was found if the check never finishes.
  const auto found = std::ranges::find(kDoubts, provenance, &Doubt::provenance);
  return folder.write(
      kFile, found == kDoubts.end() ? "in question\n" : fmt::format("in question\n{} yes\n", found->name));
}

std::expected<void, Failure> mark_place(const Folder& folder, MarkedAs state) {
  if (folder.is_in_memory()) return {};
  std::string text = fmt::format("state {}\n", state == MarkedAs::Running ? "running" : "stopped");
  if (state == MarkedAs::Fresh) text += "fresh yes\n";
  // Only the marks of a stopped node depend on modification times.
  if (state != MarkedAs::Running) sync_times(folder);
  for (const char* name : {kDirectory, kLock})
    if (const FileStamp file = stamp_of(folder, name); !file.mark.empty())
      text += fmt::format("{} {}\n", name, file.mark);
  for (const std::string& name : journal_files(folder)) {
    const FileStamp file = stamp_of(folder, name);
    if (file.mark.empty()) continue;
    text += fmt::format("{0} {1}\nmtime:{0} {2}\nctime:{0} {3}\n", name, file.mark, file.modified_ns,
                        file.changed_ns);
  }
  if (const FileStamp file = stamp_of(folder, kConstantFile); !file.mark.empty())
    text += fmt::format("mtime:{} {}\n", kConstantFile, file.modified_ns);
  if (const auto end = find_journal_end(folder.log_path()))
    text += fmt::format("end:segment {}\nend:offset {}\nend:batch {}\n", end->segment.value, end->offset,
                        end->batch.value);
  // The text names its own inode, so create the temporary file that write_durably() fills and renames.
  const std::string next = fmt::format("{}.next", kFile);
  const int file = ::open(folder.path_of(next).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return std::unexpected(cannot("create", folder.path_of(next)));
  ::close(file);
  return folder.write(kFile, text + fmt::format("{} {}\n", kFile, stamp_of(folder, next).mark));
}

}  // namespace pawl::real
