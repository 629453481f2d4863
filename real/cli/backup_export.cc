#include "real/cli/backup_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/utc_text.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/recovered_store.h"
#include "real/backup/archive_directory.h"
#include "real/backup/replay.h"
#include "real/base/progress.h"
#include "real/cli/export_output.h"
#include "real/cli/output.h"

namespace pawl::real::cli {
namespace {

template <class Record>
const Record* stored_record(const machine::Row& row) {
  const auto* stored = std::get_if<machine::StoreRow>(&row);
  return stored != nullptr && stored->record ? std::get_if<Record>(&stored->record->value) : nullptr;
}

/// The other keys of the streams' space belong to a partition, and begin with its {tag}.
bool describes_a_stream(const machine::StoreRow& row) {
  return row.space == store::kStreamSpace && store::if_live(row.version.get()) != nullptr &&
         !row.version->key().starts_with('{');
}

/// What an export takes from the groups of a backup. It points into their rows.
class BackupSelection {
 public:
  BackupSelection(const ExportCommand& command, std::uint64_t backup_timestamp)
      : command_(command), latest_(backup_timestamp) {}

  void add_keys(const recovery::GroupState& state) {
    std::uint64_t calendar = 0;
    for (const machine::Row& row : state.rows) {
      if (const auto* head = std::get_if<machine::MachineHead>(&row))
        calendar =
            static_cast<std::uint64_t>(std::max<std::int64_t>(machine::microsecond_of(head->calendar), 0));
      if (const auto* head = stored_record<commit::StoreHead>(row)) latest_ = std::max(latest_, head->clock);
      if (const auto* head = stored_record<commit::SpaceHead>(row);
          head != nullptr && head->name == command_.space)
        earliest_ = std::max(earliest_, head->dropped_timestamp);
      if (const auto* head = stored_record<commit::SpaceHead>(row);
          head != nullptr && store::is_named_space(head->name) && !head->is_deleted)
        omissions_.spaces.insert(head->name);
      if (const auto* it = std::get_if<machine::StoreRow>(&row); it != nullptr && describes_a_stream(*it))
        streams_.emplace(it->version->key());
    }
    omissions_.streams = streams_.size();
    // A cluster of one node records no calendar, so the time of the backup also comes from its timestamps.
    latest_ = std::max(latest_, calendar);
    const auto age_us =
        static_cast<std::int64_t>(command_.as_of == 0 ? 0 : latest_ - std::min(latest_, command_.as_of));
    const ClusterTime then{state.time.ns - microseconds(age_us).ns};
    for (SelectedKey key : live_versions(state, command_.space, command_.as_of)) {
      key.ttl_ms = ttl_at(*key.version, then);
      keys_.push_back(key);
    }
  }

  /// Sequences have no history, so these are their values at the end.
  void add_sequences(const recovery::GroupState& state) {
    if (!command_.space.empty()) return;
    std::vector<const store::Version*> expiries;
    for (const SelectedKey& key : live_versions(state, store::kSequenceExpiries, 0))
      expiries.push_back(key.version);
    for (const machine::Row& row : state.rows) {
      const auto* sequence = std::get_if<machine::Sequence>(&row);
      if (sequence == nullptr || !sequence->name.starts_with(command_.prefix)) continue;
      const auto expiry = std::ranges::lower_bound(expiries, sequence->name, {}, &store::Version::key);
      const bool expires = expiry != expiries.end() && (*expiry)->key() == sequence->name &&
                           (*expiry)->view() == std::to_string(sequence->incarnation);
      sequences_.push_back({sequence, expires ? ttl_at(**expiry, state.time) : 0});
    }
  }

  /// Replaces the value of a sequence with the last one before its first deletion.
  void add_deleted(std::span<const machine::Sequence> deleted) {
    std::map<std::string_view, const machine::Sequence*> first;
    for (const machine::Sequence& it : deleted)
      if (command_.space.empty() && it.name.starts_with(command_.prefix)) first.emplace(it.name, &it);
    for (SelectedSequence& it : sequences_)
      if (const auto found = first.extract(it.sequence->name)) it.sequence = found.mapped();
    for (const auto& [name, sequence] : first) sequences_.push_back({sequence, 0});
  }

  /// Fails if the backup does not cover the requested time.
  std::expected<void, Failure> check_time() const {
    if (command_.as_of == 0 || (command_.as_of >= earliest_ && command_.as_of <= latest_)) return {};
    return std::unexpected(
        Failure{1, command_.as_of > latest_
                       ? fmt::format("the backup ends at {}: use a later one", utc_microsecond(latest_))
                       : fmt::format("the backup's history begins at {}: use an earlier one",
                                     utc_microsecond(earliest_))});
  }

  std::expected<void, Failure> write(backup::ValueSpill& spill, std::uint64_t mark, ExportOutput& output) {
    std::ranges::sort(keys_, {}, [](const SelectedKey& it) { return it.version->key(); });
    std::ranges::sort(sequences_, {},
                      [](const SelectedSequence& it) { return std::string_view(it.sequence->name); });
    for (const auto& [version, holder, patches, ttl_ms] : keys_) {
      const std::optional<Bytes> value = holder->is_cold() ? spill.load(holder->value()) : holder->value();
      if (!value) return std::unexpected(spill.failure().value_or(Failure{kExitDisk, "cannot load a value"}));
      const machine::Guard* session = version->session();
      output.add(ExportedKey{command_.space, std::string(version->key()),
                             store::borrow_from(*value, version->size(), patches), ttl_ms,
                             session != nullptr ? session->lock : ""});
    }
    for (const auto& [it, ttl_ms] : sequences_) output.add(*it, mark, ttl_ms);
    return {};
  }

  const ExportOmissions& omissions() const { return omissions_; }

 private:
  struct SelectedKey {
    const store::Version* version;
    /// Itself, or the later version from which it borrows its value.
    const store::Version* holder;
    /// As store::borrow_from() takes them.
    std::vector<store::Patch> patches;
    std::uint64_t ttl_ms = 0;
  };
  struct SelectedSequence {
    const machine::Sequence* sequence;
    std::uint64_t ttl_ms;
  };

  static std::uint64_t ttl_at(const store::Version& version, ClusterTime time) {
    if (version.expires().ns == 0) return 0;
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>((version.expires() - time).ns / milliseconds(1).ns, 1));
  }

  /// The keys with the prefix, in order; `as_of` 0 means at the end. A range move is a deletion in one group
  /// and a write in another at the same timestamp, so each key is found in one group.
  std::vector<SelectedKey> live_versions(const recovery::GroupState& state, std::string_view space,
                                         std::uint64_t as_of) const {
    std::vector<const store::Version*> versions;
    for (const machine::Row& row : state.rows) {
      const auto* it = std::get_if<machine::StoreRow>(&row);
      if (it != nullptr && it->version && it->space == space &&
          it->version->key().starts_with(command_.prefix))
        versions.push_back(it->version.get());
    }
    // The newest version of each key comes first.
    std::ranges::sort(versions, [](const store::Version* a, const store::Version* b) {
      return std::pair(a->key(), b->position) < std::pair(b->key(), a->position);
    });
    std::vector<SelectedKey> live;
    const store::Version* holder = nullptr;
    std::vector<store::Patch> patches;
    const store::Version* found = nullptr;
    for (const store::Version* version : versions) {
      if (found != nullptr && found->key() == version->key()) continue;
      if (version->borrowed_size() == 0) {
        holder = version;
        patches.clear();
      } else if (!version->patch().bytes.empty()) {
        patches.push_back(version->patch());
      }
      if (as_of != 0 && version->timestamp > as_of) continue;
      found = version;
      if (store::if_live(version) != nullptr)
        live.push_back({version, holder, {patches.rbegin(), patches.rend()}});
    }
    return live;
  }

  const ExportCommand& command_;
  /// The timestamps at which the space can be read.
  std::uint64_t earliest_ = 0;
  std::uint64_t latest_;
  std::vector<SelectedKey> keys_;
  std::vector<SelectedSequence> sequences_;
  /// Every group has the settings of each stream.
  std::set<std::string_view> streams_;
  ExportOmissions omissions_;
};

/// Whether a transaction across groups is under way in it. The backup's own barrier has one hold.
bool has_open_transaction(const recovery::GroupState& state) {
  const auto is_hold = [](const machine::Row& row) { return stored_record<commit::Hold>(row) != nullptr; };
  return std::ranges::count_if(state.rows, is_hold) > 1;
}

std::expected<void, Failure> settle(std::vector<recovery::GroupState>& states, backup::ValueSpill& spill) {
  // Settling rebuilds every group, which takes time and memory.
  if (std::ranges::none_of(states, has_open_transaction)) return {};
  const auto settled = recovery::settle_holds(states, {}, spill);
  if (!settled) return std::unexpected(spill.failure().value_or(Failure{kExitDisk, settled.error()}));
  return {};
}

BackupSelection select_keys(const ExportCommand& command, const std::vector<recovery::GroupState>& states,
                            std::uint64_t time_us) {
  BackupSelection selection(command, std::min(time_us, store::kTimestampMax));
  for (const recovery::GroupState& state : states) selection.add_keys(state);
  return selection;
}

/// The time can lie between two moments of an archive. The later one has the exact keys in its history,
/// unless a large deletion has pushed them out. Otherwise the earlier one is taken as it is.
BackupSelection select_archived_keys(ExportCommand& command, const backup::Replayed& replayed) {
  if (!replayed.next_states.empty())
    if (BackupSelection later = select_keys(command, replayed.next_states, command.as_of); later.check_time())
      return later;
  command.as_of = 0;
  return select_keys(command, replayed.states, replayed.time_us);
}

std::expected<ExportOmissions, Failure> write_from_backup(ExportCommand command, ExportOutput& output) {
  ProgressReporter progress("reading and verifying the backup",
                            [](std::string_view phase, std::int64_t elapsed) {
                              write_error(fmt::format("pawl: {} ({} s)\n", phase, elapsed));
                            });
  backup::ValueSpill spill(backup::ValueSpill::temporary_directory());
  const bool is_archive = backup::names_archive(*command.backup);
  const auto time_us = command.as_of == 0 ? std::nullopt : std::optional(command.as_of);
  auto replayed = is_archive
                      ? backup::replay_archive(*command.backup, time_us, recovery::ArchiveGoal::Export, spill)
                      : backup::replay_backup(*command.backup, spill);
  if (!replayed) return std::unexpected(replayed.error());
  for (const std::string& warning : replayed->warnings)
    write_error(fmt::format("pawl: warning: {}\n", warning));
  for (auto* states : {&replayed->states, &replayed->next_states})
    if (const auto settled = settle(*states, spill); !settled) return std::unexpected(settled.error());
  BackupSelection selection = is_archive ? select_archived_keys(command, *replayed)
                                         : select_keys(command, replayed->states, replayed->time_us);
  for (const recovery::GroupState& state : replayed->states) selection.add_sequences(state);
  selection.add_deleted(replayed->deleted);
  progress.finish();
  if (auto covered = selection.check_time(); !covered) return std::unexpected(covered.error());
  if (auto written = selection.write(spill, recovery::find_mark(replayed->states.front()), output); !written)
    return std::unexpected(written.error());
  return selection.omissions();
}

}  // namespace

int export_from_backup(const ExportCommand& command) {
  ExportOutput output;
  const auto written = write_from_backup(command, output);
  if (written) return output.finish(*written, command.space);
  output.abandon();
  write_error(fmt::format("pawl: {}\n", written.error().what));
  return written.error().exit_code;
}

}  // namespace pawl::real::cli
