#pragma once
// Where things lie in the database of a RowStore, and how they are read from there. Every key begins with its
// group:
//
//    group (4, BE) 'm'                          where the group's rows stand (wire::AppliedMark)
//    group (4, BE) 'r' or 's', the row's key    the rows (core/wire/row.h), in the range that the mark names

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/disk/backend/backend.h"

namespace pawl::real::row_keys {

inline constexpr std::size_t kGroupBytes = 4;
inline constexpr std::string_view kMark = "m";
inline constexpr char kFirstRange = 'r';
inline constexpr char kSecondRange = 's';

inline std::string in_group(GroupId group, std::string_view key) {
  return std::string{0, 0, static_cast<char>(group.value >> 8U), static_cast<char>(group.value)}.append(key);
}
/// The group and the rest, which is empty if the key is too short.
inline std::pair<GroupId, std::string_view> split_key(std::string_view key) {
  if (key.size() < kGroupBytes) return {kFirstGroup, {}};
  GroupId group;
  for (const char byte : key.substr(0, kGroupBytes))
    group.value = group.value << 8U | static_cast<unsigned char>(byte);
  return {group, key.substr(kGroupBytes)};
}
inline std::string prefix_of(GroupId group, bool is_second_range) {
  return in_group(group, {is_second_range ? &kSecondRange : &kFirstRange, 1});
}

inline Failure damaged(std::string_view what) {
  return {kExitDisk,
          fmt::format("the checkpoint (rows/) is corrupt: {}; nothing was changed. {}", what, kDamageAdvice)};
}

inline Failure damaged(const BackendError& error) {
  Failure failure = damaged(error.text);
  if (error.kind == BackendError::Kind::Corrupt) failure.damage = fmt::format("checkpoint ({})", error.text);
  return failure;
}

}  // namespace pawl::real::row_keys
