#pragma once
// Keeps the large values of a backup in an unnamed temporary file while the backup is replayed, so that a
// restore needs about as much memory as a node.

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/machine/row.h"
#include "real/backup/file.h"

namespace pawl::real::backup {

class ValueSpill {
 public:
  /// The file is created only when the values exceed a memory budget.
  explicit ValueSpill(std::string directory) : directory_(std::move(directory)) {}

  /// May make the row's value cold (core/machine/store/cold_value.h).
  std::expected<void, Failure> add(machine::Row& row);
  std::expected<Bytes, Failure> load(const Bytes& cold);

 private:
  std::expected<void, Failure> create_file();
  Failure failure(const char* verb) const;

  std::string directory_;
  File file_;
  std::uint64_t resident_bytes_ = 0;
  std::uint64_t file_bytes_ = 0;
  /// By the value's digest.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> offsets_;
};

}  // namespace pawl::real::backup
