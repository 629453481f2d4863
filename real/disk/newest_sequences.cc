#include "real/disk/newest_sequences.h"

#include <algorithm>
#include <array>

#include "core/base/foresee.h"
#include "core/base/limits.h"

namespace pawl::real {

using machine::NameIndex;

static_assert(kNameBytesMax <= UINT16_MAX);

std::optional<std::uint32_t> NewestSequences::find(std::uint32_t hash, std::string_view name) const {
  return index_.find(hash, [&](std::uint32_t place) { return name_of(kept_[place]) == name; });
}

void NewestSequences::expect(std::size_t names, std::size_t& lent) {
  const std::size_t wanted = std::min(names + names / 8, kNamesMax);
  if (wanted <= names_max_ || lent + wanted - names_max_ > kNamesMax) return;
  lent += wanted - std::exchange(names_max_, wanted);
}

std::vector<machine::SequenceView> NewestSequences::keep(std::span<const machine::SequenceView> sequences,
                                                         std::size_t& lent) {
  if (kept_.empty() && !sequences.empty()) {
    index_.clear(names_max_);
    kept_.reserve(names_max_);
  }
  std::vector<machine::SequenceView> left;
  // A name is three looks into cold memory, each found by the one before: many take them together.
  std::array<std::uint32_t, 32> hashes{};
  while (!sequences.empty()) {
    const auto some = std::span(hashes).first(std::min(hashes.size(), sequences.size()));
    if (kept_.size() + some.size() > names_max_) borrow(lent);
    for (std::size_t i = 0; i < some.size(); ++i)
      index_.foresee(some[i] = NameIndex::hash_of(sequences[i].name));
    for (const std::uint32_t hash : some)
      if (const std::uint32_t place = index_.guess(hash); place != NameIndex::kNone) foresee(&kept_[place]);
    for (const std::uint32_t hash : some)
      if (const std::uint32_t place = index_.guess(hash); place != NameIndex::kNone)
        foresee(name_of(kept_[place]).data());
    for (std::size_t i = 0; i < some.size(); ++i)
      if (!keep(some[i], sequences[i])) left.push_back(sequences[i]);
    sequences = sequences.subspan(some.size());
  }
  return left;
}

/// Half as much again, while all together have borrowed less than their shares come to.
void NewestSequences::borrow(std::size_t& lent) {
  const std::size_t more = names_max_ / 2;
  if (names_max_ + more > kNamesMax || lent + more > kNamesMax) return;
  // Also if it fails: names that are chosen to collide get no endless attempts.
  lent += more;
  NameIndex larger;
  // So sparse that by chance no name finds its neighbourhood full.
  larger.clear(2 * (names_max_ + more));
  for (std::uint32_t place = 0; place < kept_.size(); ++place)
    if (!larger.insert(kept_[place].hash, place)) return;
  index_ = std::move(larger);
  names_max_ += more;
}

bool NewestSequences::keep(std::uint32_t hash, const machine::SequenceView& sequence) {
  std::optional<std::uint32_t> place = find(hash, sequence.name);
  if (!place || (*place == NameIndex::kNone && kept_.size() == names_max_)) return false;
  if (*place == NameIndex::kNone) {
    place = static_cast<std::uint32_t>(kept_.size());
    index_.insert(hash, *place);
    static_assert(kNamesMax * kNameBytesMax <= UINT32_MAX);
    kept_.push_back({.name_at = static_cast<std::uint32_t>(names_.size()),
                     .hash = hash,
                     .name_size = static_cast<std::uint16_t>(sequence.name.size())});
    names_.append(sequence.name);
  } else {
    ++overtaken_;
  }
  if (parameters_.empty() || parameters_.back() != sequence.parameters)
    parameters_.push_back(sequence.parameters);
  Kept& kept = kept_[*place];
  kept.current = sequence.current;
  kept.revision = sequence.revision;
  kept.incarnation = sequence.incarnation;
  kept.parameters = static_cast<std::uint32_t>(parameters_.size() - 1);
  kept.is_forgotten = false;
  return true;
}

void NewestSequences::forget(std::string_view name) {
  const std::uint32_t place = find(NameIndex::hash_of(name), name).value_or(NameIndex::kNone);
  if (place != NameIndex::kNone) kept_[place].is_forgotten = true;
}

}  // namespace pawl::real
