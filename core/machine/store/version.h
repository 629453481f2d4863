#pragma once
// One write to a key. Versions are shared by the index, the history and the row writer. Only the cache
// changes one, after the row writer is done with it.

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/machine/locks/operations.h"

namespace pawl::store {

/// A place in the history of one space in one group.
struct Position {
  std::uint64_t revision = 0;
  std::uint32_t ordinal = 0;
  auto operator<=>(const Position&) const = default;
};

struct Lifetime {
  /// Zero: no time to live.
  ClusterTime expires{};
  std::optional<machine::Guard> session{};

  /// Null if the key is permanent.
  std::shared_ptr<const Lifetime> share() const {
    return expires.ns == 0 && !session ? nullptr : std::make_shared<const Lifetime>(*this);
  }
};

struct Version {
  std::string key;
  /// May be cold (cold_value.h).
  mutable Bytes value{};
  Position position{};
  std::uint64_t timestamp = 0;
  std::uint64_t create_revision = 0;
  /// Writes since the key was created; 0 for a deletion.
  std::uint64_t count = 0;
  std::shared_ptr<const Lifetime> lifetime{};
  /// Valid only while this version's change is in the history, which owns the previous version. It changes
  /// only within the entry that wrote this version (Space::share_value).
  mutable const Version* previous = nullptr;
  /// Since the cache last looked.
  mutable bool was_read = false;
  /// A deletion at the end of a time to live. It is in no row or digest, so it is lost when the history is
  /// loaded.
  bool is_expiry = false;
  /// The key's versions since its last landmark; 0 for a landmark (Space::at_revision).
  std::uint8_t depth = 1;
  /// Not 0 if a later version has kept this value or appended to it. The value is then this many bytes from
  /// the start of that one, and `value` is empty (Space::value_of).
  std::uint32_t borrowed_size = 0;
  /// Not 0 if a range move or an import added or deleted the key, which clients do not see as a change: the
  /// key's revision before that.
  std::uint64_t moved_revision = 0;

  // As clients see them.
  std::size_t size() const { return borrowed_size != 0 ? borrowed_size : value.size(); }
  std::uint64_t revision() const { return moved_revision != 0 ? moved_revision : position.revision; }
  /// The revision of a moved key is a timestamp, and that of an imported one is not.
  std::uint64_t written_at() const { return position.revision == timestamp ? revision() : timestamp; }
  ClusterTime expires() const { return lifetime ? lifetime->expires : ClusterTime{}; }
  const machine::Guard* session() const {
    return lifetime && lifetime->session ? &*lifetime->session : nullptr;
  }
};

using VersionPtr = std::shared_ptr<const Version>;

/// Null for a deletion.
inline const Version* if_live(const Version* version) {
  return version != nullptr && version->count != 0 ? version : nullptr;
}

}  // namespace pawl::store
