#include "core/machine/store/needed_values.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "core/base/overloaded.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/key_table.h"

namespace pawl::store {

void NeededValues::add(const machine::StateMachine& machine, const machine::Request& request) {
  const KeyTable& keys = machine.keys();
  if (keys.usage().evictable_bytes == 0) return;
  if (const auto* operation = std::get_if<machine::StoreOperation>(&request.operation))
    add_step(keys, *operation->step);
  else if (const auto* transaction = std::get_if<machine::Transaction>(&request.operation))
    add_transaction(keys, *transaction);
  else if (const auto* prepare = commit::request_as<commit::Prepare>(request))
    add_transaction(keys, *prepare->part);
}

void NeededValues::add_waiting(const machine::StateMachine& machine) {
  if (machine.keys().usage().evictable_bytes == 0) return;
  const commit::Ledger& ledger = machine.ledger();
  for (const auto& [number, hold] : ledger.holds()) add_transaction(machine.keys(), *hold->prepare->part);
  for (const auto& [ticket, queued] : ledger.queue()) add(machine, *queued->request);
}

void NeededValues::merge(const NeededValues& other) {
  for (const auto& [row, value] : other.values_) add_value(row, value);
}

void NeededValues::add_transaction(const KeyTable& keys, const machine::Transaction& transaction) {
  std::vector<std::pair<std::string, KeyRange>> compared;
  for (const machine::Condition& condition : transaction.conditions) {
    const auto* it = std::get_if<machine::StoreCondition>(&condition);
    if (it != nullptr && it->compare->target == Target::Value)
      compared.emplace_back(it->compare->space, range_of(*it->compare));
  }
  // Each key is visited once, however many conditions cover it.
  std::ranges::sort(compared, {}, [](const auto& it) { return std::tie(it.first, it.second.start); });
  for (auto next = compared.begin(); next != compared.end();) {
    auto& [space, range] = *next;
    for (++next; next != compared.end() && next->first == space && range.contains(next->second.start); ++next)
      range.end = later_end(range.end, next->second.end);
    add_range(keys, space, range);
  }
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(transaction, branch))
      if (const auto* operation = std::get_if<machine::StoreOperation>(&step))
        add_step(keys, *operation->step);
}

void NeededValues::add_step(const KeyTable& keys, const Step& step) {
  const auto add_key = [&](const auto& it) { add_range(keys, it.space, range_of(it)); };
  std::visit(Overloaded{[&](const SetKeyRequest& it) {
                          if (!it.keep_value && !it.if_value) return;
                          // The number is not known yet.
                          add_range(keys, it.space,
                                    it.append_number ? range_of(it.key, {}, {}) : range_of(it));
                        },
                        [&](const DeleteKeyRequest& it) {
                          if (it.if_value) add_key(it);
                        },
                        [&](const IncrementKeyRequest& it) {
                          if (it.fractional) add_key(it);
                        },
                        [&](const ExtendKeyRequest& it) { add_key(it); },
                        [&](const AppendKeyRequest& it) { add_key(it); }, [](const auto&) {}},
             step.value);
}

void NeededValues::add_range(const KeyTable& keys, const std::string& space, const KeyRange& range) {
  keys.space(space).for_each_live(range, [&](const VersionPtr& it) {
    if (evictable_bytes(space, *it) != 0) add_value(key_of(machine::StoreRow{space, it}), it->value());
    return true;
  });
}

void NeededValues::add_value(const machine::StoreRowKey& row, const Bytes& value) {
  if (values_.emplace(row, value).second) bytes_ += value.size();
}

}  // namespace pawl::store
