#pragma once
// Directory listings. As on ext4, entries come in the order of a seeded hash of their names, and that hash is
// the position in the directory. So the real file system's order and inode numbers never show.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/files/file_status.h"

namespace pawl::sim::external {

class Listings {
 public:
  Listings(std::uint64_t seed, Tracer& tracer, FileStatus& status, const Paths& paths)
      : seed_(seed), tracer_(tracer), status_(status), paths_(paths) {}

  /// Answers a getdents or getdents64.
  void list(Thread& thread);

 private:
  struct Entry {
    std::uint64_t position = 0;
    std::string name;
    std::uint64_t real_inode = 0;
    unsigned char type = 0;
  };

  int read_directory(const std::string& path, const struct stat& directory);
  void add_processes();
  std::uint64_t position_of_name(const std::string& name, bool is_in_proc) const;
  std::string record_of(const Thread& thread, const Entry& entry);

  std::uint64_t seed_;
  Tracer& tracer_;
  FileStatus& status_;
  const Paths& paths_;
  /// The directory that was read last, and its entries by position. A listing in several calls reads it once.
  std::uint64_t device_ = 0;
  std::uint64_t inode_ = 0;
  std::vector<Entry> entries_;
};

}  // namespace pawl::sim::external
