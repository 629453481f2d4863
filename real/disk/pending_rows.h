#pragma once
// Rows that changed and wait to be written together. Most names change again before that; of each key only
// the newest value is written.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/machine/row_changes.h"
#include "real/disk/newest_sequences.h"

namespace pawl::real {

class PendingRows {
 public:
  /// For one of so many groups.
  explicit PendingRows(std::size_t groups = 1) : sequences_(groups) {}

  /// As NewestSequences::expect.
  void expect(std::size_t names, std::size_t& lent) { sequences_.expect(names, lent); }
  void add(const machine::Row& row);
  /// `lent`: as for NewestSequences::keep.
  void add(const machine::RowChanges& changes, std::size_t& lent);

  /// About those of keys and values, some old ones of the same keys included.
  std::size_t bytes() const {
    return bytes_.size() + 2 * sequences_.name_bytes() + kSequenceBytes * sequences_.size() + version_bytes_;
  }
  /// Of sequences, each once. Known before for_each().
  std::size_t names() const { return sequences_.size(); }
  /// Whether a quarter of the changes, or more, were overtaken by later ones. Known after for_each()
  /// and versions().
  bool were_many_overtaken() const;
  /// Its memory is given back.
  void clear() {
    std::string().swap(bytes_);
    std::vector<Change>().swap(changes_);
    sequences_.take();
    overtaken_ = 0;
    versions_.clear();
    version_bytes_ = version_changes_ = 0;
  }

  /// Normalized, by space. for_each() does not visit them.
  const std::map<std::string, store::VersionChanges>& versions();

  /// `visit(key, value)` for each key once, in their order: the database puts it behind the one before, where
  /// any other had to be looked for its place. No value: it goes away. They wait on until clear().
  template <class Visit>
  void for_each(const Visit& visit) {
    encode_sequences();
    sort_by_heads();
    keys_ = 0;
    for (auto run = changes_.begin(); run != changes_.end();) {
      const auto end =
          std::find_if(run, changes_.end(), [&](const Change& it) { return it.head != run->head; });
      // Sorted just before they are visited, their bytes are fetched once.
      sort({run, end});
      for (std::string_view before; run != end; ++run) {
        const std::string_view key = key_of(*run);
        if (key == std::exchange(before, key)) continue;
        ++keys_;
        const std::string_view value{bytes_.data() + run->at + run->key_size, run->value_size};
        visit(key, run->is_there ? std::optional(value) : std::nullopt);
      }
    }
  }

 private:
  /// Of a sequence's row and its place in a batch, beside its name in key and value.
  static constexpr std::size_t kSequenceBytes = 40;

  struct Change {
    /// Eight bytes of the key, as a number: the first ones in which keys with its head differ.
    std::uint64_t sign;
    /// In bytes_: the key, and the value behind it. Newer ones lie behind older ones.
    std::size_t at;
    std::uint32_t key_size;
    std::uint32_t value_size;
    /// The first two bytes of the key: its slot, or its kind.
    std::uint16_t head;
    bool is_there;
  };

  void put(std::string_view key, std::string_view value) { gather(key, value, true); }
  void put(const machine::SequenceView& sequence);
  void add(const store::VersionChanges& versions);
  void remove(const machine::RowKey& key);
  void overtake(const machine::RowKey& key);
  void encode_sequences();
  void gather(std::string_view key, std::string_view value, bool is_there);
  std::string_view key_of(const Change& change) const { return {bytes_.data() + change.at, change.key_size}; }
  void sort_by_heads();
  void sort(std::span<Change> run) const;

  /// Newer than all that the others say of the same names.
  NewestSequences sequences_;
  /// Changes that never became bytes.
  std::size_t overtaken_ = 0;
  /// Kept for their memory.
  std::string key_;
  std::string value_;
  std::string bytes_;
  std::vector<Change> changes_;
  std::size_t keys_ = 0;
  std::map<std::string, store::VersionChanges> versions_;
  // Including those that were overtaken.
  std::size_t version_bytes_ = 0;
  std::size_t version_changes_ = 0;
};

}  // namespace pawl::real
