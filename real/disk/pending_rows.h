#pragma once
// Rows that changed and wait to be written together. Most names change again before that; of each key only
// the newest value is written.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/row_changes.h"

namespace pawl::real {

class PendingRows {
 public:
  void put(std::string_view key, std::string_view value) { gather(key, value, true); }
  void remove(std::string_view key) { gather(key, {}, false); }
  /// Rows as bytes, their keys behind `prefix`.
  void add(char prefix, const machine::Row& row);
  void add(char prefix, const machine::RowChanges& changes);

  bool empty() const { return kinds_.empty(); }
  /// Of keys and values, old ones of the same keys included.
  std::size_t bytes() const { return bytes_.size(); }
  /// Its memory is given back.
  void clear() {
    std::string().swap(bytes_);
    kinds_.clear();
  }

  /// `visit(key, value)` for each key once, in their order: the database puts it behind the one before, where
  /// any other had to be looked for its place. No value: it goes away. They wait on until clear().
  template <class Visit>
  void for_each(const Visit& visit) {
    for (auto& [beginning, kind] : kinds_) {
      sort(kind);
      std::string_view before;
      for (const Change& change : kind) {
        const std::string_view key = key_of(change);
        if (key == before) continue;
        before = key;
        const std::string_view value{bytes_.data() + change.at + change.key_size, change.value_size};
        visit(key, change.is_there ? std::optional(value) : std::nullopt);
      }
    }
  }

 private:
  struct Change {
    /// Eight bytes of the key, as a number: the first ones in which keys of its kind differ.
    std::uint64_t sign;
    /// In bytes_: the key, and the value behind it. Newer ones lie behind older ones.
    std::size_t at;
    std::uint32_t key_size;
    std::uint32_t value_size;
    bool is_there;
  };
  /// Rows whose keys begin with the same two bytes.
  using Kind = std::vector<Change>;

  void gather(std::string_view key, std::string_view value, bool is_there);
  std::string_view key_of(const Change& change) const { return {bytes_.data() + change.at, change.key_size}; }
  void sort(Kind& kind) const;

  std::string bytes_;
  std::map<std::string, Kind, std::less<>> kinds_;
};

}  // namespace pawl::real
