#include "core/machine/sequences/stored_sequences.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/machine/requests/request_key.h"

namespace pawl::machine {

void StoredSequences::add(const SequenceView& sequence) {
  table_.gather(sequence);
  is_arranged_ = false;
  if (sequence.incarnation > sequence.revision)
    last_former_incarnation_ = std::max(last_former_incarnation_, sequence.incarnation);
  const std::string_view root = root_of(sequence.name);
  if (root.size() == sequence.name.size()) return;
  // On disks those of one root lie together.
  if (members_.empty() || members_.back().root != root) members_.push_back({std::string(root), 0});
  ++members_.back().count;
}

void StoredSequences::add(StoredSequences&& others) {
  if (others.count() == 0) return;
  table_.gather(std::move(others.table_));
  is_arranged_ = false;
  last_former_incarnation_ = std::max(last_former_incarnation_, others.last_former_incarnation_);
  std::ranges::move(others.members_, std::back_inserter(members_));
}

void StoredSequences::arrange(Both both) {
  if (!std::exchange(is_arranged_, true)) table_.arrange(both);
}

SequenceTable StoredSequences::table() && {
  arrange(in_turn);
  return std::move(table_);
}

std::vector<Sequence> StoredSequences::all() const {
  std::vector<Row> rows;
  StoredSequences(*this).table().append_rows(rows);
  std::vector<Sequence> sequences;
  sequences.reserve(rows.size());
  for (Row& row : rows) sequences.push_back(std::get<Sequence>(std::move(row)));
  return sequences;
}

}  // namespace pawl::machine
