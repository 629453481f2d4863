#include "core/machine/sequences/sequence_table.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "core/base/foresee.h"
#include "core/base/marks.h"
#include "core/base/text_order.h"

namespace pawl::machine {
namespace {

/// Of many things the memory is asked for so many before they are needed.
constexpr std::uint32_t kAhead = 8;

}  // namespace

SequenceTable::Place SequenceTable::find(std::string_view name) const {
  const auto is_it = [&](std::uint32_t number) { return slots_[number].name.view() == name; };
  if (const auto known = index_.find(NameIndex::hash_of(name), is_it)) return Place{*known};
  const NameOrder::Place place = order_.lower_bound(name, name_of());
  return place != order_.end() && is_it(order_[place]) ? Place{order_[place]} : Place::None;
}

void SequenceTable::foresee(std::span<const std::uint32_t> hashes) const {
  const auto for_each_slot = [&](const auto& visit) {
    for (const std::uint32_t hash : hashes) {
      const auto number = index_.find(hash, [](std::uint32_t) { return true; }).value_or(NameIndex::kNone);
      if (number != NameIndex::kNone) visit(slots_[number]);
    }
  };
  for (const std::uint32_t hash : hashes) index_.foresee(hash);
  for_each_slot([](const Slot& it) {
    pawl::foresee(&it);
    pawl::foresee(&it.hash);
  });
  // A long name lies elsewhere.
  for_each_slot([](const Slot& it) { pawl::foresee(it.name.view().data()); });
}

std::uint32_t SequenceTable::fill_slot(const SequenceView& sequence) {
  const std::uint32_t hash = NameIndex::hash_of(sequence.name);
  const std::uint32_t number = slots_.insert({.name = ShortText(sequence.name),
                                              .parameters = {},
                                              .current = sequence.current,
                                              .revision = sequence.revision,
                                              .incarnation = sequence.incarnation,
                                              .digest = {},
                                              .hash = hash});
  set_parameters(slots_[number], sequence.parameters);
  name_bytes_ += sequence.name.size();
  return number;
}

SequenceTable::Place SequenceTable::add(const Sequence& sequence) {
  // The search would come upon an equal name. To look at the neighbour afterwards waits for the memory.
  const NameOrder::Place before = order_.lower_bound(sequence.name, [&](std::uint32_t other) {
    const std::string_view name = slots_[other].name.view();
    PAWL_CHECK(name != sequence.name);
    return name;
  });
  const std::uint32_t number = fill_slot(SequenceView::of(sequence));
  order_.insert(before, number, name_of());
  if (index_.has_room()) {
    index_.insert(slots_[number].hash, number);
    return Place{number};
  }
  index_anew();
  return Place{number};
}

void SequenceTable::index_anew() {
  index_.clear(slots_.count());
  for (std::uint32_t each = 0; each < slots_.end(); ++each) {
    if (each + kAhead < slots_.end()) index_.foresee(slots_[each + kAhead].hash);
    if (!slots_[each].name.view().empty()) index_.insert(slots_[each].hash, each);
  }
}

void SequenceTable::set_parameters(Slot& slot, const SequenceParameters& parameters) {
  if (slot.parameters.use_count() != 0) --own_parameters_;
  if (parameters == kUsual) {
    slot.parameters = nullptr;
  } else if (parameters == kUsualPermanent) {
    slot.parameters = Parameters(Parameters(), &kUsualPermanent);
  } else {
    slot.parameters = std::make_shared<const SequenceParameters>(parameters);
    ++own_parameters_;
  }
}

void SequenceTable::count_in(Slot& restored) {
  restored.digest = digest_of(view_of(restored));
  digest_ = digest_.plus(restored.digest);
}

void SequenceTable::restore(const Sequence& sequence) { count_in(slot(add(sequence))); }

void SequenceTable::gather(const SequenceView& sequence) { count_in(slots_[fill_slot(sequence)]); }

void SequenceTable::gather(SequenceTable others) {
  slots_.take(std::move(others.slots_));
  digest_ = digest_.plus(others.digest_);
  name_bytes_ += others.name_bytes_;
  own_parameters_ += others.own_parameters_;
}

struct SequenceTable::Named {
  std::uint64_t sign;
  std::uint32_t number;
};

void SequenceTable::arrange(Both both) {
  std::array<std::vector<Named>, 2> halves;
  both([&] { index_anew(); },
       [&] {
         const std::string_view middle = middle_name();
         // What is not used of it takes no memory.
         for (std::vector<Named>& half : halves) half.reserve(count());
         for (std::uint32_t each = 0; each < slots_.end(); ++each)
           halves[slots_[each].name.view() < middle ? 0 : 1].push_back({0, each});
       });
  NameOrder later;
  both([&] { order_ = order_of(std::move(halves[0])); }, [&] { later = order_of(std::move(halves[1])); });
  order_.append(std::move(later));
}

/// About as many names are before it as behind it.
std::string_view SequenceTable::middle_name() const {
  constexpr std::uint32_t kSamples = 512;
  std::vector<std::string_view> some;
  for (std::uint32_t each = 0; each < slots_.end(); each += slots_.end() / kSamples + 1)
    some.push_back(slots_[each].name.view());
  std::ranges::sort(some);
  return some[some.size() / 2];
}

NameOrder SequenceTable::order_of(std::vector<Named> names) const {
  const auto name = [&](const Named& it) { return slots_[it.number].name.view(); };
  sort_by_texts(std::span(names), name, [](const Named& a, const Named& b) { return a.number < b.number; });
  NameOrder order;
  std::vector<std::uint32_t> numbers;
  for (std::size_t first = 0; first < names.size(); first += NameOrder::kAtOnce) {
    const std::size_t end = std::min(first + NameOrder::kAtOnce, names.size());
    for (std::size_t at = first; at < end; ++at) pawl::foresee(&slots_[names[at].number]);
    for (std::size_t at = first; at < end; ++at) pawl::foresee(name(names[at]).data());
    numbers.clear();
    for (std::size_t at = first; at < end; ++at) {
      PAWL_CHECK(at == 0 || name(names[at - 1]) != name(names[at]));
      numbers.push_back(names[at].number);
    }
    order.append(numbers, name_of());
  }
  return order;
}

SequenceTable::Place SequenceTable::create(const Sequence& sequence) {
  const Place place = add(sequence);
  slot(place).is_touched = true;
  touched_.push_back(place);
  return place;
}

void SequenceTable::advance(Place place, std::int64_t current, std::uint64_t revision) {
  touch(place);
  slot(place).current = current;
  slot(place).revision = revision;
}

void SequenceTable::erase(Place place) {
  PAWL_SOMETIMES("machine.changed-and-deleted-in-one-entry", slot(place).is_touched);
  touch(place);
  // From the end: what a transaction takes back it touched last.
  touched_.erase(std::find(touched_.rbegin(), touched_.rend(), place).base() - 1);
  const Slot& erased = slot(place);
  if (const std::uint32_t at = erased.changed_at; at != 0) {
    changed_[at - 1] = changed_.back();
    slot(changed_[at - 1]).changed_at = at & kChangedMax;
    changed_.pop_back();
  }
  deleted_.emplace_back(erased.name.view());
  name_bytes_ -= erased.name.view().size();
  if (erased.parameters.use_count() != 0) --own_parameters_;
  const auto number = static_cast<std::uint32_t>(place);
  index_.erase(erased.hash, number);
  order_.erase(order_.lower_bound(erased.name.view(), name_of()), name_of());
  slots_.erase(number);
}

void SequenceTable::put_back(const std::string& name, const std::optional<Sequence>& before) {
  const Place place = find(name);
  if (before && place != Place::None) {
    replace(place, *before);
  } else if (before) {
    create(*before);
  } else if (place != Place::None) {
    erase(place);
  }
}

void SequenceTable::replace(Place place, const Sequence& sequence) {
  touch(place);
  Slot& replaced = slot(place);
  set_parameters(replaced, sequence.parameters);
  replaced.current = sequence.current;
  replaced.revision = sequence.revision;
  replaced.incarnation = sequence.incarnation;
}

void SequenceTable::touch(Place place) {
  Slot& touched = slot(place);
  if (touched.is_touched) return;
  touched.is_touched = true;
  digest_ = digest_.minus(touched.digest);
  touched_.push_back(place);
}

void SequenceTable::settle() {
  for (const Place place : touched_) {
    Slot& settled = slot(place);
    settled.digest = digest_of(view_of(settled));
    settled.is_touched = false;
    digest_ = digest_.plus(settled.digest);
    if (settled.changed_at != 0) continue;
    changed_.push_back(place);
    settled.changed_at = changed_.size() & kChangedMax;
  }
  touched_.clear();
}

void SequenceTable::take_changes(RowChanges& changes) {
  PAWL_CHECK(touched_.empty());
  std::ranges::sort(deleted_);
  const auto again = std::ranges::unique(deleted_);
  deleted_.erase(again.begin(), again.end());
  for (std::string& name : deleted_) {
    // A name that was made again leaves as what it is now.
    if (find(name) == Place::None) changes.remove(SequenceRowKey{std::move(name)});
  }
  for (std::size_t at = 0; at < changed_.size(); ++at) {
    if (at + kAhead < changed_.size()) {
      pawl::foresee(&slot(changed_[at + kAhead]));
      pawl::foresee(&slot(changed_[at + kAhead]).hash);
    }
    Slot& changed = slot(changed_[at]);
    changes.add(view_of(changed));
    changed.changed_at = 0;
  }
  changed_.clear();
  deleted_.clear();
}

Listed SequenceTable::list(const SequenceList& list) const {
  NameOrder::Place place = order_.lower_bound(list.prefix, name_of());
  PAWL_SOMETIMES("machine.list-goes-on-after-a-name", list.after && *list.after >= list.prefix);
  PAWL_SOMETIMES("machine.list-goes-on-before-its-prefix", list.after && *list.after < list.prefix);
  if (list.after && *list.after >= list.prefix) {
    place = order_.lower_bound(*list.after, name_of());
    const bool is_there = place != order_.end() && slots_[order_[place]].name.view() == *list.after;
    if (is_there) place = order_.after(place);
  }
  Listed page;
  for (; place != order_.end(); place = order_.after(place)) {
    const SequenceView sequence = view_of(slots_[order_[place]]);
    if (!sequence.name.starts_with(list.prefix)) break;
    if (page.sequences.size() == list.limit) {
      PAWL_SOMETIMES("machine.list-has-more");
      page.more = true;
      break;
    }
    page.sequences.push_back(sequence.copy());
  }
  PAWL_SOMETIMES("machine.list-is-complete", !page.sequences.empty() && !page.more);
  PAWL_SOMETIMES("machine.list-is-empty", page.sequences.empty());
  PAWL_SOMETIMES("machine.list-ends-at-its-prefix", !page.more && place != order_.end());
  return page;
}

void SequenceTable::append_rows(std::vector<Row>& rows) const {
  for (NameOrder::Place place = order_.begin(); place != order_.end(); place = order_.after(place))
    rows.emplace_back(view_of(slots_[order_[place]]).copy());
}

}  // namespace pawl::machine
