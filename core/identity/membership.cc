#include "core/identity/membership.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/base/digest_text.h"
#include "core/base/limits.h"
#include "core/base/member_id.h"
#include "core/node/member_order.h"

namespace pawl::identity {
namespace {

/// What does not read as an address is left out: another version of this program wrote it.
AddressBook book_of(const std::vector<raft::MemberAddress>& addresses) {
  AddressBook book;
  for (const raft::MemberAddress& it : addresses)
    if (auto address = parse_address(it.address)) book.emplace(it.node, *std::move(address));
  return book;
}

bool has_founded(birth::Incarnation folder, const birth::Record& record) {
  return std::ranges::find(record.members, folder) != record.members.end();
}

}  // namespace

std::string cluster_name(const birth::Record& record) {
  if (!is_settled(record)) return {};
  Hasher hasher;
  for (const birth::Incarnation& founder : record.members) hasher.add(founder.node.value).add(founder.number);
  return hex_of(hasher.finish());
}

bool is_cluster_name(std::string_view text) {
  return text.size() == 32 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

Ancestry ancestry_of(const KnownCluster& known) {
  const Succession& succession = known.succession;
  Ancestry ancestry{.family = succession.family.empty() ? cluster_name(known.record) : succession.family,
                    .restored_at_us = succession.restored_at_us};
  for (const auto& [node, address] : known.addresses) ancestry.peer_addresses.push_back(text_of(address));
  std::ranges::move(succession.untold_addresses(), std::back_inserter(ancestry.peer_addresses));
  return ancestry;
}

Membership::Membership(KnownCluster known, Bootstrap bootstrap, Address listens_at)
    : known_(std::move(known)),
      bootstrap_(bootstrap),
      listens_at_(std::move(listens_at)),
      birth_(known_.self, nodes_in(known_.addresses), known_.record) {
  settle();
}

bool Membership::is_held() const {
  if (!could_found() || bootstrap_ == Bootstrap::Allowed || order_ == birth::Order::Forced) return false;
  return !has_listened_ || lacks_order() || !known_.earlier_cluster.empty();
}

bool Membership::is_left_behind() const { return !has_begun() && has_heard_of_a_beginning_; }

bool Membership::is_alone() const {
  return known_.record.members == std::vector{known_.self} && known_.addresses.size() == 1;
}

bool Membership::was_member() const {
  return (birth_.is_open() && has_founded(known_.self, known_.record)) || known_.named_at > LogIndex{};
}

bool Membership::is_kin(const birth::Record& record) const {
  return has_begun() && is_settled(record) && record.members == known_.record.members;
}

bool Membership::is_foreign(const birth::Record& record) const {
  return has_begun() && is_settled(record) && record.members != known_.record.members;
}

raft::Configuration Membership::founders() const {
  if (has_begun()) return {.voters = founders_of(known_.record), .outgoing = {}, .level = kNoLevel};
  raft::Configuration configuration{.voters = nodes_in(known_.addresses), .outgoing = {}, .level = kNoLevel};
  std::erase(configuration.voters, known_.self.node);
  // Who looks for a cluster knows nobody yet.
  if (configuration.voters.empty()) configuration.voters = {kNobody};
  return configuration;
}

NodeId Membership::member_of(birth::Incarnation folder) const {
  const bool is_founder = !has_begun() || has_founded(folder, known_.record);
  return is_founder ? folder.node : later_member(folder.node, folder.number);
}

raft::MembersSince Membership::told_to_others() const {
  raft::MembersSince told = settled_;
  if (told.members.voters.empty()) told.members = founders();
  told.members.addresses.clear();
  for (const auto& [node, address] : known_.addresses)
    told.members.addresses.push_back({.node = node, .address = text_of(address)});
  return told;
}

void Membership::hear(const birth::Word& word, std::uint64_t groups) {
  // So all founders have the same number, which none of them changes once it has promised anything.
  if (groups != known_.groups && !is_settled(known_.record) && !is_settled(word.record)) {
    other_groups_[word.from.node] = groups;
    return;
  }
  other_groups_.erase(word.from.node);
  told_groups_[word.from.node] = groups;
  // Nobody speaks to one who was born into a cluster that never began.
  const bool is_for_this = word.to == known_.self.number ||
                           (is_settled(known_.record) && word.record.members != known_.record.members);
  has_heard_of_a_beginning_ = has_heard_of_a_beginning_ || (is_for_this && identity::has_begun(word.record));
  birth_.hear(word);
  settle();
}

/// Nothing is said between the records of one turn, so the last one is enough.
void Membership::settle() {
  // A new folder that looks for a cluster founds none.
  while (!is_joining()) {
    auto next = birth_.next();
    if (!next || (is_held() && !(is_settled(*next) && has_heard_of_a_cluster()))) break;
    birth_.adopt(*std::move(next));
    known_.record = birth_.record();
    learn_groups();
  }
}

void Membership::end_listening() {
  has_listened_ = true;
  settle();
}

void Membership::take_order(birth::Order order, std::string admin) {
  order_ = std::max(order_, order);
  known_.first_admin = std::move(admin);
  settle();
}

bool Membership::has_heard_of_a_cluster() const {
  return std::ranges::any_of(known_.addresses, [&](const auto& it) {
    const birth::Word* word = birth_.heard_from(it.first);
    return word != nullptr && is_settled(word->record);
  });
}

/// A folder that is told of a birth has as many as those who tell it.
void Membership::learn_groups() {
  for (const auto& [node, groups] : told_groups_) {
    const birth::Word* word = birth_.heard_from(node);
    if (word != nullptr && is_settled(word->record) && word->record.members == known_.record.members)
      known_.groups = groups;
  }
}

bool Membership::join(const birth::Record& record, const raft::MembersSince& members, std::uint64_t groups) {
  auto addresses = addresses_with_self(members);
  if (!identity::has_begun(record) || !addresses) return false;
  known_.addresses = *std::move(addresses);
  known_.join.clear();
  known_.groups = groups;
  known_.record = {.version = known_.record.version + 1,
                   .stage = birth::Stage::Guest,
                   .founder = {},
                   .ballot = 0,
                   .members = record.members};
  birth_ = birth::Birth(known_.self, nodes_in(known_.addresses), known_.record);
  settled_ = members;
  return true;
}

void Membership::follow(const raft::Configuration& newest, raft::MembersSince settled) {
  take_news(book_of(newest.addresses), known_.told, known_.addresses);
  look_for_self(settled);
  // The log of one who is just coming in begins with members of long ago.
  if (newest.is_member(own_member())) {
    std::vector<NodeId> nodes = node::nodes_of(newest);
    std::ranges::copy(node::nodes_of(settled.members), std::back_inserter(nodes));
    const auto is_gone = [&](const auto& each) {
      return std::ranges::find(nodes, each.first) == nodes.end();
    };
    std::erase_if(known_.addresses, is_gone);
    std::erase_if(known_.told, is_gone);
  }
  // A guest's log is older than what it was told.
  if (settled.since >= settled_.since) settled_ = std::move(settled);
}

void Membership::hear_members(const raft::MembersSince& told) {
  auto addresses = addresses_with_self(told);
  if (!was_member() && told.since >= settled_.since && addresses) {
    known_.addresses = *std::move(addresses);
    settled_ = told;
  }
  look_for_self(told);
}

/// None if there are more than a cluster can have.
std::optional<AddressBook> Membership::addresses_with_self(const raft::MembersSince& told) const {
  AddressBook addresses = book_of(told.members.addresses);
  // The node's own entry in --members may be from before it moved.
  const auto own = addresses.find(known_.self.node);
  const bool listens_there =
      own != addresses.end() && known_.given.contains(own->first) &&
      (own->second == listens_at_ ||
       (is_wildcard(listens_at_) && own->second.port == listens_at_.port && !is_wildcard(own->second)));
  if (!listens_there) addresses[known_.self.node] = known_.addresses.at(known_.self.node);
  if (addresses.size() > kNodesMax) return std::nullopt;
  return addresses;
}

/// A folder never comes back once it was removed, so one committed list without it that is newer than those
/// with it says all. An older one may be from before it came.
void Membership::look_for_self(const raft::MembersSince& settled) {
  if (settled.members.is_member(own_member()))
    known_.named_at = std::max(known_.named_at, settled.since);
  else if (was_member() && settled.since > known_.named_at)
    known_.is_removed = true;
}

}  // namespace pawl::identity
