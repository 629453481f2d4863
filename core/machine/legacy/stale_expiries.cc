#include "core/machine/legacy/stale_expiries.h"

#include "core/base/marks.h"
#include "core/machine/sequences/sequence_table.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/reader.h"

namespace pawl::machine {
namespace {

bool has_stale_expiry(const std::string& name, const SequenceTable& sequences, const store::KeyTable& keys) {
  if (keys.find(store::kSequenceExpiries, name) == nullptr) return false;
  const auto place = sequences.find(name);
  return place == SequenceTable::Place::None ||
         store::Reader{keys, sequences, {}}.expiry_of(name, sequences[place].incarnation) == nullptr;
}

void erase_expiry(const std::string& name, store::KeyTable& keys, const ApplyContext& context) {
  keys.erase(store::kSequenceExpiries, name, keys.next_timestamp(context.wall));
}

}  // namespace

void StaleExpiries::note(const std::string& name, const store::KeyTable& keys) {
  if (keys.has_space(store::kSequenceExpiries)) noted_.push_back(name);
}

void StaleExpiries::settle(const SequenceTable& sequences, store::KeyTable& keys,
                           const ApplyContext& context) {
  for (const std::string& name : noted_) {
    const bool is_stale = has_stale_expiry(name, sequences, keys);
    if (is_stale && context.former().leaves_stale_expiries) {
      backlog_.insert(name);
      continue;
    }
    PAWL_SOMETIMES("store.expiry-is-deleted-with-its-sequence", is_stale);
    if (is_stale) erase_expiry(name, keys, context);
    backlog_.erase(name);
  }
  noted_.clear();
}

void StaleExpiries::restored(const std::string& name, const SequenceTable& sequences,
                             const store::KeyTable& keys) {
  if (has_stale_expiry(name, sequences, keys))
    backlog_.insert(name);
  else
    backlog_.erase(name);
}

void StaleExpiries::erase_backlog(std::uint64_t count_max, const SequenceTable& sequences,
                                  store::KeyTable& keys, const ApplyContext& context) {
  if (context.former().leaves_stale_expiries) return;
  for (std::uint64_t count = 0; count < count_max && has_backlog();) {
    const auto first = backlog_.extract(backlog_.begin());
    if (!has_stale_expiry(first.value(), sequences, keys)) continue;
    erase_expiry(first.value(), keys, context);
    ++count;
  }
}

}  // namespace pawl::machine
