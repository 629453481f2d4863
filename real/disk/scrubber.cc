#include "real/disk/scrubber.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <rocksdb/file_checksum.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "core/journal/batch.h"
#include "real/disk/folder.h"
#include "real/disk/log_store.h"
#include "real/disk/page_cache.h"
#include "real/disk/segment_files.h"

namespace pawl::real {
namespace {

/// Its segments are used in turn.
constexpr std::string_view kLogAdvice =
    "Do not stop this node until it logs that the file is intact again; the journal overwrites the file as "
    "it grows";
constexpr std::string_view kRowsAdvice =
    "This node cannot restart with this file. Unless it logs that it is rebuilding from peers: when `pawl "
    "health` says it is safe to stop, start it with an empty data directory and --join";

constexpr std::size_t kPieceBytes = 64U << 10U;
/// 4 MiB a second.
constexpr std::chrono::microseconds kRestAfterPiece(15'625);
/// A sector that is being written may be read half; it is whole when it is read again.
constexpr int kLooks = 5;
constexpr std::chrono::microseconds kRestBetweenLooks(20'000);

std::string unreadable_from(std::uint64_t offset) { return fmt::format("unreadable from byte {}", offset); }

}  // namespace

/// Read past the cache, where the file system knows a way: what counts is what the disk has.
class Scrubber::File {
 public:
  explicit File(const std::string& path)
      : descriptor_(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_DIRECT)) {
    if (descriptor_ < 0) descriptor_ = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  bool is_open() const { return descriptor_ >= 0; }
  /// What is there of the piece that begins at `offset`; empty at the end; none if it cannot be read.
  std::optional<std::string_view> read(char* buffer, std::uint64_t offset,
                                       std::size_t bytes = kPieceBytes) const {
    const ssize_t count = ::pread(descriptor_, buffer, bytes, static_cast<off_t>(offset));
    if (count < 0) return std::nullopt;
    return std::string_view(buffer, static_cast<std::size_t>(count));
  }

 private:
  int descriptor_;
};

void Scrubber::FreeMemory::operator()(char* memory) const { std::free(memory); }

Scrubber::Scrubber(std::string log_folder, const RowStore& rows, std::vector<Text> texts, const Log& log,
                   std::chrono::seconds every, Tell tell)
    : log_folder_(std::move(log_folder)),
      rows_(rows),
      texts_(std::move(texts)),
      log_(log),
      every_(every),
      tell_(std::move(tell)),
      buffer_(static_cast<char*>(std::aligned_alloc(journal::kBlockBytes, kPieceBytes))),
      thread_([this] { run(); }) {}

Scrubber::~Scrubber() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool Scrubber::rest(std::chrono::microseconds time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, time, [&] { return is_stopped_; });
}

void Scrubber::run() {
  if (every_ == std::chrono::seconds(0)) return;
  while (rest(every_)) {
    look_at_texts();
    look_at_log();
    look_at_rows();
    tell_(sum_up());
  }
}

Scrubber::Found Scrubber::sum_up() {
  std::erase_if(damaged_, [](const auto& each) { return ::access(each.first.c_str(), F_OK) != 0; });
  Found found;
  for (const auto& [path, damage] : damaged_) {
    if (found.what.empty() && damage.was_read) found.what = fmt::format("{} ({})", path, damage.where);
    found.is_in_rows = found.is_in_rows || !path.starts_with(log_folder_);
  }
  return found;
}

void Scrubber::look_at_log() {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(log_folder_, error)) {
    const auto segment = SegmentFiles::id_of(entry.path().filename().string());
    if (segment) note(entry.path(), damage_in(entry.path(), segment->value), kLogAdvice);
  }
}

/// Every sector of a segment is valid at any time, whoever wrote it and whether or not it still counts.
std::optional<Scrubber::Damage> Scrubber::damage_in(const std::string& path, std::uint64_t segment) {
  const File file(path);
  std::uint64_t offset = 0;
  int looks = 0;
  while (true) {
    const auto read = file.read(buffer_.get(), offset);
    const std::string_view piece = read.value_or("");
    if (piece.empty()) {
      // A segment that went away meanwhile was one too many.
      const bool is_whole = offset >= kSegmentBytes || !file.is_open();
      if (!is_whole && ++looks < kLooks && rest(kRestBetweenLooks)) continue;
      return is_whole ? std::nullopt : std::optional(Damage{unreadable_from(offset), read.has_value()});
    }
    std::optional<std::uint64_t> damaged;
    for (std::uint64_t at = 0; at < piece.size() && !damaged; at += journal::kSectorBytes) {
      const journal::SectorPlace place{{segment}, (offset + at) / journal::kSectorBytes};
      if (!journal::batch_of(piece.substr(at, journal::kSectorBytes), place)) damaged = offset + at;
    }
    if (damaged && ++looks >= kLooks) return Damage{fmt::format("byte {}", *damaged)};
    if (!rest(damaged ? kRestBetweenLooks : kRestAfterPiece)) return std::nullopt;
    if (damaged) continue;
    looks = 0;
    offset += piece.size();
  }
}

void Scrubber::look_at_rows() {
  for (const Backend::Table& table : rows_.backend().tables()) {
    // One read that fails says little.
    const bool is_suspect = damage_in(table).has_value();
    note(table.path, is_suspect ? damage_in(table) : std::nullopt, kRowsAdvice);
  }
  note(rows_.path(), damage_in_database(), kRowsAdvice);
}

std::optional<Scrubber::Damage> Scrubber::damage_in_database() {
  BackendError error;
  // The database may be replacing a file just now.
  for (int looks = 0; looks < kLooks && rest(kRestBetweenLooks); ++looks) {
    const auto verified = rows_.backend().verify([this] { return rest(kRestAfterPiece); });
    if (verified) return std::nullopt;
    error = verified.error();
  }
  return Damage{.where = error.text, .was_read = error.kind == BackendError::Kind::Corrupt};
}

void Scrubber::look_at_texts() {
  for (const Text& text : texts_) {
    const std::filesystem::path path(text.path);
    const auto is_sound = [&] {
      forget_cached(path.parent_path(), path.filename().string());
      const auto found = read_file(text.path);
      // Who removes files of a running node does not want them back.
      return found && (!*found || text.is_sound(**found));
    };
    // One read that fails says little.
    if (is_sound() || !rest(kRestBetweenLooks) || is_sound()) continue;
    log_.error("scrub found a corrupt file: rewriting it from memory path={}", text.path);
    text.write_anew();
  }
}

std::optional<Scrubber::Damage> Scrubber::damage_in(const Backend::Table& table) {
  const File file(table.path);
  if (!file.is_open()) return std::nullopt;
  const auto checksum = rocksdb::GetFileChecksumGenCrc32cFactory()->CreateFileChecksumGenerator({});
  std::uint64_t offset = 0;
  while (true) {
    const auto piece = file.read(buffer_.get(), offset);
    if (!piece) return Damage{.where = unreadable_from(offset), .was_read = false};
    if (piece->empty()) break;
    checksum->Update(piece->data(), piece->size());
    offset += piece->size();
    // The end. A direct read that begins there, in the middle of a sector, may be refused.
    if (offset % journal::kSectorBytes != 0) break;
    if (!rest(kRestAfterPiece)) return std::nullopt;
  }
  checksum->Finalize();
  // A table that went away meanwhile was merged into another.
  if (checksum->GetChecksum() == table.checksum || !std::filesystem::exists(table.path)) return std::nullopt;
  return Damage{"checksum mismatch"};
}

void Scrubber::note(const std::string& path, const std::optional<Damage>& damage, std::string_view advice) {
  // A file that was not read to its end is not sound.
  if (!rest({})) return;
  if (damage && damaged_.insert_or_assign(path, *damage).second) {
    log_.error("scrub found a corrupt file: still serving from memory path={} detail={} remedy={}", path,
               damage->where, advice);
  } else if (!damage && damaged_.erase(path) > 0) {
    log_.info("file is intact again path={}", path);
  }
}

}  // namespace pawl::real
