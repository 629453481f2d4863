#include "core/machine/store/sequential.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/numbers.h"

namespace pawl::store {

machine::Valid validate_sequential(const SetKeyRequest& set) {
  if (!set.sequential) return machine::invalid("min_number and number_only require sequential");
  if (set.if_present || set.if_revision || set.if_value || set.keep_value || set.keep_ttl ||
      set.append_number)
    return machine::invalid(
        "a sequential key is new: it takes no condition on an existing key, keep_value, keep_ttl or "
        "append_number");
  // The counter's key also holds the name of the space.
  return machine::validate_length("the prefix of a sequential key", set.key, kKeySizeMax / 2);
}

std::string take_sequential_key(Writer& writer, const SetKeyRequest& set) {
  constexpr std::uint32_t kDefaultDigits = 10;
  std::string counter = counter_key(set);
  const Version* last = writer.keys.find(kKeyCounters, counter);
  const std::uint64_t number =
      std::max((last == nullptr ? writer.number_floor : number_at(last, 0)) + 1, set.min_number);
  PAWL_SOMETIMES("store.sequential-key-spans-groups", set.number_only);
  writer.keys.put(
      kKeyCounters,
      {.key = std::move(counter), .value = Bytes(encode_numbers({number})), .timestamp = writer.timestamp});
  return numbered_key({.key = set.key, .digits = set.digits == 0 ? kDefaultDigits : set.digits},
                      static_cast<std::int64_t>(number));
}

bool delete_counters(Writer& writer, const KeyRange& range) {
  const Space& counters = writer.keys.space(kKeyCounters);
  if (!writer.keys.work().can_afford(counters.live_keys().count(range.start, range.end) * kVisitsPerWrite))
    return false;
  std::vector<VersionPtr> found;
  counters.for_each_live(range, [&](const VersionPtr& it) {
    found.push_back(it);
    return true;
  });
  for (const VersionPtr& counter : found) {
    PAWL_SOMETIMES("store.sequential-prefix-is-deleted");
    writer.keys.set_number_floor(std::max(writer.keys.number_floor(), number_at(counter.get(), 0)));
    writer.keys.erase(kKeyCounters, counter->key(), writer.timestamp);
  }
  return true;
}

SetKeyRequest numbering_half(const SetKeyRequest& set) {
  return {.key = set.key,
          .digits = set.digits,
          .sequential = true,
          .min_number = set.min_number,
          .number_only = true};
}

SetKeyRequest writing_half(SetKeyRequest set, std::string key) {
  set.key = std::move(key);
  set.if_absent = true;
  set.sequential = false;
  set.min_number = set.digits = 0;
  return set;
}

}  // namespace pawl::store
