#include "sim/pawl/oracle/lock_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/store/ephemeral.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

/// A call, and the token or incarnation that its answer names.
struct Numbered {
  const CallRecord* call;
  std::uint64_t number;
};
using ByName = std::map<std::string_view, std::vector<Numbered>>;

struct Seen {
  /// Of each root: what was made.
  ByName made;
  /// Of each lock: who came, who was told that it holds, and who that it waits.
  ByName came;
  ByName holds;
  ByName waits;
};

/// Null: the call is about no claim.
const std::string* lock_of(const CallRecord& call) {
  const auto name = Overloaded{[](const machine::LockAcquire& it) { return &it.name; },
                               [](const machine::LockRenew& it) { return &it.name; },
                               [](const machine::LockAwait& it) { return &it.name; },
                               [](const auto&) -> const std::string* { return nullptr; }};
  const machine::Request* request = call.request();
  return request != nullptr ? std::visit(name, request->operation)
                            : std::visit(name, std::get<machine::Query>(call.ask));
}

Seen read(const Chronicle& chronicle) {
  Seen seen;
  std::set<std::string_view> keys;
  for (const CallRecord& call : chronicle.calls()) {
    if (std::visit([](const auto& it) { return store::is_ephemeral(it); }, call.ask)) continue;
    const machine::Request* request = call.request();
    const std::string* lock = lock_of(call);
    const bool creates =
        request != nullptr && std::holds_alternative<machine::SequenceCreate>(request->operation);
    if (lock == nullptr && !creates) continue;
    // A repetition is told what was true when the first one came.
    const bool is_repeated = request != nullptr && request->key && !keys.insert(*request->key).second;
    if (!call.is_ok() || is_repeated) continue;
    if (const auto* created = std::get_if<machine::Created>(&**call.outcome)) {
      if (created->is_new)
        seen.made[model::root_of(call.name())].push_back({&call, created->sequence.incarnation});
      continue;
    }
    const auto* in_line = std::get_if<machine::InLine>(&**call.outcome);
    const auto* locked = std::get_if<machine::Locked>(&**call.outcome);
    if (lock == nullptr || (in_line == nullptr && locked == nullptr)) continue;
    const Numbered claim{&call, in_line != nullptr ? in_line->token : locked->lock.token};
    (in_line != nullptr ? seen.waits : seen.holds)[*lock].push_back(claim);
    if (request == nullptr || !std::holds_alternative<machine::LockAcquire>(request->operation)) continue;
    seen.came[*lock].push_back(claim);
    seen.made[model::root_of(*lock)].push_back(claim);
  }
  return seen;
}

/// Calls `see(later, largest)` for each of `later`, which are in the order of their beginnings, with the one
/// of `earlier` that has the largest `rank` of those that had ended by then, if any had.
template <class Rank, class See>
void beside_the_largest_before(std::vector<Numbered> earlier, const std::vector<Numbered>& later,
                               const Rank& rank, const See& see) {
  std::ranges::sort(earlier, {}, [](const Numbered& it) { return it.call->end; });
  const Numbered* largest = nullptr;
  auto next = earlier.begin();
  for (const Numbered& one : later) {
    for (; next != earlier.end() && next->call->end < one.call->start; ++next)
      if (largest == nullptr || rank(*next) > rank(*largest)) largest = &*next;
    if (largest != nullptr) see(one, *largest);
  }
}

void judge_growth(std::string_view root, const std::vector<Numbered>& made, Findings& findings) {
  beside_the_largest_before(
      made, made, [](const Numbered& it) { return it.number; },
      [&](const Numbered& one, const Numbered& before) {
        if (one.number > before.number) return;
        findings.violated(oracle::kOneHolder,
                          fmt::format("partition key {}: token or incarnation {} was issued after {}", root,
                                      one.number, before.number));
      });
}

void judge_line(std::string_view lock, Seen& seen, Findings& findings) {
  std::map<std::uint64_t, const CallRecord*> came;
  for (const Numbered& claim : seen.came[lock]) came[claim.number] = claim.call;
  const auto came_at = [&](const Numbered& claim) {
    return came.contains(claim.number) ? came.at(claim.number)->start : -1;
  };
  beside_the_largest_before(
      seen.holds[lock], seen.waits[lock], came_at, [&](const Numbered& waiter, const Numbered& holder) {
        const auto first = came.find(waiter.number);
        PAWL_SOMETIMES("oracle.somebody-waits-behind-a-holder", first != came.end());
        if (first == came.end() || first->second->end > came_at(holder)) return;
        findings.violated(
            oracle::kOneHolder,
            fmt::format(
                "token {} still waits for lock {}, although token {} arrived later and was granted it",
                waiter.number, lock, holder.number));
      });
}

}  // namespace

void judge_lock_order(const Chronicle& chronicle, Findings& findings) {
  Seen seen = read(chronicle);
  for (const auto& [root, made] : seen.made) judge_growth(root, made, findings);
  for (const auto& [lock, came] : seen.came) judge_line(lock, seen, findings);
}

}  // namespace pawl::sim
