#include "sim/pawl/disk_image.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/row_tracker.h"
#include "core/node/member_order.h"
#include "core/wire/members.h"
#include "core/wire/row.h"

namespace pawl::sim {

DiskImage::DiskImage(const Beginning& beginning, std::uint64_t folder)
    : folder_(folder), base_(beginning.last()) {
  rows_.applied = beginning.index;
  hard_.term = beginning.term;
  if (beginning.is_nothing()) return;
  rows_.head = beginning.head();
  for (const machine::Sequence& sequence : beginning.sequences)
    rows_.sequences.insert_or_assign(sequence.name, sequence);
}

void DiskImage::store_versions_as_bytes() {
  PAWL_CHECK(rows_.store.empty());
  rows_.version_bytes.emplace();
  arriving_.version_bytes.emplace();
}

DiskImage::Rows DiskImage::Rows::emptied() const {
  Rows rows;
  if (version_bytes) rows.version_bytes.emplace();
  return rows;
}

bool DiskImage::become_old(const DiskImage& newest) {
  if (folder_ != newest.folder_) return false;
  PAWL_SOMETIMES("disk.old-folder-lacks-entries", last() < newest.last());
  PAWL_SOMETIMES("disk.old-folder-is-of-an-earlier-term", hard_.term < newest.hard_.term);
  is_old_ = true;
  views_.clear();
  return true;
}

void DiskImage::apply(node::Persist&& persist) {
  if (persist.is_current) is_old_ = false;
  apply(persist.log);
  // Numbers begin anew with each life, which knows nothing of the rows that the last one lost.
  if (persist.seq <= newest_) written_rows_.clear();
  newest_ = persist.seq;
  if (persist.state) take(*persist.state);
  if (persist.log.reset_to) {
    written_rows_.clear();
    rows_ = std::exchange(arriving_, rows_.emptied());
    rows_.applied = persist.log.reset_to->index;
  }
  if (persist.rows) written_rows_.emplace_back(persist.seq, std::move(*persist.rows));
  flush_rows(persist.seq);
}

void DiskImage::take(const node::StateWrite& state) {
  if (state.is_new) arriving_ = rows_.emptied();
  for (const auto& part : state.parts) {
    arriving_.applied_time = part->time;
    for (const machine::Row& row : part->rows) {
      arriving_.apply(machine::RowChange{machine::key_of(row), row});
      const auto* stored = std::get_if<machine::StoreRow>(&row);
      if (stored != nullptr && arriving_.version_bytes) arriving_.version_bytes->add(*stored);
    }
  }
}

void DiskImage::apply(raft::LogWrite& log) {
  if (log.hard) hard_ = *log.hard;
  if (log.reset_to || log.compact_to) members_ = log.members;
  if (log.reset_to) {
    base_ = *log.reset_to;
    log_.clear();
  }
  if (log.truncate_from) {
    PAWL_CHECK(*log.truncate_from > base_.index);
    while (!log_.empty() && log_.back().index >= *log.truncate_from) log_.pop_back();
  }
  for (raft::Entry& entry : log.append) {
    PAWL_CHECK(entry.index == last().next());
    log_.push_back(std::move(entry));
  }
  if (log.compact_to) {
    while (!log_.empty() && log_.front().index <= log.compact_to->index) {
      base_ = {log_.front().term, log_.front().index};
      log_.pop_front();
    }
  }
}

void DiskImage::crash() {
  views_.clear();
  written_rows_.clear();
  if (rows_.version_bytes) rows_.version_bytes->reopen(rows_.store);
}

void DiskImage::recover(const journal::StoredLog& found, const raft::LogWrite* torn) {
  // Of the write under way more or less may be there; the oracles know what must be. All else is as it was.
  const bool is_as_before = found.hard == hard_ && found.base == base_ && found.entries.size() == log_.size();
  PAWL_CHECK(is_as_before || torn != nullptr);
  std::deque<raft::Entry> log;
  for (const journal::StoredEntry& stored : found.entries) {
    const bool is_known = term_at(stored.position.index) == stored.position.term;
    if (is_known) {
      log.push_back(log_[stored.position.index.value - base_.index.value - 1]);
      continue;
    }
    PAWL_CHECK(torn != nullptr);
    for (const raft::Entry& entry : torn->append)
      if (entry.index == stored.position.index) log.push_back(entry);
    PAWL_CHECK(log.back().term == stored.position.term);
  }
  hard_ = found.hard;
  base_ = found.base;
  members_.reset();
  if (!found.members.empty()) members_ = wire::decode_members(found.members).value();
  log_ = std::move(log);
}

void DiskImage::flush_rows(PersistSeq seq) {
  while (!written_rows_.empty() && written_rows_.front().seq.plus(kRowsLag) <= seq) {
    rows_.apply(written_rows_.front().rows);
    written_rows_.pop_front();
  }
}

void DiskImage::Rows::apply(const node::RowsWrite& rows) {
  rows.changes.for_each([&](const auto& change) { apply(change); });
  if (version_bytes)
    for (const pawl::store::VersionChanges& it : rows.changes.versions()) version_bytes->apply(it);
  applied = rows.applied;
  applied_time = rows.applied_time;
}

void DiskImage::Rows::apply(const machine::SequenceView& sequence) {
  sequences.insert_or_assign(std::string(sequence.name), sequence.copy());
}

void DiskImage::Rows::apply(const machine::RememberedNumbers& request) {
  requests.erase(request.order);
  if (numbers.empty() || numbers.back().order < request.order) return numbers.push_back(request);
  forget_numbers(request.order);
  numbers.insert(std::ranges::lower_bound(numbers, request.order, {}, &machine::RememberedNumbers::order),
                 request);
}

void DiskImage::Rows::apply(const pawl::store::VersionChanges& versions) {
  for (const pawl::store::Position position : versions.removed) {
    const bool was_stored = store.erase(pawl::store::version_row_key(versions.space, position)) == 1;
    PAWL_CHECK(was_stored);
  }
  for (const auto& [position, version] : versions.added)
    apply(machine::RowChange{pawl::store::version_row_key(versions.space, position),
                             machine::StoreRow{versions.space, version}});
}

void DiskImage::Rows::forget_numbers(std::uint64_t order) {
  if (!numbers.empty() && numbers.front().order == order) return numbers.pop_front();
  const auto place = std::ranges::lower_bound(numbers, order, {}, &machine::RememberedNumbers::order);
  if (place != numbers.end() && place->order == order) numbers.erase(place);
}

template <class Key, class Thing>
void DiskImage::Rows::apply(const Key& key, const std::optional<machine::Row>& row,
                            std::map<Key, Thing>& to) {
  if (row)
    to.insert_or_assign(key, std::get<Thing>(*row));
  else
    to.erase(key);
}

void DiskImage::Rows::apply(const machine::RowChange& change) {
  if (const auto* sequence = std::get_if<machine::SequenceRowKey>(&change.key)) {
    apply(sequence->name, change.row, sequences);
  } else if (const auto* lock = std::get_if<machine::LockRowKey>(&change.key)) {
    apply(*lock, change.row, locks);
  } else if (const auto* root = std::get_if<machine::RootRowKey>(&change.key)) {
    apply(*root, change.row, roots);
  } else if (const auto* stored = std::get_if<machine::StoreRowKey>(&change.key)) {
    apply(*stored, change.row, store);
    // The node will evict the value from its own version.
    if (const auto* large = change.row ? pawl::store::if_evictable(*change.row) : nullptr)
      store.at(*stored).version = large->version->copy();
  } else if (const auto* request = std::get_if<machine::RequestRowKey>(&change.key)) {
    forget_numbers(request->order);
    apply(request->order, change.row, requests);
  } else {
    head = change.row ? std::get<machine::MachineHead>(*change.row) : machine::MachineHead{};
  }
}

std::vector<machine::Row> DiskImage::Rows::in_order() const {
  std::vector<machine::Row> rows{head};
  auto usual = numbers.begin();
  for (const auto& [order, request] : requests) {
    for (; usual != numbers.end() && usual->order < order; ++usual) rows.emplace_back(usual->whole());
    rows.emplace_back(request);
  }
  for (; usual != numbers.end(); ++usual) rows.emplace_back(usual->whole());
  std::map<std::string, machine::Row> by_slots;
  for (const auto& [key, root] : roots) by_slots.emplace(wire::encode_row_key(key), root);
  for (const auto& [key, row] : store) by_slots.emplace(wire::encode_row_key(key), row);
  for (const auto& [key, lock] : locks) by_slots.emplace(wire::encode_row_key(key), lock);
  for (const auto& [name, sequence] : sequences)
    by_slots.emplace(wire::encode_row_key(machine::SequenceRowKey{name}), sequence);
  for (auto& [key, row] : by_slots) rows.push_back(std::move(row));
  return rows;
}

/// As pawld reads them, flushed or not. A group that moves waits for these, and no later write may come.
DiskImage::Rows DiskImage::newest_rows() const {
  Rows rows = rows_;
  for (const WrittenRows& written : written_rows_) rows.apply(written.rows);
  return rows;
}

node::RowsRead DiskImage::find(const node::ReadRows& wanted) {
  // About what a sequence takes.
  constexpr std::uint64_t kRowBytes = 100;
  View& view = views_[wanted.reader];
  // Who asks for a part that it did not come to is told of another state.
  if (wanted.part != 0 && wanted.part != view.part)
    return {.reader = wanted.reader, .part = wanted.part, .applied = {}, .applied_time = {}, .rows = {}};
  if (wanted.part == 0) view = wanted.group == kFirstGroup ? view_of(rows_) : view_of(newest_rows());
  const std::size_t count = std::min<std::size_t>(std::max<std::uint64_t>(1, wanted.bytes / kRowBytes),
                                                  view.rows.size() - view.next);
  node::RowsRead read{.reader = wanted.reader,
                      .part = view.part++,
                      .applied = view.applied,
                      .applied_time = view.applied_time,
                      .rows = {},
                      .is_final = view.next + count == view.rows.size()};
  for (; read.rows.size() < count; ++view.next) read.rows.push_back(std::move(view.rows[view.next]));
  if (read.is_final) views_.erase(wanted.reader);
  return read;
}

node::ValuesRead DiskImage::load(const node::ReadValues& wanted) const {
  std::set<machine::RowKey> deleted;
  for (const WrittenRows& written : written_rows_)
    for (const machine::RowChange& change : written.rows.changes.apart())
      if (!change.row) deleted.insert(change.key);
  node::ValuesRead read{.values = {}, .group = wanted.group};
  for (const Bytes& cold : wanted.values) {
    const auto row = rows_.store.find(store::cold_part(cold).row);
    const bool is_value_on_disk =
        row != rows_.store.end() && !deleted.contains(row->first) && store::holds_value(row->second, cold);
    PAWL_CHECK(is_value_on_disk);
    PAWL_CHECK(!rows_.version_bytes || rows_.version_bytes->has_own_row(row->first));
    read.values.push_back(row->second.version->value());
  }
  return read;
}

node::Boot DiskImage::boot() const {
  node::Boot boot;
  boot.raft.hard = hard_;
  boot.raft.base = base_;
  boot.raft.members = members_;
  // It grows at once.
  boot.raft.log.reserve(2 * log_.size());
  boot.raft.log.assign(log_.begin(), log_.end());
  boot.raft.applied = rows_.applied;
  boot.applied_time = rows_.applied_time;
  boot.state.head = rows_.head;
  for (const auto& [key, lock] : rows_.locks) boot.state.locks.push_back(lock);
  for (const auto& [key, root] : rows_.roots) boot.state.roots.push_back(root);
  for (const auto& [key, row] : rows_.store) boot.state.store.push_back(row);
  // As pawld does, on two threads.
  machine::StoredState later;
  for (const auto& [name, sequence] : rows_.sequences)
    (sequence.revision % 2 == 0 ? boot.state : later).sequences.add(machine::SequenceView::of(sequence));
  const std::uint64_t middle = rows_.head.next_order - (rows_.numbers.size() + rows_.requests.size()) / 2;
  for (const machine::RememberedNumbers& request : rows_.numbers)
    (request.order < middle ? boot.state : later).add(request);
  for (const auto& [order, request] : rows_.requests)
    (order < middle ? boot.state : later).add(machine::Row(request));
  boot.state.add(std::move(later));
  return boot;
}

std::optional<raft::Configuration> DiskImage::members() const {
  for (auto entry = log_.rbegin(); entry != log_.rend(); ++entry)
    if (entry->members != nullptr) return *entry->members;
  return members_;
}

std::vector<NodeId> DiskImage::stored_nodes() const {
  std::vector<NodeId> nodes;
  const auto add = [&](const raft::Configuration& members) {
    std::ranges::copy(node::nodes_of(members), std::back_inserter(nodes));
  };
  for (auto entry = log_.rbegin(); entry != log_.rend(); ++entry) {
    if (entry->members == nullptr) continue;
    add(*entry->members);
    if (entry->index <= committed_) return nodes;
  }
  if (!members_) return {};
  add(*members_);
  return nodes;
}

Term DiskImage::term_at(LogIndex index) const {
  if (index == base_.index) return base_.term;
  // Nearly always it is the last one that is asked for.
  if (!log_.empty() && log_.back().index == index) return log_.back().term;
  if (index < base_.index || index > last()) return Term{0};
  return log_[index.value - base_.index.value - 1].term;
}

}  // namespace pawl::sim
