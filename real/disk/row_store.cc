#include "real/disk/row_store.h"

#include <fmt/format.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string_view>
#include <system_error>

#include "core/machine/slot.h"
#include "real/disk/manifest_seal.h"
#include "real/disk/row_keys.h"
#include "real/disk/store_options.h"
#include "real/disk/table_check.h"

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
  rocksdb::DB* opened = nullptr;
  rocksdb::Status status = mode == OpenMode::Look ? rocksdb::DB::OpenForReadOnly(options, path, &opened)
                                                  : rocksdb::DB::Open(options, path, &opened);
  std::unique_ptr<rocksdb::DB> database(opened);
  // It has begun a new manifest.
  if (status.ok() && mode != OpenMode::Look) status = seal_manifest(*database);
  if (!status.ok()) return std::unexpected(status);
  return database;
}

/// They lie in the order in which they came, and are kept in that of the times in their keys: put into it
/// many at a time, nearly each stands behind the one before.
class ByTheirTimes {
 public:
  explicit ByTheirTimes(machine::StoredState& state) : state_(state) { numbers_.reserve(kAtOnce); }

  void add(const machine::RememberedNumbers& numbers) {
    numbers_.push_back(numbers);
    if (numbers_.size() == kAtOnce) flush();
  }
  void flush() {
    places_.clear();
    for (const machine::RememberedNumbers& each : numbers_) places_.push_back({each.key, &each});
    std::ranges::sort(places_, {}, &Place::key);
    for (const Place& place : places_) state_.add(*place.numbers);
    numbers_.clear();
  }

 private:
  static constexpr std::size_t kAtOnce = 1U << 15U;
  struct Place {
    machine::TimedKey key;
    const machine::RememberedNumbers* numbers;
  };
  machine::StoredState& state_;
  std::vector<machine::RememberedNumbers> numbers_;
  std::vector<Place> places_;
};

}  // namespace

std::expected<RowStore, Failure> RowStore::open(const std::string& path, OpenMode mode,
                                                std::function<void(Failure)> background_failure) {
  rocksdb::Options options = store_options(std::move(background_failure));
  options.create_if_missing = mode == OpenMode::Create;
  options.error_if_exists = mode == OpenMode::Create;
  // A start has something better to do with the disk and the processor, until read() is done.
  options.disable_auto_compactions = mode == OpenMode::MustExist;
  auto database = open_proved(options, path, mode);
  if (database) return RowStore(*std::move(database), mode == OpenMode::Look);
  const rocksdb::Status& status = database.error();
  if (mode == OpenMode::Create) {
    return std::unexpected(Failure{
        kExitCannotCreate,
        fmt::format("cannot create the database {}: {}; is the disk full?", path, status.ToString())});
  }
  if (status.IsNoSpace()) {
    return std::unexpected(Failure{
        kExitDisk,
        fmt::format("cannot open the database {}: {}; free some space and start again; nothing is lost", path,
                    status.ToString())});
  }
  // A start writes, too; and a write that fails says nothing against what was written before.
  if (status.IsIOError() && !status.IsPathNotFound()) {
    return std::unexpected(Failure{
        kExitDisk,
        fmt::format("the disk failed while the database {} was opened: {}; look after the disk and start "
                    "again. If that does not help: {}",
                    path, status.ToString(), kDamageAdvice)});
  }
  return std::unexpected(damaged(status));
}

std::expected<wire::AppliedMark, Failure> RowStore::read(machine::StoredState& state) {
  const auto applied = read_mark();
  if (!applied) return applied;
  is_second_range_ = applied->is_second_range;
  // There may be millions of rows. Two threads read half of them each.
  const std::string middle = middle_of_rows();
  machine::StoredState second_half;
  auto other = std::async(std::launch::async, [&] {
    return middle.empty() ? std::expected<void, Failure>() : read_rows(middle, {}, second_half);
  });
  const auto first = read_rows({}, middle, state);
  const auto second = other.get();
  if (!first || !second) return std::unexpected(first ? second.error() : first.error());
  state.add(std::move(second_half));
  // That changes files, even of a database which was opened to be read.
  if (!only_looks_)
    database_->EnableAutoCompaction({database_->DefaultColumnFamily()}).PermitUncheckedError();
  return applied;
}

std::expected<wire::AppliedMark, Failure> RowStore::read_mark() const {
  std::string bytes;
  rocksdb::Status status = database_->Get(careful(), in_group(kMark), &bytes);
  if (status.IsNotFound()) status = database_->Get(careful(), kMark, &bytes);
  if (status.IsNotFound()) return wire::AppliedMark{};
  if (!status.ok()) return std::unexpected(damaged(status));
  const auto mark = wire::decode_applied(bytes);
  if (!mark) return std::unexpected(damaged(mark.error().detail));
  return *mark;
}

/// A key behind the head with about as many rows before it as behind it; empty: there is none.
std::string RowStore::middle_of_rows() const {
  const std::string prefix = prefix_of(is_second_range_);
  std::string bytes;
  const std::string head_key = wire::encode_row_key(machine::HeadRowKey{});
  if (!database_->Get(careful(), prefix + head_key, &bytes).ok()) return {};
  const auto row = wire::decode_row(head_key, bytes);
  const auto* head = row ? std::get_if<machine::MachineHead>(&*row) : nullptr;
  if (head == nullptr) return {};
  constexpr std::uint64_t kMany = 100'000;
  if (head->remembered.value_or(0) < kMany || head->next_order < *head->remembered)
    return prefix + wire::encode_slot(machine::kSlots / 2);
  // The newest are all there; before them one may be left here and there.
  return prefix + wire::encode_page_key(head->next_order - *head->remembered / 2);
}

/// All rows whose keys lie before `end` and not before `begin`; an empty one is no bound.
std::expected<void, Failure> RowStore::read_rows(std::string_view begin, std::string_view end,
                                                 machine::StoredState& state) const {
  const char range = prefix_of(is_second_range_).back();
  ByTheirTimes numbers(state);
  const rocksdb::Slice bound(end.data(), end.size());
  rocksdb::ReadOptions options = careful();
  if (!end.empty()) options.iterate_upper_bound = &bound;
  options.readahead_size = 2U << 20U;
  const std::unique_ptr<rocksdb::Iterator> it(database_->NewIterator(options));
  for (it->Seek(rocksdb::Slice(begin.data(), begin.size())); it->Valid(); it->Next()) {
    const std::string_view key = without_group(view(it->key()));
    if (key == kMark) continue;
    const bool is_row = !key.empty() && (key.front() == kFirstRange || key.front() == kSecondRange);
    if (!is_row) return std::unexpected(damaged("a key of no kind"));
    // Left of a state that never became whole, or of the one before it.
    if (key.front() != range) continue;
    if (const auto first = wire::decode_page_key(key.substr(1))) {
      for (wire::PageReader page(*first, view(it->value())); !page.is_at_end();) {
        if (auto next = page.next(); !next) return std::unexpected(damaged(next.error().detail));
        if (page.numbers()) {
          numbers.add(*page.numbers());
        } else {
          state.add(page.request());
        }
      }
      continue;
    }
    auto row = wire::decode_row(key.substr(1), view(it->value()));
    if (!row) return std::unexpected(damaged(row.error().detail));
    state.add(*std::move(row));
  }
  if (!it->status().ok()) return std::unexpected(damaged(it->status()));
  numbers.flush();
  return {};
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

void RowStore::add(const node::RowsWrite& rows) {
  pending_.add(rows.changes);
  pending_mark_ = {.index = rows.applied, .time = rows.applied_time, .is_second_range = is_second_range_};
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
  if (!pending_mark_) return {};
  rocksdb::WriteBatch batch(pending_.bytes());
  batch.Put(in_group(kMark), wire::encode_applied(*pending_mark_)).PermitUncheckedError();
  if (auto added = put(pending_, prefix_of(is_second_range_), batch); !added) return added;
  if (auto written = write(batch); !written) return written;
  does_gathering_pay_ = pending_.were_many_overtaken();
  pending_.clear();
  pending_mark_.reset();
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

std::expected<void, Failure> RowStore::write(const node::StateWrite& state) {
  const std::string prefix = prefix_of(!is_second_range_);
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

std::expected<void, Failure> RowStore::install(raft::LogPosition last, ClusterTime time,
                                               std::string members) {
  rocksdb::WriteBatch batch;
  const wire::AppliedMark applied{.index = last.index,
                                  .time = time,
                                  .installed = last.term,
                                  .is_second_range = !is_second_range_,
                                  .members = std::move(members)};
  batch.Put(in_group(kMark), wire::encode_applied(applied)).PermitUncheckedError();
  drop_range(prefix_of(is_second_range_), batch);
  if (auto written = write(batch); !written) return written;
  // They are of the state that was dropped.
  pending_.clear();
  pending_mark_.reset();
  is_second_range_ = !is_second_range_;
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
    reading.rows->Seek(in_group(kMark));
    if (reading.rows->Valid() && reading.rows->key() == in_group(kMark)) {
      const auto mark = wire::decode_applied(view(reading.rows->value()));
      if (!mark) return std::unexpected(damaged(mark.error().detail));
      reading.mark = *mark;
    }
    reading.rows->Seek(prefix_of(reading.mark.is_second_range));
    readings_.insert_or_assign(wanted.reader, std::move(reading));
  }
  node::RowsRead read{.reader = wanted.reader,
                      .part = wanted.part,
                      .applied = {},
                      .applied_time = {},
                      .rows = {},
                      .is_final = false};
  const auto found = readings_.find(wanted.reader);
  // Of a state that is read no more nothing is given: whoever asks begins anew.
  if (found == readings_.end() || found->second.part != wanted.part) return read;
  Reading& reading = found->second;
  read.applied = reading.mark.index;
  read.applied_time = reading.mark.time;
  const std::string prefix = prefix_of(reading.mark.is_second_range);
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
  if (!status.ok()) return std::unexpected(failed("flush its rows", status));
  return {};
}

}  // namespace pawl::real
