#pragma once
// The sequences that changed since rows were last written, each as it became last. Where there are many
// names, most change again before that; and to overwrite three numbers costs less than making a row's bytes
// and sorting them out again.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/machine/row.h"
#include "core/machine/sequences/name_index.h"

namespace pawl::real {

class NewestSequences {
 public:
  /// For one of so many groups: it has an equal share of the room.
  explicit NewestSequences(std::size_t groups = 1) : groups_(groups), names_max_(kNamesMax / groups) {}

  /// Before the first keep(): borrows room for so many at once, if there is. To grow takes a new index each
  /// time.
  void expect(std::size_t names, std::size_t& lent);
  /// Returns those for whose names there is no room; nothing of these names is kept. `lent` counts the names
  /// that all groups together keep beyond their shares: those with one tag are all of one group.
  std::vector<machine::SequenceView> keep(std::span<const machine::SequenceView> sequences,
                                          std::size_t& lent);
  /// What was kept of this name is overtaken by a change that is kept elsewhere.
  void forget(std::string_view name);

  /// All that was kept; nothing is here any more, and its memory is given back.
  NewestSequences take() { return std::exchange(*this, NewestSequences(groups_)); }

  std::size_t size() const { return kept_.size(); }
  std::size_t name_bytes() const { return names_.size(); }
  /// How often one took the place of another.
  std::size_t overtaken() const { return overtaken_; }

  /// `visit(SequenceView)` for each name once, in no order that would mean anything.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Kept& it : kept_)
      if (!it.is_forgotten)
        visit(machine::SequenceView{name_of(it), parameters_[it.parameters], it.current, it.revision,
                                    it.incarnation});
  }

 private:
  /// As many as the requests between two flushes (row_writer.cc) mostly name.
  static constexpr std::size_t kNamesMax = 1U << 17U;

  struct Kept {
    std::int64_t current = 0;
    std::uint64_t revision = 0;
    std::uint64_t incarnation = 0;
    std::uint32_t name_at = 0;
    std::uint32_t hash = 0;
    /// Their place in parameters_.
    std::uint32_t parameters = 0;
    std::uint16_t name_size = 0;
    bool is_forgotten = false;
  };

  std::string_view name_of(const Kept& kept) const { return {names_.data() + kept.name_at, kept.name_size}; }
  bool keep(std::uint32_t hash, const machine::SequenceView& sequence);
  void borrow(std::size_t& lent);
  /// As NameIndex::find.
  std::optional<std::uint32_t> find(std::uint32_t hash, std::string_view name) const;

  std::size_t groups_;
  std::size_t names_max_;
  /// Nothing leaves it, also when it grows: so a name that it has taken is always found.
  machine::NameIndex index_;
  std::vector<Kept> kept_;
  /// One behind the other.
  std::string names_;
  /// Most sequences count alike, and share them with the one before.
  std::vector<machine::SequenceParameters> parameters_;
  std::size_t overtaken_ = 0;
};

}  // namespace pawl::real
