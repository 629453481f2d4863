#include "core/recovery/backup_replay.h"

#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"
#include "core/wire/entry.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"

namespace pawl::recovery {

Result<> BackupReplay::add_row(std::string_view key, std::string_view value) {
  const auto invalid = [] { return std::unexpected("invalid row"); };
  if (const auto first = wire::decode_page_key(key)) {
    for (wire::PageReader page(*first, value); !page.is_at_end();)
      if (!page.next() || !machine_.restore(page.request())) return invalid();
    return {};
  }
  auto row = wire::decode_row(key, value);
  if (!row) return invalid();
  if (const auto* large = store::if_evictable(*row);
      large != nullptr && values_.set_aside(large->version->value()))
    *row = store::evicted(*large);
  if (!machine_.restore(*row)) return invalid();
  return {};
}

Result<> BackupReplay::add_entry(std::string_view bytes) {
  const auto entry = wire::decode_entry(bytes);
  if (!entry) return std::unexpected(entry.error().detail);
  if (!cut_ && entry->command && commits_hold(*entry->command, barrier_.hold_in(machine_))) cut_ = current();
  return apply(*entry);
}

Result<> BackupReplay::apply(const raft::Entry& entry) {
  const Command* command = entry.command.get();
  if (entry.index != last_.index.next() || (command != nullptr && command->now < time_))
    return std::unexpected("log entries are out of order");
  if (command != nullptr) {
    time_ = command->now;
    const auto applied = apply_entry(machine_, context_of(entry.index, *command), command->requests, values_);
    if (!applied) return std::unexpected(applied.error());
  }
  last_ = {entry.term, entry.index};
  return {};
}

Result<> BackupReplay::check_hash(std::string_view hash) const {
  if (state_hash(machine_) != hash) return std::unexpected("state hash mismatch");
  return {};
}

Result<BackupReplay::Cut> BackupReplay::finish(std::string_view hash, std::uint64_t group_count) {
  if (const auto checked = check_hash(hash); !checked) return std::unexpected(checked.error());
  PAWL_SOMETIMES("restore.log-of-a-backup-goes-beyond-the-cut", cut_.has_value());
  if (cut_) return *std::move(cut_);
  // A single group is consistent after any entry. Otherwise End has overtaken the Finish of Cut.
  if (group_count > 1 && barrier_.hold_in(machine_) == 0) return std::unexpected("the barrier is missing");
  return current();
}

BackupReplay::Cut BackupReplay::current() const {
  return {{last_, time_, machine_.rows()}, machine_.sequence_count(), machine_.store_usage().keys};
}

}  // namespace pawl::recovery
