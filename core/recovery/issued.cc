#include "core/recovery/issued.h"

#include <algorithm>
#include <variant>

#include "core/base/limits.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/suspension.h"

namespace pawl::recovery {
namespace {

constexpr std::size_t kNamedSequencesMax = 20;

/// Of the partition keys with a held lock, and of those that are gone.
std::uint64_t highest_lock_counter(const machine::StateMachine& group) {
  std::uint64_t highest = group.head().floor;
  for (machine::LockList list{.limit = kListPageMax};;) {
    const machine::LocksListed page = group.locks().list(list);
    for (const machine::ListedClaim& it : page.claims)
      highest = std::max(highest, group.counter_of(machine::root_of(it.lock.name)));
    if (!page.more) return highest;
    list.after = page.claims.back().lock.name;
    list.after_token = page.claims.back().lock.token;
  }
}

}  // namespace

void Issued::add(const machine::StateMachine& group, const machine::StateMachine& first) {
  grants_locks = first.keys().find(kSuspensionSpace, kLockGrants) == nullptr;
  highest_token = std::max(highest_token, highest_lock_counter(group));
  highest_revision = std::max(highest_revision, group.keys().clock());
  const store::Version* marked = first.keys().find(kSuspensionSpace, kKnownSequences);
  const std::uint64_t mark = marked == nullptr || marked->is_cold() ? 0 : parse_mark(marked->view());
  for (machine::SequenceList list{.prefix = {}, .limit = kListPageMax};;) {
    const auto page = std::get<machine::Listed>(group.query(machine::Query(list)).value());
    for (const machine::Sequence& it : page.sequences) {
      highest_token = std::max(highest_token, group.counter_of(machine::root_of(it.name)));
      if (it.parameters.cycle || it.parameters.follows_clock || is_suspended(it, mark)) continue;
      if (++running_sequences <= kNamedSequencesMax) last_values.emplace_back(it.name, it.current);
    }
    if (!page.more) return;
    list.after = page.sequences.back().name;
  }
}

}  // namespace pawl::recovery
