#pragma once
// Page checksums, which SQLite lacks. The reserved bytes at the end of each page of the database file hold
// the CRC32C of the rest, seeded with the page's index.

#include <string>

#include "real/disk/backend/backend.h"

namespace pawl::real::sqlite {

inline constexpr int kPageBytes = 4096;
inline constexpr int kReservedBytes = 8;

/// The name of a VFS that writes the checksums, and fails a read of a bad page with SQLITE_IOERR_DATA. For
/// writing, it locks other processes out, and so needs no shared-memory file.
const char* checksum_vfs(OpenMode mode);

/// Reads the database file without a transaction, which would make the write-ahead log grow. It must outlive
/// all connections, because closing a descriptor drops the process's POSIX locks on the file.
class PageScanner {
 public:
  explicit PageScanner(const std::string& path);
  ~PageScanner();
  PageScanner(const PageScanner&) = delete;
  PageScanner& operator=(const PageScanner&) = delete;

  /// Whether a page is bad or missing. That proves no corruption: the page may be in the write-ahead log.
  bool finds_suspect_page(const Backend::Pace& pace) const;
  void drop_cached_pages() const;

 private:
  int descriptor_;
};

}  // namespace pawl::real::sqlite
