#pragma once
// One write to a key. A busy store holds a million of them in its history, so a version is one block of
// memory: the numbers, then what few versions have, then the key and a small value.
//
// Versions are shared by the index, the history and the row writer. Only the cache changes one, after the
// row writer is done with it.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/digest.h"
#include "core/base/time.h"
#include "core/machine/locks/operations.h"
#include "core/machine/store/version_ptr.h"

namespace pawl::store {

/// Such values always stay in memory. Digests and idempotency records depend on this number.
inline constexpr std::size_t kSmallValueBytesMax = 256;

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

  bool is_permanent() const { return expires.ns == 0 && !session; }
};

/// The bytes of a value that the key's next version has overwritten.
struct Patch {
  std::uint32_t offset = 0;
  Bytes bytes{};
};

/// The value of one version, if it is not small. The cache refers to it weakly.
struct LargeValue {
  /// May be cold (cold_value.h).
  Bytes bytes;
  /// Since the cache last looked.
  bool was_read = false;
  /// That of `bytes`, once it has been computed. A version with the same bytes takes it over.
  std::optional<Digest> digest{};
};

/// A version's contents, for making one. Version describes the fields.
struct VersionFields {
  std::string key;
  Bytes value{};
  Position position{};
  std::uint64_t timestamp = 0;
  std::uint64_t create_revision = 0;
  std::uint64_t count = 0;
  Lifetime lifetime{};
  bool is_expiry = false;
  std::uint32_t borrowed_size = 0;
  Patch patch{};
  std::uint64_t moved_revision = 0;
};

class Version {
 public:
  static NewVersion make(const VersionFields& fields);
  /// These two leave the numbers 0.
  static NewVersion make(std::string_view key, const Bytes& value, const Lifetime& lifetime);
  static NewVersion make(std::string_view key, std::string_view value, const Lifetime& lifetime);
  Version(const Version&) = delete;
  Version& operator=(const Version&) = delete;

  VersionFields fields() const;
  /// The copy has a LargeValue of its own, and is in no history.
  NewVersion copy() const { return make(fields()); }

  std::string_view key() const { return {text(), key_size_}; }
  /// Empty if it is borrowed. It may be cold.
  Bytes value() const { return large_value() ? large_value()->bytes : Bytes(small_value()); }
  /// The same without a copy. It must not be cold.
  std::string_view view() const { return large_value() ? large_value()->bytes.view() : small_value(); }
  /// Null if the value is small or borrowed.
  const std::shared_ptr<LargeValue>& large_value() const { return extras().large_value; }
  bool is_cold() const { return large_value() && large_value()->bytes.is_cold(); }
  /// For the cache.
  void mark_read() const {
    if (large_value()) large_value()->was_read = true;
  }

  /// Not 0 if a later version has kept this value, appended to it or overwritten a part. The value is then
  /// this many bytes from the start of the next one, with the patch written over them (Space::value_of).
  std::uint32_t borrowed_size() const { return extras().borrowed_size; }
  const Patch& patch() const { return extras().patch; }
  /// Of the value and the patch, as they are kept here.
  std::size_t stored_size() const {
    return large_value() ? large_value()->bytes.size() : small_size_ + patch().bytes.size();
  }
  /// Gives up the large value, to borrow it from the next version. The version is uncommitted.
  Bytes lend_value(Patch patch) const;

  /// Not 0 if a range move or an import added or deleted the key, which clients do not see as a change: the
  /// key's revision before that.
  std::uint64_t moved_revision() const { return extras().moved_revision; }

  // As clients see them.
  std::size_t size() const { return borrowed_size() != 0 ? borrowed_size() : stored_size(); }
  std::uint64_t revision() const { return moved_revision() != 0 ? moved_revision() : position.revision; }
  /// The revision of a moved key is a timestamp, and that of an imported one is not.
  std::uint64_t written_at() const { return position.revision == timestamp ? revision() : timestamp; }
  ClusterTime expires() const { return extras().expires; }
  const machine::Guard* session() const { return extras().session.get(); }
  bool has_lifetime() const { return expires().ns != 0 || session() != nullptr; }
  Lifetime lifetime() const {
    return {expires(), session() != nullptr ? std::optional(*session()) : std::nullopt};
  }

  std::uint64_t timestamp = 0;
  std::uint64_t create_revision = 0;
  /// Writes since the key was created; 0 for a deletion.
  std::uint64_t count = 0;
  /// Valid only while this version's change is in the history, which owns the previous version. It changes
  /// only within the entry that wrote this version (Space::share_value).
  mutable const Version* previous = nullptr;
  /// The following members use its padding.
  [[no_unique_address]] Position position{};
  /// The key's versions since its last landmark; 0 for a landmark (Space::at_revision).
  std::uint8_t depth = 1;
  /// A deletion at the end of a time to live. It is in no row or digest, so it is lost when the history is
  /// loaded.
  bool is_expiry = false;
  /// The running transaction has written it, so no row and no other thread has it yet.
  mutable bool is_uncommitted = false;

 private:
  friend void add_reference(const Version* version) noexcept;
  friend void drop_reference(const Version* version) noexcept;

  struct Extras {
    ClusterTime expires{};
    std::unique_ptr<const machine::Guard> session{};
    std::shared_ptr<LargeValue> large_value{};
    std::uint64_t moved_revision = 0;
    Patch patch{};
    std::uint32_t borrowed_size = 0;
  };
  static const Extras kNoExtras;

  Version() = default;
  ~Version() = default;
  static NewVersion allocate(std::string_view key, std::string_view small_value, bool has_extras);
  void set_extras(const Bytes& value, const Lifetime& lifetime);

  const Extras& extras() const {
    return has_extras_ ? *std::launder(reinterpret_cast<const Extras*>(this + 1)) : kNoExtras;
  }
  Extras& extras_to_change() const;
  const char* text() const {
    return reinterpret_cast<const char*>(this + 1) + (has_extras_ ? sizeof(Extras) : 0);
  }
  std::string_view small_value() const { return {text() + key_size_, small_size_}; }

  bool has_extras_ = false;
  mutable std::uint32_t references_ = 1;
  std::uint16_t key_size_ = 0;
  std::uint16_t small_size_ = 0;
};

/// No version can have a longer key. Valid keys are much shorter.
inline constexpr std::size_t kVersionKeyBytesMax = UINT16_MAX;

/// Null for a deletion.
inline const Version* if_live(const Version* version) {
  return version != nullptr && version->count != 0 ? version : nullptr;
}

}  // namespace pawl::store
