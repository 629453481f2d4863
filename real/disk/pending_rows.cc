#include "real/disk/pending_rows.h"

#include <algorithm>
#include <numeric>
#include <ranges>

#include "core/base/foresee.h"
#include "core/base/overloaded.h"
#include "core/base/text_order.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"

namespace pawl::real {

void PendingRows::add(const machine::Row& row) {
  const machine::RowKey key = machine::key_of(row);
  overtake(key);
  const auto* request = std::get_if<machine::RememberedRequest>(&row);
  put(wire::encode_row_key(key), request == nullptr ? wire::encode_row(row) : wire::encode_request(*request));
}

void PendingRows::add(const machine::RowChanges& changes, std::size_t& lent) {
  std::vector<machine::SequenceView> sequences;
  sequences.reserve(changes.size());
  changes.for_each(Overloaded{
      [&](const machine::SequenceView& sequence) { sequences.push_back(sequence); },
      [&](const machine::RememberedNumbers& request) {
        value_.clear();
        wire::append_request(request, value_);
        put(wire::encode_row_key(machine::RequestRowKey{request.order}), value_);
      },
      [&](const store::VersionChanges& versions) { add(versions); },
      [&](const machine::RowChange& change) { change.row ? add(*change.row) : remove(change.key); }});
  for (const machine::SequenceView& left : sequences_.keep(sequences, lent)) put(left);
}

void PendingRows::add(const store::VersionChanges& versions) {
  constexpr std::size_t kNumbersBytes = 24;
  versions_.try_emplace(versions.space, versions.space).first->second.append(versions);
  version_changes_ += versions.added.size() + versions.removed.size();
  for (const auto& [position, version] : versions.added)
    version_bytes_ += kNumbersBytes + versions.space.size() + version->key().size() + version->stored_size();
}

const std::map<std::string, store::VersionChanges>& PendingRows::versions() {
  for (auto& [space, changes] : versions_) changes.normalize();
  return versions_;
}

bool PendingRows::were_many_overtaken() const {
  std::size_t written = keys_;
  for (const auto& [space, changes] : versions_) written += changes.added.size() + changes.removed.size();
  return 4 * written < 3 * (changes_.size() + overtaken_ + version_changes_);
}

void PendingRows::put(const machine::SequenceView& sequence) {
  key_.clear();
  wire::append_row_key(sequence, key_);
  value_.clear();
  wire::append_row(sequence, value_);
  put(key_, value_);
}

void PendingRows::remove(const machine::RowKey& key) {
  overtake(key);
  gather(wire::encode_row_key(key), {}, false);
}

void PendingRows::overtake(const machine::RowKey& key) {
  if (const auto* sequence = std::get_if<machine::SequenceRowKey>(&key)) sequences_.forget(sequence->name);
}

void PendingRows::encode_sequences() {
  bytes_.reserve(bytes());
  changes_.reserve(changes_.size() + sequences_.size());
  const NewestSequences newest = sequences_.take();
  newest.for_each([&](const machine::SequenceView& sequence) { put(sequence); });
  overtaken_ += newest.overtaken();
}

void PendingRows::gather(std::string_view key, std::string_view value, bool is_there) {
  changes_.push_back({.sign = 0,
                      .at = bytes_.size(),
                      .key_size = static_cast<std::uint32_t>(key.size()),
                      .value_size = static_cast<std::uint32_t>(value.size()),
                      .head = static_cast<std::uint16_t>(number_at(key, 0) >> 48U),
                      .is_there = is_there});
  bytes_.append(key).append(value);
}

/// A counting sort where there are many: there may be a million.
void PendingRows::sort_by_heads() {
  if (changes_.size() < 2048) {
    std::ranges::sort(changes_, {}, &Change::head);
    return;
  }
  // Those of one group of many lie close together.
  const auto [least, most] = std::ranges::minmax(changes_ | std::views::transform(&Change::head));
  std::vector<std::size_t> places(std::size_t{most} - least + 1);
  for (const Change& change : changes_) ++places[change.head - least];
  std::exclusive_scan(places.begin(), places.end(), places.begin(), std::size_t{0});
  std::vector<Change> sorted(changes_.size());
  for (const Change& change : changes_) sorted[places[change.head - least]++] = change;
  changes_ = std::move(sorted);
}

/// The newest of a key first.
void PendingRows::sort(std::span<Change> run) const {
  for (const Change& change : run) foresee(bytes_.data() + change.at);
  sort_by_texts(
      run, [&](const Change& it) { return key_of(it); },
      [](const Change& a, const Change& b) { return a.at > b.at; });
}

}  // namespace pawl::real
