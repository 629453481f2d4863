#include "core/identity/acquaintances.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/node/group/inquiry.h"

namespace pawl::identity {
namespace {

/// Nodes that are no members and are answered at one time.
constexpr std::ptrdiff_t kCallersMax = 16;

/// Its own address among those of the members is believed, kept and told on: so it must be one.
void put_in_its_place(wire::Greeting& greeting, const std::string& host) {
  if (!greeting.members) return;
  for (raft::MemberAddress& it : greeting.members->members.addresses) {
    const auto place = it.node == greeting.birth.from.node ? place_of(it.address, host) : std::nullopt;
    if (place) it.address = text_of(*place);
  }
}

/// Who lives greets anew whenever the members change. The connection of a machine that died in silence stays
/// for a while, with its last greeting: that must not get the place of the folder which came after it.
bool keeps_up(const wire::Greeting& greeting, const Membership& membership) {
  return greeting.members && greeting.members->since >= membership.knows_since();
}

}  // namespace

std::optional<Address> place_of(const std::string& told, const std::string& host) {
  auto address = parse_address(told);
  if (!address) return std::nullopt;
  if (is_wildcard(*address)) address->host = host;
  return *std::move(address);
}

Acquaintances::Acquaintances(Membership membership, wire::Greeting own, std::optional<std::uint64_t> groups)
    : membership_(std::move(membership)), own_(std::move(own)), given_groups_(groups) {
  const KnownCluster& known = membership_.known();
  if (membership_.is_held() || (!known.source.empty() && known.addresses.size() > 1))
    listening_ = listening_time(known.addresses.at(known.self.node));
  follow_takeover();
}

std::expected<void, Rebuff> Acquaintances::greeted(Connection connection, wire::Greeting greeting,
                                                   const std::string& host) {
  const NodeId self = membership_.known().self.node;
  std::optional<Address> place = place_of(greeting.peer_address, host);
  if (greeting.takeover_step != wire::TakeoverStep::None)
    return hear_takeover(connection, {std::move(greeting), std::move(place)});
  if (takeover_callers_.contains(connection)) return std::unexpected(Rebuff::OtherCluster);
  if (note_earlier_cluster(greeting, place) && !is_member(greeting.birth.from.node))
    return std::unexpected(Rebuff::FormerPeer);
  if (membership_.is_foreign(greeting.birth.record)) {
    const bool is_stray_restore =
        !greeting.source.empty() && greeting.members && has_one_voter(greeting.members->members);
    // Its nodes have the same numbers as ours, and clients would get the same numbers from both.
    if (membership_.is_alone() && greeting.receiver == self && !is_stray_restore) is_taken_for_member_ = true;
    if (is_taken_for_member_ || !place || speakers_.contains(connection) ||
        membership_.known().source.empty())
      return std::unexpected(Rebuff::OtherCluster);
    other_clusters_.greeted(connection, greeting, *place, host);
    listen_anew();
    return {};
  }
  if (other_clusters_.has(connection)) return std::unexpected(Rebuff::OtherCluster);
  if (membership_.is_kin(greeting.birth.record) && greeting.groups != membership_.known().groups)
    return std::unexpected(Rebuff::OtherGroups);
  PAWL_SOMETIMES("identity.old-version-is-refused", !is_compatible(greeting));
  if (!is_compatible(greeting)) return std::unexpected(Rebuff::OtherLevel);
  put_in_its_place(greeting, host);
  Speaker speaker{std::move(greeting), std::move(place)};
  const wire::Greeting& said = speaker.greeting;
  if (speaker.node() == self || overtaken_.contains(said.life)) return std::unexpected(Rebuff::NoMember);
  // Who answers a new folder may know no cluster itself.
  if (membership_.is_joining() &&
      !(said.members && membership_.join(said.birth.record, *said.members, said.groups)))
    return std::unexpected(Rebuff::NoMember);
  if (!is_member(speaker.node()) && !may_call(speaker)) return std::unexpected(Rebuff::NoMember);
  lives_.emplace(said.life, lives_.size() + 1);
  speakers_.insert_or_assign(connection, std::move(speaker));
  listen_anew();
  adopt_levels();
  return {};
}

/// Whether who is no member is answered.
bool Acquaintances::may_call(const Speaker& speaker) const {
  const bool is_known = speaker.greeting.is_joining || membership_.is_kin(speaker.greeting.birth.record);
  const auto is_other_caller = [&](const auto& it) {
    return !is_member(it.first) && it.first != speaker.node();
  };
  return membership_.has_begun() && is_known && speaker.place &&
         std::ranges::count_if(voices_, is_other_caller) < kCallersMax;
}

/// All that is believed of others follows from the connections that there are: so nothing is left behind by
/// one that has ended, and no order of their greetings is better than another.
void Acquaintances::listen_anew() {
  const bool was_bootstrapping = !membership_.has_begun();
  const bool could_found = membership_.could_found();
  voices_.clear();
  for (const auto& [connection, speaker] : speakers_) {
    if (!is_compatible(speaker.greeting)) continue;
    if (membership_.is_foreign(speaker.greeting.birth.record)) continue;
    Connection& voice = voices_.try_emplace(speaker.node(), connection).first->second;
    const wire::Greeting& earlier = speakers_.at(voice).greeting;
    const bool is_elsewhere = earlier.hears_receiver && !speaker.greeting.hears_receiver;
    PAWL_SOMETIMES("identity.other-folder-calls-beside-the-node",
                   is_elsewhere && earlier.birth.from != speaker.greeting.birth.from);
    if (!is_elsewhere) voice = connection;
  }
  for (const auto& [node, voice] : voices_) {
    const wire::Greeting& greeting = greetings_[node] = speakers_.at(voice).greeting;
    follow_order(greeting);
    membership_.hear(greeting.birth, greeting.groups);
  }
  if (was_bootstrapping) choose_initial_level();
  if (could_found && !membership_.could_found()) listening_.reset();
  newcomers_.clear();
  for (const auto& [node, voice] : voices_) {
    const wire::Greeting& greeting = greetings_.at(node);
    if (greeting.members && membership_.is_kin(greeting.birth.record))
      membership_.hear_members(*greeting.members);
    if (membership_.known().source.empty() && membership_.is_kin(greeting.birth.record) &&
        is_cluster_name(greeting.source))
      membership_.set_source(greeting.source);
    if (!greeting.succession.empty() && membership_.is_kin(greeting.birth.record))
      membership_.merge_succession(decode_succession(greeting.succession));
    if (membership_.known().first_admin.empty() && membership_.is_kin(greeting.birth.record))
      membership_.set_first_admin(greeting.first_admin);
    if (is_newcomer(greeting) && keeps_up(greeting, membership_)) newcomers_.push_back(member_at(node));
  }
  if (!newcomers_.empty() && awaits_more_members()) newcomers_.clear();
  std::erase_if(greetings_,
                [&](const auto& it) { return !is_member(it.first) && !voices_.contains(it.first); });
  compare_with_rivals();
  follow_takeover();
}

/// A node that yields gets no entries, so its own log may be behind what the other members say.
ClusterRank Acquaintances::own_rank() const {
  raft::MembersSince newest = membership_.told_to_others();
  for (const auto& [node, voice] : voices_) {
    const wire::Greeting& greeting = speakers_.at(voice).greeting;
    if (membership_.is_kin(greeting.birth.record) && greeting.members &&
        greeting.members->since > newest.since)
      newest = *greeting.members;
  }
  return {.name = cluster_name(membership_.known().record),
          .source = membership_.known().source,
          .votes_alone = has_one_voter(newest.members)};
}

bool Acquaintances::awaits_more_members() const {
  const KnownCluster& known = membership_.known();
  return !known.source.empty() && 2 * vacant_addresses().size() > known.addresses.size() &&
         own_rank().votes_alone;
}

void Acquaintances::compare_with_rivals() {
  preferred_.reset();
  if (membership_.known().source.empty()) return;
  const auto has_refused = [&](const auto& it) { return refusing_.contains(it.first); };
  if (listening_ && std::ranges::all_of(vacant_addresses(), has_refused)) listening_.reset();
  for (Rival& rival : rivals())
    if (!preferred_ && rival.has_quorum && yields_to(own_rank(), rival.rank)) preferred_ = std::move(rival);
  if (preferred_) membership_.set_yielded_to(preferred_->rank.name);
  PAWL_SOMETIMES("identity.restored-cluster-yields", preferred_.has_value());
}

void Acquaintances::refused_at(NodeId member) {
  if (!listening_ || !is_member(member)) return;
  refusing_.insert(member);
  compare_with_rivals();
}

void Acquaintances::resolved(const std::string& host, std::set<std::string> numbers) {
  other_clusters_.resolved(host, std::move(numbers));
  compare_with_rivals();
}

bool Acquaintances::delays_serving() const {
  const KnownCluster& known = membership_.known();
  if (!membership_.could_found()) return listening_ && !known.source.empty();
  // A node that waits for the operator must let the operator in.
  return listening_ && known.addresses.size() == 1 && !membership_.lacks_order() &&
         known.earlier_cluster.empty();
}

/// A node that only claims the address of a member which is connected is elsewhere.
AddressBook Acquaintances::vacant_addresses() const {
  AddressBook vacant = membership_.known().addresses;
  std::erase_if(vacant, [&](const auto& it) {
    return it.first == membership_.known().self.node || voices_.contains(it.first);
  });
  return vacant;
}

bool Acquaintances::is_newcomer(const wire::Greeting& greeting) const {
  const birth::Record& record = greeting.birth.record;
  return record.stage == birth::Stage::Guest && !greeting.was_member && membership_.is_kin(record);
}

std::optional<Acquaintances::Heard> Acquaintances::hear(Connection connection, const node::FromPeer& said) {
  if (yields() || delays_serving() || is_from_other_cluster(connection)) return std::nullopt;
  const Speaker& speaker = speakers_.at(connection);
  const wire::Greeting& greeting = speaker.greeting;
  if (!is_compatible(greeting)) return std::nullopt;
  // It may have greeted before this node knew its own cluster.
  if (!membership_.is_kin(greeting.birth.record) || overtaken_.contains(greeting.life)) return std::nullopt;
  Heard heard{.member = membership_.member_of(greeting.birth.from), .overtaken = {}};
  if (!node::asks_how_far(said)) return heard;
  // A copy that runs elsewhere gets no answer and can take nobody's place: it must not shut the original out.
  PAWL_SOMETIMES("identity.copy-elsewhere-asks-how-far", !greeting.hears_receiver);
  if (!greeting.hears_receiver) return std::nullopt;
  // Its folder may be old: whatever earlier processes of that node have to say is worth nothing any more. But
  // a question may have waited here while its process ended and the next one came: that one stays.
  for (const auto& [number, other] : speakers_) {
    if (other.node() != speaker.node() || lives_.at(other.greeting.life) >= lives_.at(greeting.life))
      continue;
    overtaken_.insert(other.greeting.life);
    heard.overtaken.push_back(number);
  }
  return heard;
}

void Acquaintances::ended(Connection connection) {
  takeover_callers_.erase(connection);
  if (speakers_.erase(connection) == 0 && !other_clusters_.ended(connection)) return;
  listen_anew();
  adopt_levels();
}

void Acquaintances::follow(const raft::Configuration& newest, const raft::MembersSince& settled) {
  if (!membership_.has_begun()) return;
  membership_.follow(newest, settled);
  std::erase_if(newcomers_, [&](NodeId folder) {
    const wire::Greeting* greeting = greeting_of(node_of(folder));
    return greeting == nullptr || !keeps_up(*greeting, membership_);
  });
  // With a second voter, the node cannot serve before it has heard its own cluster.
  if (!has_one_voter(settled.members)) listening_.reset();
  compare_with_rivals();
  follow_takeover();
}

std::optional<Refusal> Acquaintances::refusal() const {
  const KnownCluster& known = membership_.known();
  if (is_taken_for_member_) return Refusal::TakenForMember;
  // Now, while somebody looks, and not at a next start with the same command line.
  if (given_groups_.value_or(known.groups) != known.groups) return Refusal::OtherGroups;
  if (known.is_removed) return Refusal::Removed;
  return std::nullopt;
}

/// It knows newer members than this node and says that it is elsewhere, and nobody says otherwise.
bool Acquaintances::has_moved(NodeId member) const {
  const Address& known = membership_.known().addresses.at(member);
  const wire::Greeting& greeting = greetings_.at(member);
  const auto is_there = [&](const auto& it) {
    return it.second.node() == member && it.second.place == known;
  };
  return greeting.members && greeting.members->since > membership_.knows_since() &&
         std::ranges::none_of(speakers_, is_there);
}

AddressBook Acquaintances::links() const {
  AddressBook links = membership_.known().addresses;
  links.erase(membership_.known().self.node);
  for (const auto& [node, voice] : voices_) {
    const Speaker& speaker = speakers_.at(voice);
    // An empty node may have been started with a list of members from before the caller moved.
    const bool can_readmit = !membership_.has_begun() && is_member(node) && speaker.place &&
                             has_begun(speaker.greeting.birth.record);
    if ((may_call(speaker) || can_readmit) && (!is_member(node) || has_moved(node)))
      links.insert_or_assign(node, *speaker.place);
  }
  return links;
}

wire::Greeting Acquaintances::greeting_to(NodeId node) const {
  const KnownCluster& known = membership_.known();
  wire::Greeting greeting = own_;
  greeting.birth = membership_.birth().word_to(node);
  greeting.peer_address = text_of(known.addresses.at(known.self.node));
  greeting.is_joining = membership_.is_joining();
  greeting.was_member = membership_.was_member();
  greeting.hears_receiver = voices_.contains(node);
  greeting.receiver = node;
  greeting.groups = known.groups;
  greeting.levels = own_levels();
  greeting.source = known.source;
  greeting.first_admin = known.first_admin;
  greeting.succession = encode_succession(known.succession);
  if (membership_.could_found()) {
    greeting.order = membership_.order();
    greeting.earlier_cluster = known.earlier_cluster;
  }
  if (membership_.has_begun()) greeting.members = membership_.told_to_others();
  return greeting;
}

const wire::Greeting* Acquaintances::greeting_of(NodeId node) const {
  const auto found = greetings_.find(node);
  return found == greetings_.end() ? nullptr : &found->second;
}

NodeId Acquaintances::member_at(NodeId node) const {
  const wire::Greeting* greeting = greeting_of(node);
  return greeting == nullptr ? node : membership_.member_of(greeting->birth.from);
}

std::map<NodeId, wire::Health> Acquaintances::health() const {
  std::map<NodeId, wire::Health> told;
  for (const auto& [node, voice] : voices_) told.emplace(member_at(node), greetings_.at(node).health);
  return told;
}

std::vector<Guest> Acquaintances::guests() const {
  std::vector<Guest> guests;
  for (const auto& [node, voice] : voices_) {
    const Speaker& speaker = speakers_.at(voice);
    if (!is_member(node) && is_newcomer(speaker.greeting) && speaker.place)
      guests.push_back({.node = node, .folder = member_at(node), .address = *speaker.place});
  }
  return guests;
}

}  // namespace pawl::identity
