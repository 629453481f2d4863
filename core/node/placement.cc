#include "core/node/placement.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <iterator>
#include <map>
#include <numeric>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {
namespace {

constexpr std::size_t kSeatsMax = 16;
static_assert(kNodesMax <= kSeatsMax);

// An annex is: replicas (1 byte), how many nodes (1), each node (4) with its priority (1), the seats of each
// group (2); the least significant byte first. If any node has a zone, the zone of each node follows: its
// length (1) and its name.
constexpr std::size_t kNodeBytes = 4;
constexpr std::size_t kSeatBytes = 2;

void put_number(std::uint64_t number, std::size_t bytes, std::string& to) {
  for (; bytes > 0; --bytes, number >>= 8U) to.push_back(static_cast<char>(number & 0xffU));
}

std::uint64_t take_number(std::size_t bytes, std::string_view& from) {
  std::uint64_t number = 0;
  for (std::size_t at = 0; at < bytes; ++at)
    number |= std::uint64_t{static_cast<unsigned char>(from[at])} << (8 * at);
  from.remove_prefix(bytes);
  return number;
}

/// None unless `from` is empty or has exactly `count` zones.
std::optional<std::vector<std::string>> read_zones(std::uint64_t count, std::string_view from) {
  std::vector<std::string> zones(count);
  if (from.empty()) return zones;
  for (std::string& zone : zones) {
    const std::uint64_t length = from.empty() ? UINT64_MAX : take_number(1, from);
    if (length > from.size() || !is_valid_zone(from.substr(0, length))) return std::nullopt;
    zone = from.substr(0, length);
    from.remove_prefix(length);
  }
  return from.empty() ? std::optional(std::move(zones)) : std::nullopt;
}

std::uint16_t seat(std::size_t place) { return static_cast<std::uint16_t>(1U << place); }
bool sits(std::size_t place, std::uint16_t seats) { return (seats & seat(place)) != 0; }
std::uint8_t first_of(std::uint16_t seats) { return static_cast<std::uint8_t>(std::countr_zero(seats)); }
std::uint64_t count_of(std::uint16_t seats) { return static_cast<std::uint64_t>(std::popcount(seats)); }

std::string list_of(const std::vector<NodeId>& members) {
  std::string all;
  for (const NodeId member : members)
    all += (all.empty() ? "" : ", ") + std::to_string(node_of(member).value);
  return all;
}

}  // namespace

Placement::Placement(const raft::Configuration& first, std::uint64_t groups, std::uint64_t replicas)
    : replicas_(replicas) {
  std::ranges::merge(first.voters, first.learners, std::back_inserter(members_));
  std::ranges::sort(members_, {}, [](NodeId member) { return std::pair(node_of(member), member); });
  members_.erase(std::ranges::unique(members_, {}, node_of).begin(), members_.end());
  if (members_.size() > kSeatsMax) members_.resize(kSeatsMax);
  take_over(first.annex, groups);
  choose_leaders(first);
}

void Placement::take_over(const std::string& annex, std::uint64_t groups) {
  const auto all = static_cast<Seats>((1U << members_.size()) - 1);
  seats_.assign(groups, all);
  priorities_.assign(members_.size(), kPriorityUsual);
  zones_.assign(members_.size(), "");
  std::string_view rest = annex;
  const std::uint64_t said = rest.size() < 2 ? 0 : take_number(1, rest);
  const std::uint64_t count = said == 0 ? 0 : take_number(1, rest);
  const std::uint64_t table_bytes = count * (kNodeBytes + 1) + groups * kSeatBytes;
  const auto zones = said != 0 && count <= kSeatsMax && rest.size() >= table_bytes
                         ? read_zones(count, rest.substr(table_bytes))
                         : std::nullopt;
  is_said_ = zones.has_value();
  bool is_current = is_said_;
  if (zones) {
    replicas_ = said;
    std::vector<Seats> now;
    while (now.size() < count) {
      now.push_back(seat_of({take_number(kNodeBytes, rest)}));
      const std::uint64_t priority = std::min(take_number(1, rest), kPriorityMax);
      if (now.back() == 0) continue;
      priorities_[first_of(now.back())] = priority;
      zones_[first_of(now.back())] = (*zones)[now.size() - 1];
    }
    is_current = count == members_.size() && std::ranges::find(now, 0) == now.end();
    for (Seats& seats : seats_) {
      const auto before = static_cast<Seats>(take_number(kSeatBytes, rest));
      seats = 0;
      for (std::size_t place = 0; place < count; ++place)
        if (sits(place, before)) seats |= now[place];
    }
    seats_.front() = all;
  }
  find_zone_limit();
  const auto is_full = [&](Seats seats) {
    return count_of(seats) == wanted_replicas() && (over_zone_limit(seats) & seats) == 0;
  };
  // What an operator has moved stays where it is, even or not.
  if (is_current && std::all_of(seats_.begin() + 1, seats_.end(), is_full)) return;
  fill();
  even_out();
}

std::uint64_t Placement::wanted_replicas() const {
  return std::min<std::uint64_t>(replicas_, members_.size());
}

/// The limit is the largest minority, or else the lowest that leaves room for all replicas.
void Placement::find_zone_limit() {
  std::map<std::string_view, Seats> by_name;
  for (std::size_t place = 0; place < zones_.size(); ++place) by_name[zones_[place]] |= seat(place);
  const std::uint64_t without_zone = count_of(by_name[""]);
  by_name.erase("");
  zone_seats_.clear();
  for (const auto& [name, seats] : by_name) zone_seats_.push_back(seats);
  const auto room = [&] {
    std::uint64_t total = without_zone;
    for (const Seats seats : zone_seats_) total += std::min(count_of(seats), zone_limit_);
    return total;
  };
  zone_limit_ = (std::max(wanted_replicas(), kReplicasMin) - 1) / 2;
  while (room() < wanted_replicas()) ++zone_limit_;
}

Placement::Seats Placement::over_zone_limit(Seats seats) const {
  Seats over = 0;
  for (const Seats zone : zone_seats_) {
    const std::uint64_t taken = count_of(zone & seats);
    if (taken >= zone_limit_) over |= taken > zone_limit_ ? zone : static_cast<Seats>(zone & ~seats);
  }
  return over;
}

/// Each group gets as many nodes as it is to have: who holds least comes, and who holds most goes.
void Placement::fill() {
  find_zone_limit();
  const std::uint64_t wanted = wanted_replicas();
  std::vector<std::uint64_t> held = count_held();
  for (Seats& seats : std::span(seats_).subspan(1)) {
    while (true) {
      const Seats over = over_zone_limit(seats);
      const Seats crowded = over & seats;
      PAWL_SOMETIMES("node.placement-takes-a-replica-from-a-zone", crowded != 0);
      if (crowded == 0 && count_of(seats) == wanted) break;
      const bool goes = crowded != 0 || count_of(seats) > wanted;
      const Seats candidates = crowded != 0 ? crowded : goes ? seats : static_cast<Seats>(~(seats | over));
      std::size_t best = held.size();
      for (std::size_t place = 0; place < held.size(); ++place) {
        if (!sits(place, candidates)) continue;
        if (best == held.size() || (goes ? held[place] > held[best] : held[place] < held[best])) best = place;
      }
      PAWL_CHECK(best < held.size());
      seats ^= seat(best);
      goes ? --held[best] : ++held[best];
    }
  }
}

/// Only from who has more than its share to who has less: the first has a group that the second lacks.
void Placement::even_out() {
  if (has_zones()) return even_out_within_zone_limit();
  std::vector<std::uint64_t> held = count_held();
  const std::uint64_t all = std::accumulate(held.begin(), held.end(), std::uint64_t{0});
  std::vector<std::size_t> fullest(held.size());
  std::iota(fullest.begin(), fullest.end(), std::size_t{0});
  std::ranges::sort(fullest, std::greater{},
                    [&](std::size_t place) { return std::pair(held[place], place); });
  std::vector<std::uint64_t> share(held.size(), all / held.size());
  for (std::size_t rank = 0; rank < all % held.size(); ++rank) ++share[fullest[rank]];
  for (const std::size_t from : fullest) {
    for (const std::size_t to : fullest) {
      for (std::size_t id = 1; id < seats_.size() && held[from] > share[from] && held[to] < share[to]; ++id) {
        if (!sits(from, seats_[id]) || sits(to, seats_[id])) continue;
        PAWL_SOMETIMES("node.placement-moves-a-group-to-who-holds-less");
        seats_[id] ^= seat(from);
        seats_[id] ^= seat(to);
        --held[from];
        ++held[to];
      }
    }
  }
}

/// Zones can rule out equal shares. This ends when no single move helps, and so with equal shares in each
/// zone.
void Placement::even_out_within_zone_limit() {
  std::vector<std::uint64_t> held = count_held();
  const auto move_some = [&](std::size_t from, std::size_t to) {
    const std::uint64_t before = held[from];
    for (std::size_t id = 1; id < seats_.size() && held[from] >= held[to] + 2; ++id) {
      if (!sits(from, seats_[id]) || sits(to, seats_[id])) continue;
      const Seats rest = seats_[id] ^ seat(from);
      if (sits(to, over_zone_limit(rest))) continue;
      seats_[id] = rest | seat(to);
      --held[from];
      ++held[to];
    }
    return held[from] != before;
  };
  for (bool has_moved = true; std::exchange(has_moved, false);)
    for (std::size_t from = 0; from < held.size(); ++from)
      for (std::size_t to = 0; to < held.size(); ++to) has_moved = move_some(from, to) || has_moved;
}

/// The groups of the same nodes go to them in turn. That leaves a few too many with some.
void Placement::choose_leaders(const raft::Configuration& first) {
  Seats voters = 0;
  for (std::size_t place = 0; place < members_.size(); ++place)
    if (std::ranges::binary_search(first.voters, members_[place])) voters |= seat(place);
  leaders_.assign(seats_.size(), kSeatsMax);
  std::vector<std::uint64_t> leads(members_.size());
  std::vector<Seats> able(seats_.size());
  std::map<Seats, std::uint64_t> turns;
  for (std::size_t id = 1; id < seats_.size(); ++id) {
    Seats rest = able[id] = foremost(seats_[id] & voters);
    if (rest == 0) continue;
    for (std::uint64_t turn = ++turns[rest] % count_of(rest); turn > 0; --turn) rest ^= seat(first_of(rest));
    leaders_[id] = first_of(rest);
    ++leads[leaders_[id]];
  }
  for (std::size_t from = 0; from < leads.size();) from = pass_a_lead_on(from, able, leads) ? 0 : from + 1;
}

/// Along a chain of nodes, each of which gives one group to the next, to one that leads at least two fewer:
/// an augmenting path, found breadth first. False: there is none.
bool Placement::pass_a_lead_on(std::size_t from, const std::vector<Seats>& able,
                               std::vector<std::uint64_t>& leads) {
  // For each node that is reached, the group that it would get.
  std::vector<std::size_t> gets(leads.size());
  Seats reached = seat(from);
  for (Seats givers = reached; givers != 0;) {
    const Seats before = reached;
    for (std::size_t id = 1; id < seats_.size() && count_of(reached) < leads.size(); ++id) {
      if (leaders_[id] == kSeatsMax || !sits(leaders_[id], givers)) continue;
      while (const auto fresh = static_cast<Seats>(able[id] & ~reached)) {
        std::size_t to = first_of(fresh);
        reached |= seat(to);
        gets[to] = id;
        if (leads[to] + 2 > leads[from]) continue;
        ++leads[to];
        --leads[from];
        while (to != from) to = std::exchange(leaders_[gets[to]], static_cast<std::uint8_t>(to));
        return true;
      }
    }
    givers = reached ^ before;
  }
  return false;
}

Placement::Seats Placement::foremost(Seats seats) const {
  Seats best = 0;
  for (std::size_t place = 0; place < members_.size(); ++place) {
    if (!sits(place, seats)) continue;
    if (best != 0 && priorities_[place] > priorities_[first_of(best)]) best = 0;
    if (best == 0 || priorities_[place] == priorities_[first_of(best)]) best |= seat(place);
  }
  return best;
}

/// Without group 0, which all hold.
std::vector<std::uint64_t> Placement::count_held() const {
  std::vector<std::uint64_t> held(members_.size());
  for (const Seats seats : std::span(seats_).subspan(1))
    for (std::size_t place = 0; place < held.size(); ++place) held[place] += sits(place, seats) ? 1U : 0U;
  return held;
}

/// 0: it has none.
Placement::Seats Placement::seat_of(NodeId node) const {
  const auto found = std::ranges::find(members_, node, node_of);
  return found == members_.end() ? Seats{0} : seat(static_cast<std::size_t>(found - members_.begin()));
}

bool Placement::has(GroupId group, NodeId member) const {
  return (seats_[group.value] & seat_of(node_of(member))) != 0;
}

std::vector<NodeId> Placement::nodes_of(GroupId group) const {
  std::vector<NodeId> nodes;
  for (const NodeId member : members_)
    if (has(group, member)) nodes.push_back(node_of(member));
  return nodes;
}

NodeId Placement::leader_of(GroupId group) const {
  const std::size_t place = leaders_[group.value];
  return place < members_.size() ? members_[place] : kNobody;
}

std::uint64_t Placement::priority_of(NodeId member) const {
  const Seats own = seat_of(node_of(member));
  return own == 0 ? kPriorityUsual : priorities_[first_of(own)];
}

std::vector<NodeId> Placement::foremost(std::vector<NodeId> members) const {
  std::uint64_t highest = 0;
  for (const NodeId member : members) highest = std::max(highest, priority_of(member));
  std::erase_if(members, [&](NodeId member) { return priority_of(member) < highest; });
  return members;
}

std::string_view Placement::zone_of(NodeId member) const {
  const Seats own = seat_of(node_of(member));
  return own == 0 ? std::string_view() : zones_[first_of(own)];
}

bool Placement::has_zones() const { return !zone_seats_.empty(); }

bool Placement::is_zone_full(std::span<const NodeId> voters, NodeId member) const {
  Seats seats = 0;
  for (const NodeId voter : voters) seats |= seat_of(node_of(voter));
  return (over_zone_limit(seats) & seat_of(node_of(member))) != 0;
}

std::string Placement::annex() const {
  std::string annex;
  if (!is_said_ && (members_.size() <= replicas_ || seats_.size() == 1)) return annex;
  put_number(replicas_, 1, annex);
  put_number(members_.size(), 1, annex);
  for (const NodeId member : members_) {
    put_number(node_of(member).value, kNodeBytes, annex);
    put_number(priority_of(member), 1, annex);
  }
  for (const Seats seats : seats_) put_number(seats, kSeatBytes, annex);
  if (!has_zones()) return annex;
  for (const std::string& zone : zones_) {
    put_number(zone.size(), 1, annex);
    annex += zone;
  }
  return annex;
}

std::string Placement::annex_after(const Zones& changes) const {
  Placement next = *this;
  for (const auto& [node, zone] : changes)
    if (const Seats own = seat_of(node); own != 0) next.zones_[first_of(own)] = zone;
  if (next.zones_ == zones_) return annex();
  next.is_said_ = true;
  next.fill();
  next.even_out();
  return next.annex();
}

std::expected<std::string, std::string> Placement::annex_after(const MoveGroup& order) const {
  const std::string group = "group " + std::to_string(order.group.value);
  if (order.group.value >= seats_.size())
    return std::unexpected("there is no " + group + "; the highest group is " +
                           std::to_string(seats_.size() - 1));
  if (order.group == kFirstGroup)
    return std::unexpected("group 0 is replicated on all nodes and cannot be moved");
  for (const NodeId node : {order.from, order.to})
    if (seat_of(node) == 0) return no_member(node);
  // An order may be repeated.
  if (!has(order.group, order.from) && has(order.group, order.to)) return annex();
  if (!has(order.group, order.from) || has(order.group, order.to)) {
    return std::unexpected(group + " has replicas on nodes " + list_of(nodes_of(order.group)) +
                           ": move it from one of these to a node without a replica");
  }
  Placement next = *this;
  for (const NodeId node : {order.from, order.to}) next.seats_[order.group.value] ^= seat_of(node);
  if ((over_zone_limit(next.seats_[order.group.value]) & seat_of(order.to)) != 0)
    return std::unexpected(
        "zone " + std::string(zone_of(order.to)) + " would have too many replicas of " + group +
        ": move it to another node of the zone that it leaves, or to a zone with " + "fewer of its replicas");
  return next.annex();
}

std::expected<std::string, std::string> Placement::annex_after(const SetReplicas& order) const {
  if (seats_.size() == 1)
    return std::unexpected("the cluster has one group, which is replicated on all nodes");
  if (order.count < kReplicasMin || order.count > kNodesMax) {
    return std::unexpected("a group must have " + std::to_string(kReplicasMin) + " to " +
                           std::to_string(kNodesMax) + " replicas, not " + std::to_string(order.count));
  }
  if (order.count == replicas_) return annex();
  Placement next = *this;
  next.replicas_ = order.count;
  next.is_said_ = true;
  next.fill();
  next.even_out();
  return next.annex();
}

std::expected<std::string, std::string> Placement::annex_after(const SetPriority& order) const {
  if (seat_of(order.node) == 0) return no_member(order.node);
  if (order.priority > kPriorityMax) {
    return std::unexpected("the priority must be 0 to " + std::to_string(kPriorityMax) + ", not " +
                           std::to_string(order.priority));
  }
  if (order.priority == priority_of(order.node)) return annex();
  Placement next = *this;
  next.priorities_[first_of(seat_of(order.node))] = order.priority;
  next.is_said_ = true;
  return next.annex();
}

std::unexpected<std::string> Placement::no_member(NodeId node) const {
  return std::unexpected("node " + std::to_string(node.value) + " is not a member; the members are " +
                         list_of(members_));
}

}  // namespace pawl::node
