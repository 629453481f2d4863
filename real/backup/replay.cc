#include "real/backup/replay.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "core/wire/entry.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"
#include "real/backup/barrier.h"

namespace pawl::real::backup {
namespace {

class GroupReplay {
 public:
  GroupReplay(std::uint64_t backup_id, const v1::BackupPart& first, Replayed& result)
      : cut_(backup_id, Barrier::Kind::Cut),
        group_(first.group()),
        last_{Term{}, LogIndex{first.checkpoint().index()}},
        time_{first.checkpoint().time_ns()},
        result_(result) {}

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

 private:
  bool add_row(const v1::BackupRow& stored) {
    if (const auto first = wire::decode_page_key(stored.key())) {
      for (wire::PageReader page(*first, stored.value()); !page.is_at_end();)
        if (!page.next() || !machine_.restore(page.request())) return false;
      return true;
    }
    const auto row = wire::decode_row(stored.key(), stored.value());
    return row && machine_.restore(*row);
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
      std::vector<machine::Outcome> outcomes;
      machine_.apply(context_of(entry->index, *command), command->requests, outcomes);
      machine_.take_completions();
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
  machine::StateMachine machine_;
  bool is_saved_ = false;
};

}  // namespace

std::expected<Replayed, Failure> replay_backup(const std::string& path) {
  Replayed result;
  std::map<std::uint64_t, GroupReplay> groups;
  auto contents = read_backup(path, [&](const v1::BackupPart& part, const Contents& so_far) -> Checked {
    if (part.has_header()) {
      result.states.resize(part.header().groups());
      return {};
    }
    const auto group = groups.try_emplace(part.group(), so_far.header().id(), part, result).first;
    if (const auto added = group->second.add(part); !added)
      return std::unexpected(fmt::format("group {}: {}", part.group(), added.error()));
    if (!part.state_hash().empty()) groups.erase(group);
    return {};
  });
  if (!contents) return std::unexpected(contents.error());
  result.contents = *std::move(contents);
  return result;
}

}  // namespace pawl::real::backup
