#include "real/disk/store.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <span>
#include <system_error>

#include "core/wire/members.h"
#include "real/disk/durable_file.h"
#include "real/disk/value_bytes.h"

namespace pawl::real {
namespace {

std::expected<LogStore, Failure> make_log(const Folder& folder) {
  if (folder.is_in_memory()) return LogStore::discarding();
  std::error_code error;
  std::filesystem::create_directory(folder.log_path(), error);
  if (error) {
    return std::unexpected(
        Failure{kExitCannotCreate, fmt::format("cannot create {}: {}", folder.log_path(), error.message())});
  }
  auto log = LogStore::create(folder.log_path());
  if (!log) return std::unexpected(Failure{kExitCannotCreate, log.error().what});
  return log;
}

std::expected<void, Failure> load_if_cold(machine::Row& row, const Store::LoadValue& load) {
  auto* stored = std::get_if<machine::StoreRow>(&row);
  if (stored == nullptr || !stored->version || !stored->version->is_cold()) return {};
  auto value = load(stored->version->value());
  if (!value) return std::unexpected(value.error());
  stored->version = store::with_loaded_value(*stored->version, *std::move(value));
  return {};
}

std::expected<void, Failure> install_rows(Store::State& state, GroupId group, RowStore& store,
                                          const Store::LoadValue& load) {
  // Of millions of rows a few are in memory twice.
  constexpr std::size_t kAtOnce = 10'000;
  constexpr std::uint64_t kValueBytesAtOnce = 8U << 20U;
  for (auto next = state.rows.begin(); next != state.rows.end();) {
    StatePart part;
    for (std::uint64_t bytes = 0;
         next != state.rows.end() && part.rows.size() < kAtOnce && bytes < kValueBytesAtOnce; ++next) {
      if (auto loaded = load_if_cold(*next, load); !loaded) return loaded;
      bytes += value_bytes(*next);
      part.rows.push_back(std::move(*next));
    }
    const node::StateWrite write{.is_new = false,
                                 .parts = {std::make_shared<const StatePart>(std::move(part))}};
    if (auto written = store.write(write, group); !written) return written;
  }
  return store.install(state.last, state.time, {}, group);
}

}  // namespace

std::expected<Store, Failure> Store::open(Folder& folder, std::function<void(Failure)> background_failure) {
  const bool is_new = folder.is_new();
  auto log = is_new ? make_log(folder) : LogStore::open(folder.log_path());
  if (!log) return std::unexpected(log.error());
  auto rows = RowStore::open(folder.rows_path(), is_new ? OpenMode::Create : OpenMode::MustExist,
                             std::move(background_failure), folder.storage());
  if (!rows) return std::unexpected(rows.error());
  if (is_new) {
    if (auto ready = folder.mark_ready(); !ready) return std::unexpected(ready.error());
  }
  return Store(*std::move(log), *std::move(rows));
}

std::expected<void, Failure> Store::make_empty(const Folder& folder) {
  if (auto cleared = folder.remove_log_and_rows(); !cleared) return cleared;
  if (const auto log = make_log(folder); !log) return std::unexpected(log.error());
  const auto rows =
      RowStore::open(folder.rows_path(), OpenMode::Create, [](const Failure&) {}, folder.storage());
  if (!rows) return std::unexpected(rows.error());
  return sync_folder(folder.path(), kExitCannotCreate);
}

std::expected<std::vector<node::Boot>, Failure> Store::boot(std::uint64_t groups) {
  std::vector<DiskWrite> unfinished;
  auto boots = read(groups, unfinished);
  if (!boots) return boots;
  if (auto sealed = log_.seal(); !sealed) return std::unexpected(sealed.error());
  if (unfinished.empty()) return boots;
  if (auto written = log_.write(unfinished); !written) return std::unexpected(written.error());
  return boots;
}

std::expected<std::vector<node::Boot>, Failure> Store::look(const Folder& folder, std::uint64_t groups) {
  auto log = LogStore::open(folder.log_path(), Access::Look);
  if (!log) return std::unexpected(log.error());
  auto rows = RowStore::open(folder.rows_path(), OpenMode::Look, {}, folder.storage());
  if (!rows) return std::unexpected(rows.error());
  rows->leave_values_on_disk();
  std::vector<DiskWrite> unfinished;
  return Store(*std::move(log), *std::move(rows)).read(groups, unfinished);
}

std::expected<void, Failure> Store::fill(Folder& folder, std::vector<State> states,
                                         const std::vector<raft::Configuration>& members,
                                         const LoadValue& load) {
  auto log = make_log(folder);
  if (!log) return std::unexpected(log.error());
  // What fails in the background fails the flush, too.
  auto store = RowStore::open(folder.rows_path(), OpenMode::Create, [](const Failure&) {}, folder.storage());
  if (!store) return std::unexpected(store.error());
  std::vector<DiskWrite> beginnings;
  std::expected<void, Failure> done;
  for (GroupId group; done && group.value < states.size(); group = group.next()) {
    State& state = states[group.value];
    done = install_rows(state, group, *store, load);
    DiskWrite& begun = beginnings.emplace_back();
    begun.hard = raft::HardState{.term = state.last.term, .voted_for = kNobody};
    begun.reset_to = state.last;
    if (!members.empty()) begun.members = members[group.value];
    begun.group = group;
  }
  if (done) done = store->flush();
  if (done) done = log->write(beginnings);
  if (done) done = folder.mark_ready();
  return done;
}

std::expected<std::vector<node::Boot>, Failure> Store::read(std::uint64_t groups,
                                                            std::vector<DiskWrite>& unfinished) {
  auto logs = log_.boot(groups);
  if (!logs) return std::unexpected(logs.error());
  auto rows = rows_.read_all(groups);
  if (!rows) return std::unexpected(rows.error());
  std::vector<node::Boot> boots(groups);
  for (GroupId group; group.value < groups; group = group.next()) {
    machine::StoredState& state = (*rows)[group.value].state;
    const wire::AppliedMark& applied = (*rows)[group.value].mark;
    node::Boot& boot = boots[group.value];
    boot = {.raft = std::move((*logs)[group.value]), .state = std::move(state), .applied_time = applied.time};
    auto begun = begin_behind_state(applied, boot.raft);
    if (!begun) return std::unexpected(begun.error());
    if (*begun) unfinished.emplace_back(**std::move(begun)).group = group;
    boot.raft.applied = applied.index;
    // Rows are written when the log that they come from is durable, and no entry is dropped before its rows
    // are: a log or rows that lost their end without a trace are found here.
    const LogIndex last = boot.raft.base.index.plus(boot.raft.log.size());
    if (boot.raft.applied >= boot.raft.base.index && boot.raft.applied <= last) continue;
    return std::unexpected(Failure{
        kExitDisk,
        fmt::format("the data directory is corrupt: the checkpoint{} is at entry {}, but the journal covers "
                    "entries {} to {}; nothing was changed. Always restore log/ and rows/ together",
                    groups > 1 ? fmt::format(" of group {}", group.value) : "", boot.raft.applied.value,
                    boot.raft.base.index.value, last.value)});
  }
  return boots;
}

/// A state was taken whole, and this node died before its log began behind it.
std::expected<std::optional<DiskWrite>, Failure> Store::begin_behind_state(const wire::AppliedMark& applied,
                                                                           raft::Boot& found) {
  const raft::LogPosition state{applied.installed, applied.index};
  if (state.term == Term{} || state.index <= found.base.index) return std::nullopt;
  const std::uint64_t place = state.index.value - found.base.index.value - 1;
  if (place < found.log.size() && found.log[place].term == state.term) return std::nullopt;
  found.base = state;
  found.log.clear();
  DiskWrite write;
  write.reset_to = state;
  if (!applied.members.empty()) {
    auto members = wire::decode_members(applied.members);
    if (!members) {
      return std::unexpected(Failure{
          kExitDisk,
          fmt::format("the checkpoint contains an invalid cluster membership: {}; nothing was changed",
                      members.error().detail)});
    }
    write.members = found.members = *std::move(members);
  }
  return write;
}

}  // namespace pawl::real
