#include "real/cli/backup_export.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/machine/sequences/sequence.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/recovered_store.h"
#include "real/backup/replay.h"
#include "real/base/progress.h"
#include "real/cli/export_output.h"
#include "real/cli/output.h"

namespace pawl::real::cli {
namespace {

std::string timestamp_text(std::uint64_t timestamp) {
  const absl::Time time = absl::FromUnixMicros(static_cast<std::int64_t>(timestamp));
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone());
}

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

  void add_group(const recovery::GroupState& state) {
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
    if (command_.space.empty()) add_sequences(state);
  }

  /// Fails if the backup does not cover the requested time.
  std::expected<void, Failure> check_time() const {
    if (command_.as_of == 0 || (command_.as_of >= earliest_ && command_.as_of <= latest_)) return {};
    return std::unexpected(
        Failure{1, command_.as_of > latest_
                       ? fmt::format("the backup ends at {}: use a later one", timestamp_text(latest_))
                       : fmt::format("the backup's history begins at {}: use an earlier one",
                                     timestamp_text(earliest_))});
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

  /// Sequences have no history, so these are their values at the end.
  void add_sequences(const recovery::GroupState& state) {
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

std::expected<ExportOmissions, Failure> write_from_backup(const ExportCommand& command,
                                                          ExportOutput& output) {
  ProgressReporter progress("reading and verifying the backup",
                            [](std::string_view phase, std::int64_t elapsed) {
                              write_error(fmt::format("pawl: {} ({} s)\n", phase, elapsed));
                            });
  backup::ValueSpill spill(backup::ValueSpill::temporary_directory());
  auto replayed = backup::replay_backup(*command.backup, spill);
  if (!replayed) return std::unexpected(replayed.error());
  // Settling rebuilds every group, which takes time and memory.
  if (std::ranges::any_of(replayed->states, has_open_transaction))
    if (const auto settled = recovery::settle_holds(replayed->states, {}, spill); !settled)
      return std::unexpected(spill.failure().value_or(Failure{kExitDisk, settled.error()}));
  constexpr std::int64_t kSecondsMax = store::kTimestampMax / 1'000'000;
  const std::int64_t began = std::clamp<std::int64_t>(replayed->contents.header().time(), 0, kSecondsMax);
  BackupSelection selection(command, static_cast<std::uint64_t>(began) * 1'000'000);
  for (const recovery::GroupState& state : replayed->states) selection.add_group(state);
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
