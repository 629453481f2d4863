#include "core/machine/root_table.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"

namespace pawl::machine {

RootTable::Roots::iterator RootTable::change(std::string_view root, const Standing& standing) {
  auto place = roots_.lower_bound(root);
  if (place == roots_.end() || place->first != root) place = roots_.emplace_hint(place, root, Kept{});
  if (place->second.now.sequences > 0) bytes_ -= kRootBytes + root.size();
  if (standing.sequences > 0) bytes_ += kRootBytes + root.size();
  place->second.now = standing;
  return place;
}

void RootTable::put(std::string_view root, const Standing& standing) {
  if (!std::exchange(change(root, standing)->second.is_touched, true)) touched_.emplace_back(root);
  if (standing.sequences == 0 && standing.claims == 0) emptied_.emplace_back(root);
}

void RootTable::put_back(std::string_view root, const std::optional<Standing>& before) {
  if (before) return put(root, *before);
  if (find(root)) roots_.erase(change(root, {}));
}

void RootTable::restore(std::string_view root, const Standing& standing) {
  auto& [name, kept] = *change(root, standing);
  count_in(name, kept, standing.counter);
}

bool RootTable::count_in(const std::string& root, Kept& kept, std::uint64_t counter) {
  if (kept.settled == counter) return false;
  if (kept.settled != 0) digest_ = digest_.minus(digest_of_root(root, kept.settled));
  if (counter != 0) digest_ = digest_.plus(digest_of_root(root, counter));
  kept.settled = counter;
  return true;
}

void RootTable::drop_empty(const std::function<bool(std::string_view)>& has_own_sequence) {
  for (std::string& root : emptied_) {
    const auto place = roots_.find(root);
    if (place == roots_.end()) continue;
    Kept& kept = place->second;
    const auto [counter, sequences, claims] = kept.now;
    if (sequences > 0 || claims > 0 || (counter != 0 && has_own_sequence(root))) continue;
    PAWL_SOMETIMES("machine.empty-root-raises-the-floor", counter > floor_);
    PAWL_SOMETIMES("machine.empty-root-is-below-the-floor", counter != 0 && counter < floor_);
    floor_ = std::max(floor_, counter);
    if (count_in(root, kept, 0) && !kept.is_changed) changed_.push_back(std::move(root));
    roots_.erase(place);
  }
  emptied_.clear();
}

void RootTable::settle() {
  for (std::string& root : touched_) {
    const auto place = roots_.find(root);
    if (place == roots_.end()) continue;
    Kept& kept = place->second;
    kept.is_touched = false;
    if (count_in(root, kept, kept.now.counter) && !std::exchange(kept.is_changed, true))
      changed_.push_back(std::move(root));
  }
  touched_.clear();
}

void RootTable::take_changes(RowChanges& changes) {
  PAWL_CHECK(touched_.empty());
  std::ranges::sort(changed_);
  const auto again = std::ranges::unique(changed_);
  changed_.erase(again.begin(), again.end());
  for (std::string& root : changed_) {
    const auto place = roots_.find(root);
    if (place != roots_.end()) place->second.is_changed = false;
    if (place == roots_.end() || place->second.settled == 0) {
      changes.remove(RootRowKey{std::move(root)});
    } else {
      changes.add(Root{std::move(root), place->second.settled});
    }
  }
  changed_.clear();
}

void RootTable::append_rows(std::vector<Row>& rows) const {
  for (const auto& [root, kept] : roots_)
    if (kept.settled != 0) rows.emplace_back(Root{root, kept.settled});
}

}  // namespace pawl::machine
