#include "real/disk/backend/sqlite_pages.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <new>

#include "core/base/check.h"
#include "core/wire/crc32c.h"
#include "core/wire/fixed_width.h"

namespace pawl::real::sqlite {
namespace {

constexpr std::size_t kContentBytes = kPageBytes - kReservedBytes;
constexpr int kFileHeaderBytes = 100;
constexpr std::size_t kPageCountOffset = 28;
/// SQLite never writes the page that holds its lock bytes.
constexpr std::int64_t kLockPageOffset = 1 << 30;

std::uint32_t page_checksum(const char* page, std::int64_t offset) {
  return wire::crc32c(static_cast<std::uint32_t>(offset / kPageBytes), {page, kContentBytes});
}

bool is_intact(const char* page, std::int64_t offset) {
  return wire::read_little({page, kPageBytes}, kContentBytes, kReservedBytes) == page_checksum(page, offset);
}

/// The method table of one open database file, stored behind the base VFS's file object.
struct FileMethods : sqlite3_io_methods {
  const sqlite3_io_methods* base;
};

const sqlite3_io_methods& base_methods(const sqlite3_file* file) {
  return *static_cast<const FileMethods*>(file->pMethods)->base;
}

int read_page(sqlite3_file* file, void* buffer, int bytes, sqlite3_int64 offset) {
  const int code = base_methods(file).xRead(file, buffer, bytes, offset);
  // SQLite peeks at the header before it reads the first page whole.
  if (offset + bytes <= kFileHeaderBytes || (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ))
    return code;
  return bytes == kPageBytes && is_intact(static_cast<const char*>(buffer), offset) ? code
                                                                                    : SQLITE_IOERR_DATA;
}

int write_page(sqlite3_file* file, const void* buffer, int bytes, sqlite3_int64 offset) {
  if (bytes != kPageBytes) return SQLITE_IOERR_DATA;
  std::string page;
  page.reserve(kPageBytes);
  page.append(static_cast<const char*>(buffer), kContentBytes);
  wire::append_little(page, page_checksum(page.data(), offset), kReservedBytes);
  return base_methods(file).xWrite(file, page.data(), bytes, offset);
}

class ChecksumVfs : public sqlite3_vfs {
 public:
  ChecksumVfs(const char* name, const char* base) : sqlite3_vfs{}, base_(sqlite3_vfs_find(base)) {
    PAWL_CHECK(base_ != nullptr && base_->szOsFile % int{alignof(FileMethods)} == 0);
    sqlite3_vfs::operator=(*base_);
    zName = name;
    szOsFile += int{sizeof(FileMethods)};
    xOpen = open_file;
    sqlite3_vfs_register(this, 0);
  }

 private:
  static int open_file(sqlite3_vfs* self, const char* name, sqlite3_file* file, int flags, int* out_flags) {
    sqlite3_vfs* base = static_cast<ChecksumVfs*>(self)->base_;
    const int code = base->xOpen(base, name, file, flags, out_flags);
    if (code != SQLITE_OK || (flags & SQLITE_OPEN_MAIN_DB) == 0) return code;
    auto* methods =
        new (reinterpret_cast<char*>(file) + base->szOsFile) FileMethods{*file->pMethods, file->pMethods};
    methods->xRead = read_page;
    methods->xWrite = write_page;
    file->pMethods = methods;
    return SQLITE_OK;
  }

  sqlite3_vfs* base_;
};

}  // namespace

const char* checksum_vfs(OpenMode mode) {
  static ChecksumVfs exclusive("pawl-exclusive", "unix-excl");
  static ChecksumVfs unlocked("pawl-unlocked", "unix-none");
  return mode == OpenMode::Look ? unlocked.zName : exclusive.zName;
}

PageScanner::PageScanner(const std::string& path)
    : descriptor_(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_DIRECT)) {
  if (descriptor_ < 0) descriptor_ = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
}

PageScanner::~PageScanner() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

bool PageScanner::finds_suspect_page(const Backend::Pace& pace) const {
  alignas(kPageBytes) std::array<char, std::size_t{16} * kPageBytes> buffer{};
  std::int64_t offset = 0;
  while (pace()) {
    const ssize_t count = ::pread(descriptor_, buffer.data(), buffer.size(), offset);
    if (count < 0 || count % kPageBytes != 0) return true;
    for (ssize_t at = 0; at < count; at += kPageBytes, offset += kPageBytes)
      if (offset != kLockPageOffset && !is_intact(buffer.data() + at, offset)) return true;
    if (count > 0) continue;
    if (::pread(descriptor_, buffer.data(), kPageBytes, 0) != kPageBytes) return true;
    const auto pages =
        static_cast<std::uint32_t>(wire::read_little({buffer.data(), kPageBytes}, kPageCountOffset, 4));
    return offset / kPageBytes < std::byteswap(pages);
  }
  return false;
}

void PageScanner::drop_cached_pages() const { ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED); }

}  // namespace pawl::real::sqlite
