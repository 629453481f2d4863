#include "real/disk/row_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>

#include "real/disk/group_batch.h"
#include "real/disk/row_keys.h"

namespace pawl::real {
namespace {

using namespace row_keys;

/// Who asks for no further part has gone, and files are kept for it.
constexpr std::chrono::seconds kIdleMax{60};

void drop_range(const std::string& prefix, Backend::Batch& batch) {
  std::string end = prefix;
  ++end.back();
  batch.erase_range(prefix, end);
}

/// Appends a row, or those of a page.
std::expected<void, wire::WireError> decode_rows(std::string_view key, std::string_view value,
                                                 std::vector<machine::Row>& rows) {
  if (const auto first = wire::decode_page_key(key)) {
    for (wire::PageReader page(*first, value); !page.is_at_end();) {
      if (auto next = page.next(); !next) return next;
      rows.emplace_back(page.request());
    }
    return {};
  }
  auto row = wire::decode_row(key, value);
  if (!row) return std::unexpected(row.error());
  rows.push_back(*std::move(row));
  return {};
}

}  // namespace

std::expected<RowStore, Failure> RowStore::open(const std::string& path, OpenMode mode,
                                                std::function<void(Failure)> background_failure,
                                                StorageKind storage) {
  auto backend = open_backend(storage, path, mode, std::move(background_failure));
  if (backend) return RowStore(*std::move(backend), path, mode == OpenMode::Look);
  const BackendError& error = backend.error();
  if (mode == OpenMode::Create) {
    return std::unexpected(
        Failure{kExitCannotCreate,
                fmt::format("cannot create the database {}: {}; is the disk full?", path, error.text)});
  }
  if (error.kind == BackendError::Kind::NoSpace) {
    return std::unexpected(
        Failure{kExitDisk,
                fmt::format("cannot open the database {}: {}; free disk space and restart; no data was lost",
                            path, error.text)});
  }
  // A start writes, too; and a write that fails says nothing against what was written before.
  if (error.kind == BackendError::Kind::Io) {
    return std::unexpected(
        Failure{kExitDisk, fmt::format("disk error while opening the database {}: {}; check the disk and "
                                       "restart. If the error persists: {}",
                                       path, error.text, kDamageAdvice)});
  }
  return std::unexpected(damaged(error));
}

Failure RowStore::failed(std::string_view verb, const BackendError& error) const {
  return {kExitDisk, fmt::format("the database {} could not {}: {}", path_, verb, error.text),
          error.kind == BackendError::Kind::NoSpace};
}

RowStore::~RowStore() {
  // What cannot be written is in the log.
  if (backend_ && !only_looks_) static_cast<void>(flush());
}

void RowStore::add(const node::RowsWrite& rows, GroupId group) {
  const auto [place, is_new] = pending_.try_emplace(group, PendingRows(group_count_));
  Pending& pending = place->second;
  if (is_new && names_before_.contains(group)) pending.rows.expect(names_before_.at(group), lent_);
  pending.rows.add(rows.changes, lent_);
  pending.mark = {
      .index = rows.applied, .time = rows.applied_time, .is_second_range = is_second_range(group)};
  drop_idle_readings();
}

std::expected<void, Failure> RowStore::put(PendingRows& rows, const std::string& prefix,
                                           Backend::Batch& batch) const {
  std::expected<void, Failure> done;
  std::vector<wire::PageChange> page;
  const auto finish_page = [&] {
    if (!page.empty() && done) done = change_page(prefix, page, batch);
    page.clear();
  };
  std::string whole = prefix;
  const auto in_range = [&](std::string_view key) {
    return std::string_view(whole.replace(prefix.size(), whole.size(), key));
  };
  rows.for_each([&](std::string_view key, std::optional<std::string_view> value) {
    if (const auto order = wire::order_in_key(key)) {
      if (!page.empty() && wire::page_of(page.front().order) != wire::page_of(*order)) finish_page();
      page.push_back({*order, value});
    } else if (value) {
      batch.put(in_range(key), *value);
    } else {
      batch.erase(in_range(key));
    }
  });
  finish_page();
  return done;
}

std::expected<RowStore::BlockUpdates, Failure> RowStore::put_versions(GroupId group, Pending& pending,
                                                                      Backend::Batch& batch) {
  GroupBatch rows(*backend_, batch, prefix_of(group, is_second_range(group)));
  wire::BlockWriter writer(blocks_[group], rows);
  for (const auto& [space, changes] : pending.rows.versions()) {
    const auto written = writer.write(changes);
    if (!rows.status()) return std::unexpected(damaged(rows.status().error()));
    if (!written) return std::unexpected(damaged(written.error().detail));
  }
  return writer.take_updates();
}

std::expected<void, Failure> RowStore::change_page(const std::string& prefix,
                                                   std::span<const wire::PageChange> changes,
                                                   Backend::Batch& batch) const {
  const std::string key = prefix + wire::encode_page_key(changes.front().order);
  const auto before = backend_->get(key);
  if (!before) return std::unexpected(damaged(before.error()));
  const auto after = wire::change_page(*before ? **before : std::string_view(), changes);
  if (!after) return std::unexpected(damaged(after.error().detail));
  if (!after->empty()) batch.put(key, *after);
  if (after->empty() && *before) batch.erase(key);
  return {};
}

/// One batch: rows and mark reach the disk together, whenever the database makes a file of what it holds.
std::expected<void, Failure> RowStore::write_pending() {
  if (pending_.empty()) return {};
  std::size_t bytes = 0;
  for (const auto& [group, pending] : pending_) bytes += pending.rows.bytes();
  const auto batch = backend_->batch(bytes);
  std::size_t spared_bytes = 0;
  names_before_.clear();
  std::map<GroupId, BlockUpdates> block_updates;
  for (auto& [group, pending] : pending_) {
    names_before_.emplace(group, pending.rows.names());
    const std::size_t own_bytes = pending.rows.bytes();
    batch->put(in_group(group, kMark), wire::encode_applied(pending.mark));
    if (auto added = put(pending.rows, prefix_of(group, is_second_range(group)), *batch); !added)
      return added;
    auto updates = put_versions(group, pending, *batch);
    if (!updates) return std::unexpected(updates.error());
    block_updates.emplace(group, *std::move(updates));
    if (pending.rows.were_many_overtaken()) spared_bytes += own_bytes;
  }
  if (auto written = write(*batch); !written) return written;
  for (auto& [group, updates] : block_updates)
    for (auto& update : updates) blocks_[group].apply(std::move(update));
  does_gathering_pay_ = 2 * spared_bytes > bytes;
  pending_.clear();
  lent_ = 0;
  return {};
}

std::expected<void, Failure> RowStore::write(Backend::Batch& batch) {
  if (auto written = batch.commit(); !written) return std::unexpected(failed("write", written.error()));
  ++batches_written_;
  return {};
}

std::expected<void, Failure> RowStore::write(const node::StateWrite& state, GroupId group) {
  const std::string prefix = prefix_of(group, !is_second_range(group));
  if (state.is_new) {
    const auto batch = backend_->batch(0);
    drop_range(prefix, *batch);
    if (auto dropped = write(*batch); !dropped) return dropped;
  }
  PendingRows rows;
  for (const auto& part : state.parts)
    for (const machine::Row& row : part->rows) rows.add(row);
  const auto batch = backend_->batch(0);
  if (auto added = put(rows, prefix, *batch); !added) return added;
  return write(*batch);
}

std::expected<void, Failure> RowStore::install(raft::LogPosition last, ClusterTime time, std::string members,
                                               GroupId group) {
  const auto batch = backend_->batch(0);
  const wire::AppliedMark applied{.index = last.index,
                                  .time = time,
                                  .installed = last.term,
                                  .is_second_range = !is_second_range(group),
                                  .members = std::move(members)};
  batch->put(in_group(group, kMark), wire::encode_applied(applied));
  drop_range(prefix_of(group, is_second_range(group)), *batch);
  if (auto written = write(*batch); !written) return written;
  // They are of the state that was dropped.
  pending_.erase(group);
  blocks_.erase(group);
  if (in_second_range_.erase(group) == 0) in_second_range_.insert(group);
  return {};
}

std::expected<node::RowsRead, Failure> RowStore::read(const node::ReadRows& wanted) {
  if (wanted.part == 0) {
    // An older state would do, and is what there is without room.
    if (auto written = write_pending(); !written && !written.error().lacks_room)
      return std::unexpected(written.error());
    Reading reading{.rows = backend_->snapshot(), .mark = {}, .part = 0, .used_at = {}};
    reading.rows->seek(in_group(wanted.group, kMark));
    if (reading.rows->valid() && reading.rows->key() == in_group(wanted.group, kMark)) {
      const auto mark = wire::decode_applied(reading.rows->value());
      if (!mark) return std::unexpected(damaged(mark.error().detail));
      reading.mark = *mark;
    }
    reading.rows->seek(prefix_of(wanted.group, reading.mark.is_second_range));
    readings_.insert_or_assign({wanted.group, wanted.reader}, std::move(reading));
  }
  node::RowsRead read{.reader = wanted.reader,
                      .part = wanted.part,
                      .applied = {},
                      .applied_time = {},
                      .rows = {},
                      .is_final = false,
                      .group = wanted.group};
  const auto found = readings_.find({wanted.group, wanted.reader});
  // Of a state that is read no more nothing is given: whoever asks begins anew.
  if (found == readings_.end() || found->second.part != wanted.part) return read;
  Reading& reading = found->second;
  read.applied = reading.mark.index;
  read.applied_time = reading.mark.time;
  const std::string prefix = prefix_of(wanted.group, reading.mark.is_second_range);
  std::uint64_t bytes = 0;
  Backend::Snapshot& it = *reading.rows;
  const auto has_more = [&] { return it.valid() && it.key().starts_with(prefix); };
  std::expected<void, wire::WireError> decoded;
  const auto add_row = [&](std::string_view key, std::string_view value) {
    bytes += prefix.size() + key.size() + value.size();
    if (decoded) decoded = decode_rows(key, value, read.rows);
  };
  for (; has_more() && (bytes < wanted.bytes || read.rows.empty()); it.next()) {
    const auto split = reading.blocks.read(it.key().substr(prefix.size()), it.value(), add_row);
    if (!split || !decoded) return std::unexpected(damaged((split ? decoded : split).error().detail));
  }
  if (!it.status()) return std::unexpected(damaged(it.status().error()));
  read.is_final = !has_more();
  if (const auto finished = reading.blocks.finish(); read.is_final && !finished)
    return std::unexpected(damaged(finished.error().detail));
  ++reading.part;
  reading.used_at = std::chrono::steady_clock::now();
  if (read.is_final) readings_.erase(found);
  return read;
}

void RowStore::drop_idle_readings() {
  if (readings_.empty()) return;
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(readings_, [&](const auto& each) { return now - each.second.used_at > kIdleMax; });
}

std::expected<void, Failure> RowStore::flush() {
  if (auto written = write_pending(); !written) return written;
  if (auto flushed = backend_->flush(); !flushed)
    return std::unexpected(failed("flush the checkpoint", flushed.error()));
  return {};
}

}  // namespace pawl::real
