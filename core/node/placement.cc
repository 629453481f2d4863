#include "core/node/placement.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <iterator>
#include <map>
#include <numeric>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/member_id.h"

namespace pawl::node {
namespace {

constexpr std::size_t kSeatsMax = 16;
static_assert(kNodesMax <= kSeatsMax);

// An annex is: replicas (1 byte), how many nodes (1), each node (4) with its priority (1), the seats of each
// group (2); the least significant byte first.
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
  std::string_view rest = annex;
  const std::uint64_t said = rest.size() < 2 ? 0 : take_number(1, rest);
  const std::uint64_t count = said == 0 ? 0 : take_number(1, rest);
  is_said_ = said != 0 && count <= kSeatsMax && rest.size() == count * (kNodeBytes + 1) + groups * kSeatBytes;
  bool is_current = is_said_;
  if (is_said_) {
    replicas_ = said;
    std::vector<Seats> now;
    while (now.size() < count) {
      now.push_back(seat_of({take_number(kNodeBytes, rest)}));
      const std::uint64_t priority = std::min(take_number(1, rest), kPriorityMax);
      if (now.back() != 0) priorities_[first_of(now.back())] = priority;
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
  const std::uint64_t wanted = std::min<std::uint64_t>(replicas_, members_.size());
  const auto is_full = [&](Seats seats) { return count_of(seats) == wanted; };
  // What an operator has moved stays where it is, even or not.
  if (is_current && std::all_of(seats_.begin() + 1, seats_.end(), is_full)) return;
  fill();
  even_out();
}

/// Each group gets as many nodes as it is to have: who holds least comes, and who holds most goes.
void Placement::fill() {
  const std::uint64_t wanted = std::min<std::uint64_t>(replicas_, members_.size());
  std::vector<std::uint64_t> held = count_held();
  for (Seats& seats : std::span(seats_).subspan(1)) {
    while (count_of(seats) != wanted) {
      const bool goes = count_of(seats) > wanted;
      std::size_t best = held.size();
      for (std::size_t place = 0; place < held.size(); ++place) {
        if (sits(place, seats) != goes) continue;
        if (best == held.size() || (goes ? held[place] > held[best] : held[place] < held[best])) best = place;
      }
      seats ^= seat(best);
      goes ? --held[best] : ++held[best];
    }
  }
}

/// Only from who has more than its share to who has less: the first has a group that the second lacks.
void Placement::even_out() {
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
  return annex;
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
