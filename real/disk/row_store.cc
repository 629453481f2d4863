#include "real/disk/row_store.h"

#include <fmt/format.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <string_view>
#include <system_error>

#include "real/disk/manifest_seal.h"
#include "real/disk/open_database.h"
#include "real/disk/row_keys.h"
#include "real/disk/store_options.h"
#include "real/disk/table_check.h"
#include "real/disk/table_pace.h"

namespace pawl::real {
namespace {

using namespace row_keys;

/// Who asks for no further part has gone, and files are kept for it.
constexpr std::chrono::seconds kIdleMax{60};

void drop_range(const std::string& prefix, rocksdb::WriteBatch& batch) {
  std::string end = prefix;
  ++end.back();
  batch.DeleteRange(prefix, end).PermitUncheckedError();
}

/// The database begins a log at each start, though rows are written without it, and would keep an empty one
/// of each start that nothing was flushed in.
void drop_empty_logs(const std::string& path) {
  // What cannot be read here the database will not read either, and say so.
  std::error_code ignored;
  std::filesystem::directory_iterator file(path, ignored);
  for (; file != std::filesystem::directory_iterator(); file.increment(ignored)) {
    if (file->path().extension() == ".log" && file->file_size(ignored) == 0)
      std::filesystem::remove(file->path(), ignored);
  }
}

std::expected<std::unique_ptr<rocksdb::DB>, rocksdb::Status> open_proved(const rocksdb::Options& options,
                                                                         const std::string& path,
                                                                         OpenMode mode) {
  if (mode != OpenMode::Create) {
    for (const auto check : {check_seal, check_tables})
      if (rocksdb::Status status = check(path); !status.ok()) return std::unexpected(status);
  }
  if (mode == OpenMode::MustExist) drop_empty_logs(path);
  if (mode == OpenMode::Look) return open_rocksdb(options, path, DatabaseAccess::ReadOnly);
  auto database = open_rocksdb(options, path, DatabaseAccess::ReadWrite);
  if (!database) return database;
  // It has begun a new manifest.
  if (rocksdb::Status status = seal_manifest(**database); !status.ok()) return std::unexpected(status);
  return database;
}

}  // namespace

std::expected<RowStore, Failure> RowStore::open(const std::string& path, OpenMode mode,
                                                std::function<void(Failure)> background_failure) {
  rocksdb::Options options = store_options(std::move(background_failure));
  options.create_if_missing = mode == OpenMode::Create;
  options.error_if_exists = mode == OpenMode::Create;
  // A start has something better to do with the disk and the processor, until read() is done.
  options.disable_auto_compactions = mode == OpenMode::MustExist;
  if (mode != OpenMode::Look) pace_tables(options);
  auto database = open_proved(options, path, mode);
  if (database) return RowStore(*std::move(database), mode == OpenMode::Look);
  const rocksdb::Status& status = database.error();
  if (mode == OpenMode::Create) {
    return std::unexpected(Failure{
        kExitCannotCreate,
        fmt::format("cannot create the database {}: {}; is the disk full?", path, status.ToString())});
  }
  if (status.IsNoSpace()) {
    return std::unexpected(
        Failure{kExitDisk,
                fmt::format("cannot open the database {}: {}; free disk space and restart; no data was lost",
                            path, status.ToString())});
  }
  // A start writes, too; and a write that fails says nothing against what was written before.
  if (status.IsIOError() && !status.IsPathNotFound()) {
    return std::unexpected(
        Failure{kExitDisk, fmt::format("disk error while opening the database {}: {}; check the disk and "
                                       "restart. If the error persists: {}",
                                       path, status.ToString(), kDamageAdvice)});
  }
  return std::unexpected(damaged(status));
}

Failure RowStore::failed(std::string_view verb, const rocksdb::Status& status) {
  lacks_room_ = status.IsNoSpace();
  return {kExitDisk,
          fmt::format("the database {} could not {}: {}", database_->GetName(), verb, status.ToString()),
          lacks_room_};
}

void RowStore::go_on() {
  // A failure shows in what is done next.
  if (std::exchange(lacks_room_, false)) database_->Resume().PermitUncheckedError();
}

RowStore::~RowStore() {
  // What cannot be written is in the log.
  if (database_ && !only_looks_) static_cast<void>(flush());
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
                                           rocksdb::WriteBatch& batch) const {
  std::expected<void, Failure> done;
  std::vector<wire::PageChange> page;
  const auto finish_page = [&] {
    if (!page.empty() && done) done = change_page(prefix, page, batch);
    page.clear();
  };
  std::string whole = prefix;
  const auto in_range = [&](std::string_view key) {
    return rocksdb::Slice(whole.replace(prefix.size(), whole.size(), key));
  };
  // A batch in memory takes every operation; only the write itself can fail.
  rows.for_each([&](std::string_view key, std::optional<std::string_view> value) {
    if (const auto order = wire::order_in_key(key)) {
      if (!page.empty() && wire::page_of(page.front().order) != wire::page_of(*order)) finish_page();
      page.push_back({*order, value});
    } else if (value) {
      batch.Put(in_range(key), *value).PermitUncheckedError();
    } else {
      batch.Delete(in_range(key)).PermitUncheckedError();
    }
  });
  finish_page();
  return done;
}

std::expected<void, Failure> RowStore::change_page(const std::string& prefix,
                                                   std::span<const wire::PageChange> changes,
                                                   rocksdb::WriteBatch& batch) const {
  const std::string key = prefix + wire::encode_page_key(changes.front().order);
  std::string before;
  const rocksdb::Status found = database_->Get(careful(), key, &before);
  if (!found.ok() && !found.IsNotFound()) return std::unexpected(damaged(found));
  const auto after = wire::change_page(before, changes);
  if (!after) return std::unexpected(damaged(after.error().detail));
  if (!after->empty()) batch.Put(key, *after).PermitUncheckedError();
  if (after->empty() && found.ok()) batch.Delete(key).PermitUncheckedError();
  return {};
}

/// One batch: rows and mark reach the disk together, whenever the database makes a file of what it holds.
std::expected<void, Failure> RowStore::write_pending() {
  if (pending_.empty()) return {};
  std::size_t bytes = 0;
  for (const auto& [group, pending] : pending_) bytes += pending.rows.bytes();
  rocksdb::WriteBatch batch(bytes);
  std::size_t spared_bytes = 0;
  names_before_.clear();
  for (auto& [group, pending] : pending_) {
    names_before_.emplace(group, pending.rows.names());
    const std::size_t own_bytes = pending.rows.bytes();
    batch.Put(in_group(group, kMark), wire::encode_applied(pending.mark)).PermitUncheckedError();
    if (auto added = put(pending.rows, prefix_of(group, is_second_range(group)), batch); !added) return added;
    if (pending.rows.were_many_overtaken()) spared_bytes += own_bytes;
  }
  if (auto written = write(batch); !written) return written;
  does_gathering_pay_ = 2 * spared_bytes > bytes;
  pending_.clear();
  lent_ = 0;
  return {};
}

std::expected<void, Failure> RowStore::write(rocksdb::WriteBatch& batch) {
  go_on();
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const rocksdb::Status status = database_->Write(options, &batch);
  if (!status.ok()) return std::unexpected(failed("write", status));
  return {};
}

std::vector<RowStore::Table> RowStore::tables() const {
  std::vector<rocksdb::LiveFileMetaData> files;
  database_->GetLiveFilesMetaData(&files);
  std::vector<Table> tables;
  for (const rocksdb::LiveFileMetaData& file : files)
    tables.push_back({file.db_path + file.name, file.file_checksum});
  return tables;
}

rocksdb::Status RowStore::read_manifest() const {
  if (rocksdb::Status sealed = check_seal(path()); !sealed.ok()) return sealed;
  // The one question that reads all of it and nothing else.
  std::vector<std::string> families;
  return rocksdb::DB::ListColumnFamilies(store_options({}), path(), &families);
}

std::expected<void, Failure> RowStore::write(const node::StateWrite& state, GroupId group) {
  const std::string prefix = prefix_of(group, !is_second_range(group));
  if (state.is_new) {
    rocksdb::WriteBatch batch;
    drop_range(prefix, batch);
    if (auto dropped = write(batch); !dropped) return dropped;
  }
  PendingRows rows;
  for (const auto& part : state.parts)
    for (const machine::Row& row : part->rows) rows.add(row);
  rocksdb::WriteBatch batch;
  if (auto added = put(rows, prefix, batch); !added) return added;
  return write(batch);
}

std::expected<void, Failure> RowStore::install(raft::LogPosition last, ClusterTime time, std::string members,
                                               GroupId group) {
  rocksdb::WriteBatch batch;
  const wire::AppliedMark applied{.index = last.index,
                                  .time = time,
                                  .installed = last.term,
                                  .is_second_range = !is_second_range(group),
                                  .members = std::move(members)};
  batch.Put(in_group(group, kMark), wire::encode_applied(applied)).PermitUncheckedError();
  drop_range(prefix_of(group, is_second_range(group)), batch);
  if (auto written = write(batch); !written) return written;
  // They are of the state that was dropped.
  pending_.erase(group);
  if (in_second_range_.erase(group) == 0) in_second_range_.insert(group);
  return {};
}

std::expected<node::RowsRead, Failure> RowStore::read(const node::ReadRows& wanted) {
  if (wanted.part == 0) {
    // An older state would do, and is what there is without room.
    if (auto written = write_pending(); !written && !written.error().lacks_room)
      return std::unexpected(written.error());
    Reading reading{.rows = std::unique_ptr<rocksdb::Iterator>(database_->NewIterator(careful())),
                    .mark = {},
                    .part = 0,
                    .used_at = {}};
    reading.rows->Seek(in_group(wanted.group, kMark));
    if (reading.rows->Valid() && reading.rows->key() == in_group(wanted.group, kMark)) {
      const auto mark = wire::decode_applied(view(reading.rows->value()));
      if (!mark) return std::unexpected(damaged(mark.error().detail));
      reading.mark = *mark;
    }
    reading.rows->Seek(prefix_of(wanted.group, reading.mark.is_second_range));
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
  rocksdb::Iterator& it = *reading.rows;
  const auto has_more = [&] { return it.Valid() && it.key().starts_with(prefix); };
  for (; has_more() && (bytes < wanted.bytes || read.rows.empty()); it.Next()) {
    bytes += it.key().size() + it.value().size();
    if (const auto first = wire::decode_page_key(view(it.key()).substr(prefix.size()))) {
      for (wire::PageReader page(*first, view(it.value())); !page.is_at_end();) {
        if (auto next = page.next(); !next) return std::unexpected(damaged(next.error().detail));
        read.rows.emplace_back(page.request());
      }
      continue;
    }
    auto row = wire::decode_row(view(it.key()).substr(prefix.size()), view(it.value()));
    if (!row) return std::unexpected(damaged(row.error().detail));
    read.rows.push_back(*std::move(row));
  }
  if (!it.status().ok()) return std::unexpected(damaged(it.status()));
  read.is_final = !has_more();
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
  go_on();
  if (auto written = write_pending(); !written) return written;
  rocksdb::Status status = database_->Flush(rocksdb::FlushOptions());
  if (status.ok()) status = seal_manifest(*database_);
  if (!status.ok()) return std::unexpected(failed("flush the checkpoint", status));
  return {};
}

}  // namespace pawl::real
