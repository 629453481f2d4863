#pragma once
// All sequences by name, with the sum of their rows' hashes and the names whose rows have yet to leave. The
// StateMachine owns it and decides; the table keeps the books. A sequence of a short name takes some 120
// bytes, all that a change looks at in one place.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/both.h"
#include "core/base/digest.h"
#include "core/machine/operation.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"
#include "core/machine/sequences/name_index.h"
#include "core/machine/sequences/name_order.h"
#include "core/machine/sequences/short_text.h"
#include "core/machine/slab.h"

namespace pawl::machine {

class SequenceTable {
 public:
  /// Where a sequence stands, or that none does. Valid until the sequence is erased.
  enum class Place : std::uint32_t { None = NameIndex::kNone };

  /// Adds a sequence that came back from the disk: its row need not leave again.
  void restore(const Sequence& sequence);

  Place find(std::string_view name) const;
  /// Asks the memory for what will be looked at when these are found, one after another. Of many sequences
  /// most lie far away; together they are waited for once.
  void foresee(std::span<const std::uint32_t> hashes) const;
  /// What stands there; its name and parameters are valid until the table changes.
  SequenceView operator[](Place place) const { return view_of(slot(place)); }

  /// Adds a sequence; there is none of that name.
  Place create(const Sequence& sequence);
  /// One more change: `current` is the last value now handed out.
  void advance(Place place, std::int64_t current, std::uint64_t revision);
  void erase(Place place);
  /// The name stands as it did before: so, or not at all.
  void put_back(const std::string& name, const std::optional<Sequence>& before);
  /// Another sequence of the same name takes its place.
  void replace(Place place, const Sequence& sequence);

  /// Brings digest() up to date. Many changes of one sequence between two calls cost one hash.
  void settle();
  /// The sum over all sequences as they were at the last settle().
  Digest digest() const { return digest_; }

  /// Appends the rows that changed since the last call and were settled: who went by name, then who came or
  /// changed, as they did. To put many into the order of their names costs more than all else here.
  void take_changes(RowChanges& changes);

  Listed list(const SequenceList& list) const;
  std::uint64_t count() const { return slots_.count(); }
  /// Of memory, roughly.
  std::uint64_t bytes() const {
    return count() * kSequenceBytes + own_parameters_ * kParametersBytes + name_bytes_;
  }
  void append_rows(std::vector<Row>& rows) const;

 private:
  /// It fills a table in the quick way, and lets nobody see it before it is arranged.
  friend class StoredSequences;
  /// As restore(), but neither index nor order know of them.
  void gather(const SequenceView& sequence);
  void gather(SequenceTable others);
  /// Makes both of all that were gathered.
  void arrange(Both both);

  /// Its slot, its places in index and order, and what those keep free.
  static constexpr std::uint64_t kSequenceBytes = 136;
  /// Of a sequence that does not count as most do.
  static constexpr std::uint64_t kParametersBytes = 80;

  using Parameters = std::shared_ptr<const SequenceParameters>;

  struct Slot {
    ShortText name;
    /// Null for kUsual, which most sequences have. It points to kUsualPermanent without owning it.
    Parameters parameters;
    std::int64_t current = 0;
    std::uint64_t revision = 0;
    std::uint64_t incarnation = 0;
    /// Of the row as the sum holds it; meaningless while touched.
    Digest digest;
    /// Of the name, for the index.
    std::uint32_t hash = 0;
    /// Where it stands in changed_, from 1; 0: nowhere.
    std::uint32_t changed_at : 31 = 0;
    /// Changed since the last settle(): the sum does not hold this row.
    bool is_touched : 1 = false;
  };

  static constexpr SequenceParameters kUsual{};
  static constexpr SequenceParameters kUsualPermanent{.is_permanent = true};
  static constexpr std::uint32_t kChangedMax = UINT32_MAX / 2;

  static SequenceView view_of(const Slot& slot) {
    const SequenceParameters& parameters = slot.parameters ? *slot.parameters : kUsual;
    return {slot.name.view(), parameters, slot.current, slot.revision, slot.incarnation};
  }
  auto name_of() const {
    return [this](std::uint32_t number) { return slots_[number].name.view(); };
  }
  Slot& slot(Place place) { return slots_[static_cast<std::uint32_t>(place)]; }
  const Slot& slot(Place place) const { return slots_[static_cast<std::uint32_t>(place)]; }

  /// The slot counts so from now on.
  void set_parameters(Slot& slot, const SequenceParameters& parameters);
  /// Neither index nor order know of it yet.
  std::uint32_t fill_slot(const SequenceView& sequence);
  void count_in(Slot& restored);
  Place add(const Sequence& sequence);
  void index_anew();
  struct Named;
  std::string_view middle_name() const;
  NameOrder order_of(std::vector<Named> names) const;
  void touch(Place place);

  Slab<Slot> slots_;
  NameIndex index_;
  /// Lists and rows need it.
  NameOrder order_;
  Digest digest_;
  std::uint64_t name_bytes_ = 0;
  std::uint64_t own_parameters_ = 0;
  /// Sequences touched since the last settle().
  std::vector<Place> touched_;
  /// What changed since the last take_changes() and is there, each once, in no order.
  std::vector<Place> changed_;
  /// Names that were deleted since then, some of them several times, some to be made again.
  std::vector<std::string> deleted_;
};

}  // namespace pawl::machine
