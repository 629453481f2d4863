// Which number a change gets: the next one of its root (root_table.h).

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/key_table.h"

namespace pawl::machine {

/// Of the sequence that is called as the root; None: there is none. The tag of {a/b} is no name under itself.
SequenceTable::Place StateMachine::own_sequence(std::string_view root) const {
  return is_root(root) ? sequences_.find(root) : SequenceTable::Place::None;
}

/// `own`: own_sequence(), where the caller knows it.
std::uint64_t StateMachine::counter_of(std::string_view root, std::optional<SequenceTable::Place> own) const {
  const auto standing = roots_.find(root);
  std::uint64_t counter = standing ? standing->counter : roots_.floor();
  if (!standing || counter == 0) {
    const SequenceTable::Place place = own ? *own : own_sequence(root);
    if (place != SequenceTable::Place::None) counter = sequences_[place].revision;
  }
  return std::max(counter, next_incarnation_ - 1);
}

std::optional<std::uint64_t> StateMachine::take_number(const Change& change, Applying& applying) {
  const bool is_there = change.place != SequenceTable::Place::None;
  const std::uint64_t revision = is_there ? sequences_[change.place].revision : 0;
  if (applying.context.former().has_group_counter) return take_former_number(change.what, revision);
  const std::string_view root = root_of(change.name);
  if (keys_->is_ephemeral()) return change.what == What::Claim ? take_ephemeral_token(root) : 0;
  const bool is_own =
      root.size() == change.name.size() && change.what != What::Claim && change.what != What::Lock;
  std::uint64_t number = applying.numbers == nullptr ? 0 : (*applying.numbers)[root];
  // A name that begins twice in one transaction has two incarnations.
  const bool ends_its_own =
      is_there && change.what != What::Advance && sequences_[change.place].incarnation == number;
  // What began before roots counted may be further than its root.
  const bool is_further =
      is_there && revision >= number && sequences_[change.place].incarnation < next_incarnation_;
  if (number == 0 || is_further || ends_its_own) {
    const std::uint64_t last =
        std::max(counter_of(root, is_own ? std::optional(change.place) : std::nullopt), revision);
    PAWL_SOMETIMES("machine.root-has-counted-to-its-end", last == kNumberMax);
    PAWL_SOMETIMES("machine.name-begins-twice-in-one-transaction", ends_its_own);
    // What only ends something or lets it go on is done all the same.
    if (last == kNumberMax && change.what != What::End && change.what != What::Lock) return std::nullopt;
    number = std::min(last + 1, kNumberMax);
  }
  if (applying.numbers != nullptr) (*applying.numbers)[root] = number;
  auto standing = roots_.find(root);
  if (!standing && is_own && change.what != What::End) return number;
  if (!standing) standing.emplace();
  standing->counter = number;
  roots_.put(root, *standing);
  return number;
}

/// A token takes the place of a revision, because only the log's reservations of those outlive the leader.
std::uint64_t StateMachine::take_ephemeral_token(std::string_view root) {
  RootTable::Standing standing = roots_.find(root).value_or(RootTable::Standing{});
  standing.counter = keys_->clock() + 1;
  keys_->advance_clock(standing.counter);
  roots_.put(root, standing);
  return standing.counter;
}

/// How its root stands with one more or one less of them; none: that is kept nowhere.
std::optional<RootTable::Standing> StateMachine::root_with(Member member, std::string_view name,
                                                           int more) const {
  if (member == Member::Sequence && is_root(name)) return std::nullopt;
  RootTable::Standing standing = roots_.find(root_of(name)).value_or(RootTable::Standing{});
  (member == Member::Sequence ? standing.sequences : standing.claims) += static_cast<std::uint64_t>(more);
  return standing;
}

void StateMachine::count_member(Member member, std::string_view name, int more) {
  if (const auto standing = root_with(member, name, more)) roots_.put(root_of(name), *standing);
}

void StateMachine::restore_member(Member member, std::string_view name) {
  if (const auto standing = root_with(member, name, 1)) roots_.restore(root_of(name), *standing);
}

void StateMachine::drop_empty_roots() {
  for (const std::string& name : locks_.take_ended()) {
    count_member(Member::Claim, name, -1);
    keys_->lifetimes().lock_ended(name);
  }
  if (!roots_.may_have_empty()) return;
  roots_.drop_empty([&](std::string_view root) { return own_sequence(root) != SequenceTable::Place::None; });
}

}  // namespace pawl::machine
