#pragma once
// The rows that changed, as they leave for the disk. They leave by thousands and are read once, by another
// thread: so those of the three kinds of which there are most lie close together, and none has memory of its
// own.

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/machine/operation.h"
#include "core/machine/row.h"
#include "core/machine/store/version_changes.h"

namespace pawl::machine {

/// The row under `key` becomes `row`, or goes away.
struct RowChange {
  RowKey key;
  std::optional<Row> row;
};

/// Each key is in it once, in no order that would mean anything.
class RowChanges {
 public:
  RowChanges() = default;
  RowChanges(std::initializer_list<RowChange> changes) : others_(changes) {}

  void add(const SequenceView& sequence);
  void add(const RememberedNumbers& request) { numbers_.push_back(request); }
  /// They are normalized, and not empty.
  void add(store::VersionChanges versions) { versions_.push_back(std::move(versions)); }
  void add(Row row);
  void remove(RowKey key) { others_.emplace_back(std::move(key), std::nullopt); }

  std::size_t size() const;
  bool empty() const { return size() == 0; }

  /// `visit` takes a SequenceView or RememberedNumbers that a row has become, a RowChange, or the
  /// VersionChanges of a space.
  template <class Visit>
  void for_each(const Visit& visit) const {
    std::size_t name = 0;
    for (const Packed& it : sequences_) {
      visit(SequenceView{std::string_view(names_).substr(name, it.name_size), parameters_[it.parameters],
                         it.current, it.revision, it.incarnation});
      name += it.name_size;
    }
    for (const RememberedNumbers& it : numbers_) visit(it);
    for (const RowChange& it : others_) visit(it);
    for (const store::VersionChanges& it : versions_) visit(it);
  }
  const std::vector<store::VersionChanges>& versions() const { return versions_; }

  /// All of them, each by itself.
  std::vector<RowChange> apart() const;

 private:
  struct Packed {
    std::int64_t current = 0;
    std::uint64_t revision = 0;
    std::uint64_t incarnation = 0;
    std::uint32_t name_size = 0;
    /// Their place in parameters_.
    std::uint32_t parameters = 0;
  };

  std::vector<Packed> sequences_;
  /// One behind the other.
  std::string names_;
  /// Most sequences count alike, and share them with the one before.
  std::vector<SequenceParameters> parameters_;
  std::vector<RememberedNumbers> numbers_;
  std::vector<RowChange> others_;
  std::vector<store::VersionChanges> versions_;
};

}  // namespace pawl::machine
