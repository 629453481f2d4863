#include "core/machine/stored_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/overloaded.h"

namespace pawl::machine {

void StoredState::add(Row row) {
  std::visit(Overloaded{
                 [&](const Sequence& sequence) { sequences.add(SequenceView::of(sequence)); },
                 [&](Lock& lock) { locks.push_back(std::move(lock)); },
                 [&](const RememberedRequest& request) {
                   const bool is_new = requests.add(request);
                   PAWL_CHECK(is_new);
                 },
                 [&](const MachineHead& it) { head = it; },
                 [&](Root& root) { roots.push_back(std::move(root)); },
                 [&](StoreRow& stored) { store.push_back(std::move(stored)); },
             },
             row);
}

void StoredState::add(const RememberedNumbers& row) {
  const bool is_new = requests.add(row);
  PAWL_CHECK(is_new);
}

void StoredState::add(StoredState&& part) {
  if (part.head != MachineHead{}) head = part.head;
  sequences.add(std::move(part.sequences));
  std::ranges::move(part.locks, std::back_inserter(locks));
  std::ranges::move(part.roots, std::back_inserter(roots));
  std::ranges::move(part.store, std::back_inserter(store));
  const bool is_new = requests.add(std::move(part.requests));
  PAWL_CHECK(is_new);
}

}  // namespace pawl::machine
