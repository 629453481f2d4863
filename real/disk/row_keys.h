#pragma once
// Where things lie in the database of a RowStore, and how they are read from there. Every key begins with its
// group:
//
//    group (4, BE) 'm'                          where the group's rows stand (wire::AppliedMark)
//    group (4, BE) 'r' or 's', the row's key    the rows (core/wire/row.h), in the range that the mark names

#include <fmt/format.h>
#include <rocksdb/db.h>

#include <string>
#include <string_view>

#include "real/base/failure.h"

namespace pawl::real::row_keys {

/// There is one so far.
inline constexpr std::string_view kGroup{"\0\0\0\0", 4};
inline constexpr std::string_view kMark = "m";
inline constexpr char kFirstRange = 'r';
inline constexpr char kSecondRange = 's';

inline std::string in_group(std::string_view key) { return std::string(kGroup).append(key); }
/// Up to format 3 of the folder no key said its group.
inline std::string_view without_group(std::string_view key) {
  return key.starts_with(kGroup) ? key.substr(kGroup.size()) : key;
}
inline std::string prefix_of(bool is_second_range) {
  return in_group({is_second_range ? &kSecondRange : &kFirstRange, 1});
}

inline std::string_view view(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

inline rocksdb::ReadOptions careful() {
  rocksdb::ReadOptions options;
  options.verify_checksums = true;
  return options;
}

inline Failure damaged(std::string_view what) {
  return {kExitDisk, fmt::format("the rows are damaged: {}; nothing was changed. {}", what, kDamageAdvice)};
}

inline Failure damaged(const rocksdb::Status& status) {
  Failure failure = damaged(status.ToString());
  if (status.IsCorruption()) failure.damage = fmt::format("the rows ({})", status.ToString());
  return failure;
}

}  // namespace pawl::real::row_keys
