#include "core/machine/row_changes.h"

#include "core/base/overloaded.h"
#include "core/machine/store/row_tracker.h"

namespace pawl::machine {

void RowChanges::add(const SequenceView& sequence) {
  if (parameters_.empty() || parameters_.back() != sequence.parameters)
    parameters_.push_back(sequence.parameters);
  names_.append(sequence.name);
  sequences_.push_back({.current = sequence.current,
                        .revision = sequence.revision,
                        .incarnation = sequence.incarnation,
                        .name_size = static_cast<std::uint32_t>(sequence.name.size()),
                        .parameters = static_cast<std::uint32_t>(parameters_.size() - 1)});
}

void RowChanges::add(Row row) {
  RowKey key = key_of(row);
  others_.emplace_back(std::move(key), std::move(row));
}

std::size_t RowChanges::size() const {
  std::size_t count = sequences_.size() + numbers_.size() + others_.size();
  for (const store::VersionChanges& it : versions_) count += it.added.size() + it.removed.size();
  return count;
}

std::vector<RowChange> RowChanges::apart() const {
  std::vector<RowChange> changes;
  changes.reserve(size());
  for_each(Overloaded{
      [&](const SequenceView& it) { changes.push_back({SequenceRowKey{std::string(it.name)}, it.copy()}); },
      [&](const RememberedNumbers& it) { changes.push_back({RequestRowKey{it.order}, it.whole()}); },
      [&](const RowChange& it) { changes.push_back(it); },
      [&](const store::VersionChanges& it) {
        for (const store::Position position : it.removed)
          changes.push_back({store::version_row_key(it.space, position), std::nullopt});
        for (const auto& [position, version] : it.added)
          changes.push_back({store::version_row_key(it.space, position), StoreRow{it.space, version}});
      }});
  return changes;
}

}  // namespace pawl::machine
