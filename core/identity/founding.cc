// The operator's command `pawl init`. Part of Acquaintances (core/identity/acquaintances.h).
//
// Empty data directories look the same whether a cluster is new or has lost its disks, and a cluster that is
// silent may still have its data. So only an operator creates a cluster beyond loopback, or ends a doubt:
//
//   - The order to found is given to one initial member, and reaches the others in its handshakes. It is kept
//     only in memory, so no later start can repeat it.
//   - An empty node that an earlier cluster has called, and a restored node that has yielded, store that. It
//     takes a forced order to go on, however long the other side is silent.
//   - The order names the first administrator. A founder stores the name before it takes part in the birth,
//     and a node that comes later learns it before it gets any entry.

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/identity/acquaintances.h"

namespace pawl::identity {

bool Acquaintances::awaits_init() const { return yields() || membership_.could_found(); }

std::expected<void, InitRefusal> Acquaintances::initialize(bool is_forced, std::string admin) {
  using Why = InitRefusal::Why;
  const KnownCluster& known = membership_.known();
  const auto refuse = [](Why why, NodeId node) { return std::unexpected(InitRefusal{why, node}); };
  if (yields()) {
    if (preferred_ || is_called_by_successor()) return refuse(Why::RivalRuns, known.self.node);
    if (!is_forced) return refuse(Why::InDoubt, known.self.node);
    PAWL_SOMETIMES("identity.operator-ends-a-yielding");
    membership_.set_yielded_to({});
    membership_.set_replaced_by({});
    return {};
  }
  if (!membership_.could_found() || hears_a_founded_cluster()) return refuse(Why::Exists, known.self.node);
  if (!is_forced && !known.earlier_cluster.empty()) return refuse(Why::InDoubt, known.self.node);
  for (const auto& [node, address] : known.addresses) {
    if (node == known.self.node) continue;
    if (!voices_.contains(node) || !is_fellow_founder(greetings_.at(node)))
      return refuse(Why::MemberMissing, node);
    if (!is_forced && !greetings_.at(node).earlier_cluster.empty()) return refuse(Why::InDoubt, node);
  }
  PAWL_SOMETIMES("identity.operator-overrules-an-earlier-cluster", !known.earlier_cluster.empty());
  membership_.take_order(is_forced ? birth::Order::Forced : birth::Order::Given, std::move(admin));
  follow_bootstrap();
  return {};
}

bool Acquaintances::is_fellow_founder(const wire::Greeting& greeting) const {
  const KnownCluster& known = membership_.known();
  return greeting.birth.to == known.self.number && greeting.birth.list == nodes_in(known.addresses) &&
         greeting.groups == known.groups;
}

bool Acquaintances::hears_a_founded_cluster() const {
  return std::ranges::any_of(
      voices_, [&](const auto& it) { return is_settled(greetings_.at(it.first).birth.record); });
}

bool Acquaintances::is_held_by_earlier_cluster() const {
  return membership_.is_held() && !membership_.known().earlier_cluster.empty() && !hears_a_founded_cluster();
}

void Acquaintances::follow_order(const wire::Greeting& greeting) {
  if (!membership_.could_found() || greeting.order <= membership_.order() || !is_fellow_founder(greeting))
    return;
  PAWL_SOMETIMES("identity.order-to-found-reaches-another-member");
  membership_.take_order(greeting.order, greeting.first_admin);
}

bool Acquaintances::note_earlier_cluster(const wire::Greeting& greeting,
                                         const std::optional<Address>& place) {
  const KnownCluster& known = membership_.known();
  const birth::Record& record = greeting.birth.record;
  if (!membership_.could_found() || !greeting.was_member || !has_begun(record) ||
      greeting.receiver != known.self.node || std::ranges::count(record.members, known.self) != 0)
    return false;
  PAWL_SOMETIMES("identity.former-peer-holds-the-bootstrap");
  if (known.earlier_cluster.empty()) membership_.set_earlier_cluster(cluster_name(record));
  if (former_peers_.size() < kNodesMax)
    former_peers_[greeting.birth.from.node] = place ? text_of(*place) : "";
  return true;
}

void Acquaintances::end_listening() {
  listening_.reset();
  if (!membership_.could_found()) return;
  membership_.end_listening();
  follow_bootstrap();
}

void Acquaintances::follow_bootstrap() {
  choose_initial_level();
  listen_anew();
  adopt_levels();
}

}  // namespace pawl::identity
