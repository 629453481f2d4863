// How a start reads all rows. There may be millions, so two threads read half of them each. The rest of
// RowStore (real/disk/row_store.h).

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>

#include "core/base/both.h"
#include "core/base/foresee.h"
#include "core/base/groups.h"
#include "core/machine/store/cold_value.h"
#include "real/disk/row_keys.h"
#include "real/disk/row_store.h"

namespace pawl::real {
namespace {

using namespace row_keys;

/// They lie in the order in which they came, and are kept in that of the times in their keys: put into it
/// many at a time, nearly each stands behind the one before.
class ByTheirTimes {
 public:
  ByTheirTimes() { numbers_.reserve(kAtOnce); }

  void add(const machine::RememberedNumbers& numbers, machine::StoredState& state) {
    if (&state != state_ || numbers_.size() == kAtOnce) flush();
    state_ = &state;
    places_.push_back({numbers.key.high, numbers_.size()});
    numbers_.push_back(numbers);
  }
  void flush() {
    std::ranges::sort(places_, [&](const Place& a, const Place& b) {
      return a.high != b.high ? a.high < b.high : numbers_[a.at].key < numbers_[b.at].key;
    });
    for (std::size_t at = 0; at < places_.size(); ++at) {
      const auto& soon = numbers_[places_[std::min(at + kForeseen, places_.size() - 1)].at];
      foresee(&soon.order);
      foresee(&soon.numbers.incarnation);
      state_->add(numbers_[places_[at].at]);
    }
    places_.clear();
    numbers_.clear();
  }

 private:
  static constexpr std::size_t kAtOnce = 1U << 15U;
  static constexpr std::size_t kForeseen = 16;
  struct Place {
    /// Of its key: it nearly always decides.
    std::uint64_t high;
    std::size_t at;
  };
  machine::StoredState* state_ = nullptr;
  std::vector<machine::RememberedNumbers> numbers_;
  std::vector<Place> places_;
};

/// `key` is that of a row or of a page of them, without group and range.
std::expected<void, Failure> add_stored(std::string_view key, std::string_view value,
                                        machine::StoredState& state, ByTheirTimes& numbers, bool evicts) {
  machine::SequenceParameters parameters;
  if (const auto sequence = wire::view_row(key, value, parameters)) {
    state.sequences.add(*sequence);
    return {};
  }
  const auto first = wire::decode_page_key(key);
  if (!first) {
    auto row = wire::decode_row(key, value);
    if (!row) return std::unexpected(damaged(row.error().detail));
    if (const auto* large = store::if_evictable(*row); large != nullptr && evicts)
      *row = store::evicted(*large);
    state.add(*std::move(row));
    return {};
  }
  for (wire::PageReader page(*first, value); !page.is_at_end();) {
    if (auto next = page.next(); !next) return std::unexpected(damaged(next.error().detail));
    if (page.numbers()) {
      numbers.add(*page.numbers(), state);
    } else {
      state.add(page.request());
    }
  }
  return {};
}

void side_by_side(const Job& first, const Job& second) {
  auto other = std::async(std::launch::async, second);
  first();
  other.get();
}

void arrange(std::span<StoredRows> groups) {
  if (groups.size() == 1) return groups.front().state.sequences.arrange(side_by_side);
  std::atomic<std::size_t> next = 0;
  const auto arrange_some = [&] {
    for (std::size_t i = next++; i < groups.size(); i = next++) groups[i].state.sequences.arrange(in_turn);
  };
  side_by_side(arrange_some, arrange_some);
}

}  // namespace

std::expected<std::vector<StoredRows>, Failure> RowStore::read_all(std::uint64_t groups) {
  expect_groups(groups);
  const auto mark = read_first_mark();
  if (!mark) return std::unexpected(mark.error());
  std::vector<StoredRows> found(groups);
  found.front().mark = *mark;
  // Of several groups each thread has its own; one is cut in two.
  StoredRows second_half{.state = {}, .mark = *mark};
  const std::span<StoredRows> others = groups == 1 ? std::span(&second_half, 1) : std::span(found);
  const std::string middle = groups == 1 ? middle_of_rows(*mark) : in_group({groups / 2}, {});
  std::expected<void, Failure> first;
  std::expected<void, Failure> second;
  side_by_side([&] { first = read_rows({}, middle, found); },
               [&] { second = read_rows(middle, {}, others); });
  if (!first || !second) return std::unexpected(first ? second.error() : first.error());
  found.front().state.add(std::move(second_half.state));
  arrange(found);
  // The store's rows lie together, so only one half has blocks.
  if (!second_half.blocks.empty()) found.front().blocks = std::move(second_half.blocks);
  for (GroupId group; group.value < groups; group = group.next()) {
    if (found[group.value].mark.is_second_range) in_second_range_.insert(group);
    blocks_[group] = std::exchange(found[group.value].blocks, {});
  }
  // That changes files, even of a database which was opened to be read.
  if (!only_looks_) backend_->start_background_work();
  return found;
}

std::expected<wire::AppliedMark, Failure> RowStore::read(machine::StoredState& state) {
  auto found = read_all(1);
  if (!found) return std::unexpected(found.error());
  state = std::move(found->front().state);
  return found->front().mark;
}

/// It decides how the rows are split between the two threads.
std::expected<wire::AppliedMark, Failure> RowStore::read_first_mark() const {
  const auto bytes = backend_->get(in_group(kFirstGroup, kMark));
  if (!bytes) return std::unexpected(damaged(bytes.error()));
  if (!*bytes) return wire::AppliedMark{};
  const auto mark = wire::decode_applied(**bytes);
  if (!mark) return std::unexpected(damaged(mark.error().detail));
  return *mark;
}

/// A key with about as many rows before it as behind it.
std::string RowStore::middle_of_rows(const wire::AppliedMark& mark) const {
  const std::string prefix = prefix_of(kFirstGroup, mark.is_second_range);
  const std::string head_key = wire::encode_row_key(machine::HeadRowKey{});
  const std::string middle_slot = prefix + wire::encode_slot(kSlots / 2);
  // It is written when it changes, which sequences alone never make it do.
  const auto bytes = backend_->get(prefix + head_key);
  if (!bytes || !*bytes) return middle_slot;
  const auto row = wire::decode_row(head_key, **bytes);
  const auto* head = row ? std::get_if<machine::MachineHead>(&*row) : nullptr;
  constexpr std::uint64_t kMany = 100'000;
  if (head == nullptr || head->remembered.value_or(0) < kMany || head->next_order < *head->remembered)
    return middle_slot;
  // The newest are all there; before them one may be left here and there.
  return prefix + wire::encode_page_key(head->next_order - *head->remembered / 2);
}

/// All rows whose keys lie before `end` and not before `begin`; an empty one is no bound.
std::expected<void, Failure> RowStore::read_rows(std::string_view begin, std::string_view end,
                                                 std::span<StoredRows> groups) const {
  ByTheirTimes numbers;
  wire::BlockReader reader;
  std::expected<void, Failure> added;
  const auto it = backend_->snapshot(Backend::ReadAhead::Bulk);
  for (it->seek(begin); it->valid() && (end.empty() || it->key() < end); it->next()) {
    const auto [group, key] = split_key(it->key());
    if (group.value >= groups.size()) return std::unexpected(damaged("a key belongs to an unknown group"));
    auto& [state, mark, blocks] = groups[group.value];
    if (key == kMark) {
      const auto read = wire::decode_applied(it->value());
      if (!read) return std::unexpected(damaged(read.error().detail));
      if (group != kFirstGroup) mark = *read;
      continue;
    }
    const bool is_row = !key.empty() && (key.front() == kFirstRange || key.front() == kSecondRange);
    if (!is_row) return std::unexpected(damaged("a key has an unknown type"));
    // Left of a state that never became whole, or of the one before it.
    if ((key.front() == kSecondRange) != mark.is_second_range) continue;
    const auto add = [&](std::string_view row_key, std::string_view value) {
      if (added) added = add_stored(row_key, value, state, numbers, leaves_values_);
    };
    if (const auto split = reader.read(key.substr(1), it->value(), add, &blocks); !split)
      return std::unexpected(damaged(split.error().detail));
    if (!added) return added;
  }
  if (!it->status()) return std::unexpected(damaged(it->status().error()));
  if (const auto finished = reader.finish(); !finished)
    return std::unexpected(damaged(finished.error().detail));
  numbers.flush();
  return {};
}

}  // namespace pawl::real
