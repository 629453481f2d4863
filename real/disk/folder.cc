#include "real/disk/folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/unicode/decoder.h"
#include "real/disk/durable_file.h"
#include "real/disk/unfinished_recovery.h"

namespace pawl::real {
namespace {

/// The first format with a journal that a release wrote. It has feature level 1, and each further level has
/// the next format.
constexpr std::uint64_t kFirstJournalFormat = 7;
constexpr std::uint64_t format_of_level(FeatureLevel level) { return kFirstJournalFormat + level - 1; }
constexpr std::uint64_t kNewestFormat = format_of_level(kSupportedLevel);
/// Added to the stored format of a SQLite directory, so that releases without SQLite ask for a newer pawld.
constexpr std::uint64_t kSqliteFormatOffset = 1000;
constexpr std::string_view kSqliteLine = "storage sqlite\n";
/// Far more than the members of the largest cluster take, or the marks of the longest log.
constexpr std::size_t kTextBytesMax = 16U << 20U;

enum class State : std::uint8_t { New, Ready };

std::string identity_text(Identity identity, State state, std::uint64_t format) {
  const bool is_sqlite = identity.storage == StorageKind::Sqlite;
  if (is_sqlite) format += kSqliteFormatOffset;
  std::string text =
      fmt::format("pawl data folder\nformat {}\ncluster {}\nnode {}\nstate {}\n", format,
                  identity.cluster.value, identity.node.value, state == State::New ? "new" : "ready");
  if (is_sqlite) text += kSqliteLine;
  const Digest digest = Hasher{}.add(std::string_view(text)).finish();
  return text + fmt::format("check {:016x}\n", digest.low);
}

std::optional<std::uint64_t> field(std::string_view text, std::string_view label) {
  const std::size_t at = text.find(fmt::format("\n{} ", label));
  if (at == std::string_view::npos) return std::nullopt;
  const char* begin = text.data() + at + label.size() + 2;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(begin, text.data() + text.size(), number);
  if (error != std::errc{} || end == text.data() + text.size() || *end != '\n') return std::nullopt;
  return number;
}

struct Found {
  Identity identity;
  /// Whether its first start was finished.
  State state = State::New;
  /// kNoLevel for format 1.
  FeatureLevel level = kNoLevel;
};

std::expected<Found, Failure> read_identity(const std::string& path, std::string_view text,
                                            Folder::Layout layout = Folder::Layout::Current) {
  auto format = field(text, "format");
  const bool is_sqlite = text.contains(kSqliteLine) && format > kSqliteFormatOffset;
  if (is_sqlite) *format -= kSqliteFormatOffset;
  if (!text.starts_with("pawl data folder\n") || !format) {
    return std::unexpected(
        Failure{kExitData, fmt::format("{} is corrupt or is not a pawl file; use a different --data, or "
                                       "restore this file from a backup; nothing was changed",
                                       path)});
  }
  if (*format > kNewestFormat) {
    return std::unexpected(Failure{kExitData, fmt::format("{} has format {}, but this pawld supports formats "
                                                          "up to {}; use a newer pawld; nothing was changed",
                                                          path, *format, kNewestFormat)});
  }
  if (*format == 1 && layout == Folder::Layout::Current) {
    return std::unexpected(
        Failure{kExitData,
                fmt::format("{} has format 1; stop all nodes and convert their data directories with `pawld "
                            "migrate --into NEW-DIR`, which keeps all data (see `pawld migrate --help`); "
                            "nothing was changed",
                            path)});
  }
  if (*format != 1 && *format < kFirstJournalFormat) {
    return std::unexpected(Failure{
        kExitData, fmt::format("{} has format {}, which no release wrote; start pawld 0.4.0 on it once to "
                               "convert it; nothing was changed",
                               path, *format)});
  }
  if (*format != 1 && layout == Folder::Layout::Format1) {
    const std::string_view advice =
        *format < format_of_level(kOldestLevel)
            ? ", which is migrated in place: run `pawld migrate DIR` without options"
            : " and needs no migration; start pawld on it";
    return std::unexpected(
        Failure{kExitData, fmt::format("{} has format {}{}; nothing was changed", path, *format, advice)});
  }
  const auto cluster = field(text, "cluster");
  const auto node = field(text, "node");
  if (cluster && node) {
    const Identity found{ClusterId{*cluster}, NodeId{*node},
                         is_sqlite ? StorageKind::Sqlite : StorageKind::RocksDb};
    const auto level = *format == 1 ? kNoLevel : static_cast<FeatureLevel>(*format - format_of_level(0));
    for (const State state : {State::Ready, State::New})
      if (text == identity_text(found, state, *format)) return Found{found, state, level};
  }
  return std::unexpected(Failure{
      kExitData,
      fmt::format("{} is corrupt (checksum mismatch); restore this file from a backup; nothing was changed",
                  path)});
}

Failure belongs_to_another(const std::string& path, Identity found, Identity wanted) {
  if (found.storage != wanted.storage) {
    return {kExitData, fmt::format("{0} belongs to a data directory with the {1} back end, not {2}; use "
                                   "--storage {1}, or a different directory; nothing was changed",
                                   path, storage_name(found.storage), storage_name(wanted.storage))};
  }
  return {kExitData,
          fmt::format("{} belongs to node {} of cluster {}; this is node {} of cluster {}; use this node's "
                      "own data directory or an empty one; nothing was changed",
                      path, found.node.value, found.cluster.value, wanted.node.value, wanted.cluster.value)};
}

Failure needs_migration(const std::string& path, FeatureLevel level) {
  return {
      kExitData,
      fmt::format("{0} has format {1} (feature level {2}), but this pawld starts only on format {3} or "
                  "later; either run {4} on all nodes and then `pawl upgrade finalize`, which needs "
                  "no downtime, or stop all nodes and run `pawld migrate {0}` on each; both keep all data; "
                  "nothing was changed",
                  path, format_of_level(level), level, format_of_level(kOldestLevel),
                  level + 1 == kOldestLevel ? "pawld 0.5.0" : "pawld 0.4.0, and later 0.5.0,")};
}

/// Whether the folder holds nothing but what an interrupted first start leaves behind.
bool is_virgin(const std::string& path) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    const std::string name = entry.path().filename();
    if (name != "LOCK" && name != "identity.next" && name != "lost+found" && name != kUnfinishedFile)
      return false;
  }
  return !error;
}

/// `flags`: of open(2). A folder without a lock, that is not to get one, is nobody's.
std::expected<int, Failure> lock_folder(const std::string& path, int flags) {
  const std::string file = path + "/LOCK";
  const int lock = ::open(file.c_str(), flags | O_CLOEXEC, 0600);
  if (lock < 0 && errno == ENOENT) return lock;
  if (lock < 0) return std::unexpected(cannot("create", file));
  if (::flock(lock, LOCK_EX | LOCK_NB) == 0) return lock;
  const bool is_taken = errno == EWOULDBLOCK;
  const Failure failure = cannot("lock", file);
  ::close(lock);
  if (!is_taken) return std::unexpected(failure);
  return std::unexpected(
      Failure{kExitTryLater,
              fmt::format("another process is using the data directory {}; stop it, or use another directory",
                          path)});
}

}  // namespace

std::expected<std::optional<std::string>, Failure> read_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::optional<std::string>{};
  if (file < 0) return std::unexpected(cannot("open", path));
  std::string text;
  std::array<char, 4096> bytes;
  ssize_t count = 0;
  while (text.size() < kTextBytesMax && (count = ::read(file, bytes.data(), bytes.size())) > 0)
    text.append(bytes.data(), static_cast<std::size_t>(count));
  const Failure failure = cannot("read", path);
  ::close(file);
  if (count < 0) return std::unexpected(failure);
  return unicode::decode_lines(text);
}

std::expected<Folder, Failure> Folder::in_memory(const std::string& path, Identity identity) {
  const std::string identity_path = path + "/identity";
  const auto text = path.empty() ? std::nullopt : read_file(identity_path);
  if (!text) return std::unexpected(text.error());
  if (*text) {
    const auto known = read_identity(identity_path, **text);
    return std::unexpected(known ? belongs_to_another(identity_path, known->identity, identity)
                                 : known.error());
  }
  Folder folder({}, identity, -1);
  folder.is_new_ = true;
  return folder;
}

std::expected<Folder, Failure> Folder::open(const std::string& path, Identity identity) {
  if (identity.storage == StorageKind::Memory) return in_memory(path, identity);
  const std::string identity_path = path + "/identity";
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) {
    return std::unexpected(Failure{
        kExitCannotCreate, fmt::format("cannot create the data directory {}: {}", path, error.message())});
  }
  auto found = read_file(identity_path);
  if (!found) return std::unexpected(found.error());
  if (!*found && !is_virgin(path)) {
    return std::unexpected(
        Failure{kExitData, fmt::format("{} is not empty and has no identity file: either it is not a pawl "
                                       "data directory or the identity file was lost; nothing was changed",
                                       path)});
  }
  State state = State::New;
  FeatureLevel level = kOldestLevel;
  if (*found) {
    const auto known = read_identity(identity_path, **found);
    if (!known) return std::unexpected(known.error());
    if (known->identity != identity)
      return std::unexpected(belongs_to_another(identity_path, known->identity, identity));
    state = known->state;
    if (state == State::Ready) level = known->level;
    if (level < kOldestLevel) return std::unexpected(needs_migration(path, level));
  }

  auto lock = lock_folder(path, O_RDWR | O_CREAT);
  if (!lock) return std::unexpected(lock.error());
  Folder folder(path, identity, *lock);
  folder.level_ = level;
  if (state == State::Ready) return folder;

  folder.is_new_ = true;
  ::chmod(path.c_str(), 0700);
  if (auto synced = sync_parents(path); !synced) return std::unexpected(synced.error());
  if (auto written =
          write_durably(path, identity_path, identity_text(identity, State::New, format_of_level(level)));
      !written) {
    return std::unexpected(written.error());
  }
  // What an interrupted first start left of log and rows was never used.
  if (auto cleared = folder.remove_log_and_rows(); !cleared) return std::unexpected(cleared.error());
  return folder;
}

std::expected<void, Failure> Folder::remove_log_and_rows() const {
  for (const std::string& unused : {log_path(), rows_path()}) {
    std::error_code error;
    std::filesystem::remove_all(unused, error);
    if (error) {
      return std::unexpected(
          Failure{kExitCannotCreate, fmt::format("cannot clear {}: {}", unused, error.message())});
    }
  }
  return {};
}

std::expected<Folder, Failure> Folder::look(const std::string& path, Layout layout) {
  if (auto finished = refuse_if_unfinished(path); !finished) return std::unexpected(finished.error());
  const std::string identity_path = path + "/identity";
  const auto text = read_file(identity_path);
  if (!text) return std::unexpected(text.error());
  if (!*text) {
    return std::unexpected(
        Failure{kExitData, fmt::format("{} is not a pawl data directory: it has no identity file", path)});
  }
  const auto known = read_identity(identity_path, **text, layout);
  if (!known) return std::unexpected(known.error());
  const auto lock = lock_folder(path, O_RDONLY);
  if (!lock) return std::unexpected(lock.error());
  Folder folder(path, known->identity, *lock);
  folder.is_new_ = known->state == State::New;
  folder.level_ = known->level;
  return folder;
}

Folder::Folder(Folder&& other) noexcept
    : path_(std::move(other.path_)),
      identity_(other.identity_),
      lock_(std::exchange(other.lock_, -1)),
      is_new_(other.is_new_),
      level_(other.level_) {}

Folder::~Folder() {
  if (lock_ >= 0) ::close(lock_);
}

std::expected<std::string, Failure> Folder::read(const std::string& name) const {
  auto text = read_file(path_of(name));
  if (!text) return std::unexpected(text.error());
  if (!*text) {
    return std::unexpected(Failure{
        kExitData, fmt::format("{} is missing; nothing was changed. {}", path_of(name), kDamageAdvice)});
  }
  return **std::move(text);
}

std::expected<void, Failure> Folder::write(const std::string& name, const std::string& text) const {
  if (is_in_memory()) return {};
  return write_durably(path_, path_of(name), text);
}

bool Folder::is_its_identity(std::string_view text) const {
  // Another thread may be raising the level.
  for (std::uint64_t format = format_of_level(kOldestLevel); format <= kNewestFormat; ++format)
    if (text == identity_text(identity_, State::Ready, format)) return true;
  return false;
}

std::expected<void, Failure> Folder::raise_level(FeatureLevel to) {
  if (to <= level()) return {};
  auto written =
      write("identity", identity_text(identity_, is_new_ ? State::New : State::Ready, format_of_level(to)));
  if (written) level_ = to;
  return written;
}

std::expected<void, Failure> Folder::mark_ready() {
  auto written = write("identity", identity_text(identity_, State::Ready, format_of_level(level())));
  if (written) is_new_ = false;
  return written;
}

}  // namespace pawl::real
