#include "core/recovery/value_store.h"

#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/needed_values.h"
#include "core/machine/store/row_tracker.h"

namespace pawl::recovery {
namespace {

void set_aside_new_values(machine::StateMachine& machine, ValueStore& values) {
  const machine::RowChanges changes = machine.take_row_changes();
  for (const store::VersionChanges& space : changes.versions())
    for (const auto& [position, version] : space.added)
      if (store::evictable_bytes(space.space, *version) != 0 && !version->is_cold() &&
          values.set_aside(version->value()))
        store::evict(version->large_value(), store::version_row_key(space.space, position));
}

}  // namespace

Result<std::vector<machine::Outcome>> apply_entry(machine::StateMachine& machine,
                                                  const machine::ApplyContext& context,
                                                  const machine::RequestBatch& requests, ValueStore& values) {
  store::NeededValues needed;
  needed.add_waiting(machine);
  for (const machine::Request& request : requests.others()) needed.add(machine, request);
  std::vector<std::pair<std::shared_ptr<store::LargeValue>, Bytes>> loaded;
  for (const auto& [row, value] : needed.values()) {
    const auto owner = value.is_cold() ? store::cold_part(value).owner.lock() : nullptr;
    if (!owner) continue;
    PAWL_SOMETIMES("restore.entry-needs-a-cold-value");
    const std::optional<Bytes> bytes = values.load(value);
    if (!bytes) return std::unexpected("a value cannot be loaded");
    loaded.emplace_back(owner, std::exchange(owner->bytes, *bytes));
  }
  std::vector<machine::Outcome> outcomes;
  machine.apply(context, requests, outcomes);
  machine.take_completions();
  for (const auto& [owner, cold] : loaded) owner->bytes = cold;
  set_aside_new_values(machine, values);
  return outcomes;
}

}  // namespace pawl::recovery
