#include "real/backup/replay.h"

#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>

#include "core/machine/store/cold_value.h"
#include "core/machine/store/needed_values.h"
#include "core/wire/entry.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"
#include "real/backup/barrier.h"

namespace pawl::real::backup {
namespace {

class GroupReplay {
 public:
  GroupReplay(std::uint64_t backup_id, const v1::BackupPart& first, Replayed& result, ValueSpill& spill)
      : cut_(backup_id, Barrier::Kind::Cut),
        group_(first.group()),
        last_{Term{}, LogIndex{first.checkpoint().index()}},
        time_{first.checkpoint().time_ns()},
        result_(result),
        spill_(spill) {}

  Checked add(const v1::BackupPart& part) {
    for (const v1::BackupRow& row : part.rows())
      if (!add_row(row)) return std::unexpected("invalid row");
    for (const std::string& entry : part.entries())
      if (auto applied = apply(entry); !applied) return applied;
    if (part.state_hash().empty()) return {};
    if (state_hash(machine_) != part.state_hash()) return std::unexpected("state hash mismatch");
    if (is_saved_) return {};
    // A single group is consistent after any entry. Otherwise End has overtaken the Finish of Cut.
    if (result_.states.size() > 1 && cut_.hold_in(machine_) == 0)
      return std::unexpected("the barrier is missing");
    save();
    return {};
  }

  /// Set if add() failed for a reason other than the backup.
  const std::optional<Failure>& spill_failure() const { return spill_failure_; }

 private:
  /// Versions with the cold values that they had.
  using Loaded = std::vector<std::pair<store::VersionPtr, Bytes>>;

  /// Loads the values that the command reads.
  std::expected<Loaded, Failure> load_values(const Command& command) {
    store::NeededValues needed;
    needed.add_waiting(machine_);
    for (const machine::Request& request : command.requests) needed.add(machine_, request);
    Loaded loaded;
    for (const auto& [row, value] : needed.values()) {
      const store::VersionPtr owner = value.is_cold() ? store::cold_part(value).owner.lock() : nullptr;
      if (!owner) continue;
      const auto bytes = spill_.load(value);
      if (!bytes) return std::unexpected(bytes.error());
      loaded.emplace_back(owner, std::exchange(owner->value, *bytes));
    }
    return loaded;
  }

  bool add_row(const v1::BackupRow& stored) {
    if (const auto first = wire::decode_page_key(stored.key())) {
      for (wire::PageReader page(*first, stored.value()); !page.is_at_end();)
        if (!page.next() || !machine_.restore(page.request())) return false;
      return true;
    }
    auto row = wire::decode_row(stored.key(), stored.value());
    if (!row) return false;
    if (const auto added = spill_.add(*row); !added) spill_failure_ = added.error();
    return !spill_failure_ && machine_.restore(*row);
  }

  Checked apply(std::string_view bytes) {
    const auto entry = wire::decode_entry(bytes);
    if (!entry) return std::unexpected(entry.error().detail);
    const Command* command = entry->command.get();
    if (entry->index != last_.index.next() || (command != nullptr && command->now < time_))
      return std::unexpected("log entries are out of order");
    if (command != nullptr) {
      if (!is_saved_ && commits_hold(*command, cut_.hold_in(machine_))) save();
      time_ = command->now;
      const auto loaded = load_values(*command);
      if (!loaded) return std::unexpected(spill_failure_.emplace(loaded.error()).what);
      std::vector<machine::Outcome> outcomes;
      machine_.apply(context_of(entry->index, *command), command->requests, outcomes);
      machine_.take_completions();
      for (const auto& [version, cold] : *loaded) version->value = cold;
    }
    last_ = {entry->term, entry->index};
    return {};
  }

  void save() {
    result_.states[group_] = {.last = last_, .time = time_, .rows = machine_.rows()};
    result_.sequences += machine_.sequence_count();
    result_.keys += machine_.store_usage().keys;
    is_saved_ = true;
  }

  Barrier cut_;
  std::uint64_t group_;
  raft::LogPosition last_;
  ClusterTime time_;
  Replayed& result_;
  ValueSpill& spill_;
  std::optional<Failure> spill_failure_;
  machine::StateMachine machine_;
  bool is_saved_ = false;
};

}  // namespace

std::expected<Replayed, Failure> replay_backup(const std::string& path, ValueSpill& spill) {
  Replayed result;
  std::map<std::uint64_t, GroupReplay> groups;
  auto contents = read_backup(path, [&](const v1::BackupPart& part, const Contents& so_far) -> Checked {
    if (part.has_header()) {
      result.states.resize(part.header().groups());
      return {};
    }
    const auto group = groups.try_emplace(part.group(), so_far.header().id(), part, result, spill).first;
    if (const auto added = group->second.add(part); !added)
      return std::unexpected(fmt::format("group {}: {}", part.group(), added.error()));
    if (!part.state_hash().empty()) groups.erase(group);
    return {};
  });
  for (const auto& [id, group] : groups)
    if (group.spill_failure()) return std::unexpected(*group.spill_failure());
  if (!contents) return std::unexpected(contents.error());
  result.contents = *std::move(contents);
  return result;
}

}  // namespace pawl::real::backup
