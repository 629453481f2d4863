// The operator's command `pawl takeover`. Part of Acquaintances (core/identity/acquaintances.h).
//
// Nobody can stop a cluster at a site that has no power, so its successor does that when the power returns:
//
//   1. The node that takes the order calls the old addresses with a question. Any node that hears it calls
//      back. If the responses show a quorum of a predecessor, the order is refused unless it is forced.
//   2. The node stores the declaration, which reaches the other members in its handshakes. From then on every
//      member calls every old address with the order to yield.
//   3. A node with an earlier mark of the same family stores that it was replaced, yields, and says so in its
//      response. The calls go on, because the node could be put back from a copy.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/identity/acquaintances.h"

namespace pawl::identity {
namespace {

using wire::TakeoverStep;

/// A question and its response each need a connection.
constexpr Duration kProbeTime = (kConnectTimeMax + kListeningMargin) * 2;
constexpr std::size_t kTakeoverCallersMax = 32;

std::string mark_of_sender(const wire::Greeting& greeting) {
  return cluster_mark(decode_succession(greeting.succession), cluster_name(greeting.birth.record));
}

std::string mark_of_cluster(const KnownCluster& known) {
  return cluster_mark(known.succession, cluster_name(known.record));
}

}  // namespace

std::expected<void, TakeoverRefusal> Acquaintances::take_over(const TakeoverOrder& order, Instant now) {
  using Why = TakeoverRefusal::Why;
  using Stage = Succession::Stage;
  Succession wanted = membership_.known().succession;
  if (wanted.family.empty() || wanted.stage == Stage::Drill)
    return std::unexpected(TakeoverRefusal{Why::NotRestored});
  if (yields()) return std::unexpected(TakeoverRefusal{Why::Yields});
  if (wanted.stage == Stage::Ended && !order.forgets) return std::unexpected(TakeoverRefusal{Why::Ended});
  for (const std::string& address : order.addresses)
    if (!wanted.add_address(address)) return std::unexpected(TakeoverRefusal{Why::InvalidAddress, {address}});
  if (wanted.old_addresses.empty() && !order.forgets)
    return std::unexpected(TakeoverRefusal{Why::NoAddresses});

  std::set<std::string> unknown;
  for (const std::string& address : wanted.untold_addresses())
    if (!is_own_address(address)) unknown.insert(address);
  if (!order.is_forced && !unknown.empty()) {
    if (!probe_ || probe_->addresses != unknown)
      probe_ = Probe{.addresses = std::move(unknown), .began = now};
    if (now < probe_->began + kProbeTime) return std::unexpected(TakeoverRefusal{Why::Asking});
    auto refusal = judge_probe();
    probe_.reset();
    PAWL_SOMETIMES("identity.takeover-is-refused-while-the-source-serves", refusal.has_value());
    if (refusal) return std::unexpected(*std::move(refusal));
  }
  probe_.reset();
  wanted.stage = order.forgets ? Stage::Ended : Stage::Declared;
  membership_.merge_succession(wanted);
  follow_takeover();
  return {};
}

std::optional<TakeoverRefusal> Acquaintances::judge_probe() const {
  std::set<std::string> silent = probe_->reached;
  OtherClusters predecessors;
  AddressBook places;
  TakeoverRefusal serving{TakeoverRefusal::Why::SourceServes};
  for (const auto& [connection, caller] : takeover_callers_) {
    const wire::Greeting& greeting = caller.greeting;
    if (greeting.takeover_step != TakeoverStep::Response ||
        !probe_->addresses.contains(greeting.takeover_address))
      continue;
    silent.erase(greeting.takeover_address);
    if (!is_predecessor(greeting) || greeting.is_replaced) continue;
    const Address& place = places[NodeId{places.size() + 1}] =
        parse_address(greeting.takeover_address).value();
    predecessors.greeted(connection, greeting, place, place.host);
    serving.addresses.push_back(greeting.takeover_address);
  }
  std::ranges::sort(serving.addresses);
  if (std::ranges::any_of(predecessors.rivals_at(places), &Rival::has_quorum)) return serving;
  if (silent.empty()) return std::nullopt;
  return TakeoverRefusal{TakeoverRefusal::Why::Unanswered, {silent.begin(), silent.end()}};
}

std::set<TakeoverLink> Acquaintances::takeover_links() const {
  std::set<TakeoverLink> links;
  for (const auto& [connection, caller] : takeover_callers_)
    if (caller.greeting.takeover_step != TakeoverStep::Response)
      links.insert({text_of(*caller.place), caller.greeting.takeover_address, true});
  if (yields()) return links;
  if (const Succession& succession = membership_.known().succession;
      succession.stage == Succession::Stage::Declared)
    for (const auto& [address, is_told] : succession.old_addresses)
      if (!is_own_address(address)) links.insert({address, address, false});
  if (probe_)
    for (const std::string& address : probe_->addresses) links.insert({address, address, false});
  return links;
}

wire::Greeting Acquaintances::greeting_on(const TakeoverLink& link) const {
  const KnownCluster& known = membership_.known();
  wire::Greeting greeting = greeting_to(kNobody);
  greeting.takeover_address = link.old_address;
  if (link.is_response) {
    greeting.takeover_step = TakeoverStep::Response;
    greeting.is_replaced = !known.replaced_by.empty();
    return greeting;
  }
  const bool is_declared = known.succession.stage == Succession::Stage::Declared &&
                           known.succession.old_addresses.contains(link.old_address);
  greeting.takeover_step = is_declared ? TakeoverStep::Order : TakeoverStep::Question;
  return greeting;
}

void Acquaintances::connected(const TakeoverLink& link) {
  if (probe_ && !link.is_response && probe_->addresses.contains(link.to)) probe_->reached.insert(link.to);
}

std::string Acquaintances::mark() const {
  return yields() ? std::string() : mark_of_cluster(membership_.known());
}

std::expected<void, Rebuff> Acquaintances::hear_takeover(Connection connection, Speaker caller) {
  const bool has_room =
      takeover_callers_.contains(connection) || takeover_callers_.size() < kTakeoverCallersMax;
  if (!caller.place || !has_room || speakers_.contains(connection) || other_clusters_.has(connection))
    return std::unexpected(Rebuff::OtherCluster);
  takeover_callers_.insert_or_assign(connection, std::move(caller));
  follow_takeover();
  return {};
}

void Acquaintances::follow_takeover() {
  const KnownCluster& known = membership_.known();
  if (takeover_callers_.empty() && known.succession.old_addresses.empty()) return;
  Succession news = known.succession;
  // No old node can run where a member of this cluster does.
  for (auto& [address, is_told] : news.old_addresses) is_told = is_told || is_own_address(address);
  for (const auto& [connection, caller] : takeover_callers_) {
    const wire::Greeting& greeting = caller.greeting;
    if (orders_to_yield(greeting) && known.replaced_by.empty()) {
      PAWL_SOMETIMES("identity.replaced-cluster-yields");
      membership_.set_yielded_to(cluster_name(greeting.birth.record));
      membership_.set_replaced_by(known.yielded_to);
    }
    const auto called = news.old_addresses.find(greeting.takeover_address);
    if (greeting.takeover_step == TakeoverStep::Response && news.stage == Succession::Stage::Declared &&
        called != news.old_addresses.end() && (greeting.is_replaced || !is_predecessor(greeting)))
      called->second = true;
  }
  membership_.merge_succession(news);
}

bool Acquaintances::is_predecessor(const wire::Greeting& greeting) const {
  return is_later_mark(mark_of_cluster(membership_.known()), mark_of_sender(greeting));
}

bool Acquaintances::orders_to_yield(const wire::Greeting& greeting) const {
  return greeting.takeover_step == TakeoverStep::Order &&
         is_later_mark(mark_of_sender(greeting), mark_of_cluster(membership_.known()));
}

bool Acquaintances::is_called_by_successor() const {
  return std::ranges::any_of(takeover_callers_,
                             [&](const auto& it) { return orders_to_yield(it.second.greeting); });
}

bool Acquaintances::is_own_address(const std::string& address) const {
  return std::ranges::any_of(membership_.known().addresses,
                             [&](const auto& it) { return text_of(it.second) == address; });
}

}  // namespace pawl::identity
