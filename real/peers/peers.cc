#include "real/peers/peers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/member_id.h"
#include "real/base/clock.h"

namespace pawl::real {
namespace {

/// Members have one connection each, and a few that are not yet known to be dead.
constexpr std::size_t kReadersMax = 64;
constexpr std::size_t kComplaintsMax = 256;
constexpr std::size_t kCallersMax = 16;
/// What a process sent before it ended may be read so long behind its successor's greeting.
constexpr Duration kLastWordsMax = seconds(2);

/// Who listens everywhere on its machine is found where it calls from.
std::expected<Address, std::string> place_of(const std::string& told, const std::string& host) {
  auto address = parse_address(told);
  if (address && is_wildcard(*address)) address->host = host;
  return address;
}

}  // namespace

Peers::Peers(boost::asio::io_context& loop, const HostSettings& settings,
             boost::asio::ip::tcp::acceptor acceptor, const Log& log, Membership& membership, Host& host,
             std::function<void(Failure)> failed)
    : loop_(loop),
      self_(settings.self),
      cluster_(settings.cluster),
      own_addresses_(settings.own_addresses),
      log_(log),
      acceptor_(std::move(acceptor), "members", log,
                [this](boost::asio::ip::tcp::socket socket) { on_accepted(std::move(socket)); }),
      membership_(membership),
      host_(host),
      failed_(std::move(failed)),
      life_(settings.life) {}

Peers::~Peers() {
  for (const auto& [member, link] : links_) link->stop();
  for (const auto& door : doors_) door->stop();
  for (const auto& [number, reader] : readers_) reader.connection->stop();
}

void Peers::start() {
  log_birth();
  update_links();
  for (const Address& door : membership_.doors()) doors_.push_back(open_link(kNobody, door));
  acceptor_.start();
}

std::shared_ptr<PeerLink> Peers::open_link(NodeId node, const Address& address) {
  const auto greeting = [this, node] { return greeting_to(node); };
  const auto gone = [this, node] {
    if (node != kNobody) host_.peer_gone(member_now(node));
  };
  auto link = std::make_shared<PeerLink>(loop_, node, address, greeting, log_, gone);
  link->start();
  return link;
}

/// There is one for each member and each caller.
void Peers::update_links() {
  AddressBook wanted = membership_.addresses();
  std::erase_if(callers_, [&](const auto& each) {
    return wanted.contains(each.first) && each.second.since <= membership_.knows_since();
  });
  for (const auto& [node, caller] : callers_) wanted.insert_or_assign(node, caller.address);
  wanted.erase(self_);
  std::erase_if(links_, [&](const auto& each) {
    const auto found = wanted.find(each.first);
    const bool stays = found != wanted.end() && found->second == each.second->address();
    if (!stays) each.second->stop();
    return !stays;
  });
  for (const auto& [node, address] : wanted)
    if (!links_.contains(node)) links_.emplace(node, open_link(node, address));
}

/// Nobody keeps the members out by holding connections open: who says nothing goes first, and then the oldest
/// connection of the node that has most.
void Peers::make_way() {
  std::map<NodeId, std::size_t> counts;
  for (const auto& [number, reader] : readers_) ++counts[reader.folder.node];
  const auto going = std::ranges::max_element(readers_, {}, [&](const auto& each) {
    return std::pair(each.second.folder.number == 0, counts[each.second.folder.node]);
  });
  const auto connection = going->second.connection;
  connection->end(going->second.folder.number == 0
                      ? "it said nothing, and others want to be heard"
                      : "its node has many connections, and others want to be heard");
}

void Peers::on_accepted(boost::asio::ip::tcp::socket socket) {
  if (readers_.size() >= kReadersMax) make_way();
  end_when_silent(socket);
  const std::uint64_t number = next_reader_++;
  boost::system::error_code ignored;
  std::string host = socket.remote_endpoint(ignored).address().to_string();
  PeerReaderSink sink{
      .greeted = [this, number](
                     NodeId from,
                     wire::Greeting greeting) { return greeted(number, from, std::move(greeting)); },
      .received = [this, number](wire::ReceivedEnvelope envelope) { received(number, std::move(envelope)); },
      .ended = [this, number](const std::string& remote,
                              const std::string& why) { ended(number, remote, why); }};
  auto reader = std::make_shared<PeerReader>(std::move(socket), cluster_, std::move(sink));
  readers_.emplace(
      number,
      Reader{.connection = reader, .folder = {}, .life = 0, .address = host, .host = host, .newcomer = {}});
  reader->start();
}

void Peers::received(std::uint64_t reader, wire::ReceivedEnvelope envelope) {
  look_for_twins(reader);
  const Reader& speaker = readers_.at(reader);
  // It may have greeted before this node knew its own cluster.
  if (!membership_.is_kin(speaker.record) || overtaken_.contains(speaker.life)) return;
  if (node::asks_how_far(envelope.input)) {
    // A copy that runs elsewhere gets no answer and can take nobody's place: it must not shut the original
    // out.
    if (!speaker.hears_this_node) return;
    overtake_others(reader);
  }
  envelope.input.from = membership_.member_of(speaker.folder);
  host_.receive(std::move(envelope));
}

void Peers::look_for_twins(std::uint64_t reader) {
  const Reader& speaker = readers_.at(reader);
  const NodeId member = speaker.folder.node;
  const Newest& newest = newest_[member];
  if (newest.life == speaker.life) return;
  if (read_monotonic() - newest.since >= kLastWordsMax)
    warn_of_twins(member, speaker.address, newest.address);
}

void Peers::warn_of_twins(NodeId member, const std::string& one, const std::string& other) {
  const std::string text = fmt::format(
      "node {} is there twice: one process at {}, another at {}; stop one, or give it a number of its own",
      member.value, one, other);
  if (const auto line = seldom_.pass(text, read_monotonic())) log_.warn("{}", *line);
}

void Peers::overtake_others(std::uint64_t reader) {
  const Reader& asker = readers_.at(reader);
  std::vector<std::shared_ptr<PeerReader>> others;
  for (const auto& [number, other] : readers_)
    // A question may have waited here while its process ended and the next one came: that one stays.
    if (other.folder.node == asker.folder.node && lives_[other.life] < lives_[asker.life]) {
      overtaken_.insert(other.life);
      others.push_back(other.connection);
    }
  for (const auto& connection : others)
    connection->end("another process of that node has come with a copy of its folder, and takes its place");
}

std::expected<void, std::string> Peers::greeted(std::uint64_t reader, NodeId from, wire::Greeting greeting) {
  if (membership_.is_foreign(greeting.birth.record))
    return std::unexpected(meet_other_cluster(from, greeting));
  if (membership_.is_kin(greeting.birth.record) && greeting.groups != membership_.groups())
    return std::unexpected(
        "it takes this cluster for one of other groups: is its version of pawld an earlier one?");
  if (take_greeting(reader, from, std::move(greeting))) return {};
  return std::unexpected(fmt::format(
      "it says to be node {}, which is no other member; a new one is started with --join", from.value));
}

/// Its nodes have the same numbers as ours, and its terms and entries mean nothing here. Returns what to say.
std::string Peers::meet_other_cluster(NodeId from, const wire::Greeting& greeting) {
  const std::string other = cluster_name(greeting.birth.record);
  if (membership_.is_alone() && greeting.receiver == self_) {
    failed_({kExitData, fmt::format("this node began alone, but node {} of cluster {} takes it for a member: "
                                    "clients would get the same numbers "
                                    "from both. If it has lost its folder, give it a new one and --join; if "
                                    "that cluster is to be no more, stop "
                                    "its nodes and start this one again",
                                    from.value, other)});
  }
  return fmt::format("it is node {} of another cluster, {}, whose --members lead here; this one is {}",
                     from.value, other, cluster_name(membership_.record()));
}

bool Peers::take_greeting(std::uint64_t reader, NodeId from, wire::Greeting greeting) {
  if (from == self_ || overtaken_.contains(greeting.life)) return false;
  const bool had_begun = membership_.has_begun();
  Reader& speaker = readers_.at(reader);
  if (membership_.is_joining() && !find_cluster(from, greeting, speaker.host)) return false;
  if (is_member(from)) {
    if (has_moved(from, greeting, speaker.host)) take_caller(from, greeting, speaker.host);
  } else if (!take_caller(from, greeting, speaker.host)) {
    return false;
  }
  look_for_stranger(from, greeting, speaker.host);
  speaker.folder = greeting.birth.from;
  speaker.record = greeting.birth.record;
  speaker.hears_this_node = greeting.hears_receiver;
  speaker.health = greeting.health;
  // A member greets again on the same connection when it has news.
  if (speaker.life != greeting.life) {
    speaker.life = greeting.life;
    lives_.emplace(greeting.life, lives_.size() + 1);
    speaker.address +=
        fmt::format(" (Redis clients {}, gRPC {})", greeting.resp_address, greeting.grpc_address);
    if (Newest& newest = newest_[from]; newest.life != greeting.life)
      newest = {.life = greeting.life, .address = speaker.address, .since = read_monotonic()};
    // Who is still listened to and says to be elsewhere is no earlier process. Before the cluster begins
    // nodes say nothing else.
    for (const auto& [number, other] : readers_)
      if (other.folder.node == from && other.life != speaker.life && other.address != speaker.address)
        warn_of_twins(from, other.address, speaker.address);
  }
  client_addresses_[from] = {.grpc = greeting.grpc_address, .resp = greeting.resp_address};
  const auto has_news = membership_.hear(greeting.birth, greeting.groups);
  if (!has_news) {
    failed_(has_news.error());
    return false;
  }
  for (const auto& [member, link] : links_)
    if (*has_news || member == from) tell(member);
  if (!had_begun && membership_.has_begun())
    host_.begin(membership_.own_member(), membership_.configuration(), membership_.groups());
  if (membership_.has_begun()) members_[from] = membership_.member_of(speaker.folder);
  const bool is_guest = greeting.birth.record.stage == birth::Stage::Guest && !greeting.was_member;
  speaker.newcomer = is_guest && membership_.is_kin(greeting.birth.record) ? members_[from] : kNobody;
  count_newcomers();
  hear_members(greeting);
  log_birth();
  return true;
}

/// A member answers this new folder. False: it knows no cluster itself.
bool Peers::find_cluster(NodeId from, wire::Greeting& greeting, const std::string& host) {
  if (!greeting.members) return false;
  for (raft::MemberAddress& it : greeting.members->members.addresses) {
    const auto place = it.node == from ? place_of(it.address, host) : std::unexpected(std::string());
    if (place) it.address = text_of(*place);
  }
  const auto has_joined = membership_.join(greeting.birth.record, *greeting.members, greeting.groups);
  if (!has_joined) failed_(has_joined.error());
  if (!has_joined || !*has_joined) return false;
  for (const auto& door : doors_) door->stop();
  doors_.clear();
  update_links();
  return true;
}

/// A member knows newer members than this node, and says that it is elsewhere than this one thinks.
bool Peers::has_moved(NodeId member, const wire::Greeting& greeting, const std::string& host) const {
  const auto place = place_of(greeting.peer_address, host);
  return greeting.members && greeting.members->since > membership_.knows_since() && place &&
         *place != membership_.addresses().at(member);
}

bool Peers::take_caller(NodeId from, const wire::Greeting& greeting, const std::string& host) {
  const birth::Word& word = greeting.birth;
  const bool is_known = greeting.is_joining || membership_.is_kin(word.record);
  if (!membership_.has_begun() || !is_known) return false;
  if (!callers_.contains(from) && callers_.size() >= kCallersMax) return false;
  auto address = place_of(greeting.peer_address, host);
  if (!address) return false;
  callers_[from] = {
      .address = *std::move(address),
      .folder = word.from,
      .asks_in = !is_member(from) && word.record.stage == birth::Stage::Guest && !greeting.was_member,
      .since = greeting.members ? greeting.members->since : LogIndex{}};
  update_links();
  return true;
}

/// A new folder calls itself by a member's number, and waits for an answer elsewhere.
void Peers::look_for_stranger(NodeId from, const wire::Greeting& greeting, const std::string& host) {
  const auto known = membership_.addresses().find(from);
  const auto said = place_of(greeting.peer_address, host);
  if (!greeting.is_joining || known == membership_.addresses().end() || !said || *said == known->second)
    return;
  const std::string text = fmt::format(
      "node {} wants to join from {}, but is a member at {}: if it has moved, say `pawl member set-address "
      "{} {}`; if "
      "not, give the new node a number of its own",
      from.value, text_of(*said), text_of(known->second), from.value, text_of(*said));
  if (const auto line = seldom_.pass(text, read_monotonic())) log_.warn("{}", *line);
}

void Peers::hear_members(const wire::Greeting& greeting) {
  if (!greeting.members || !membership_.is_kin(greeting.birth.record)) return;
  if (const auto heard = membership_.hear_members(*greeting.members); !heard) return failed_(heard.error());
  update_links();
  leave_if_removed();
}

AddressBook Peers::follow(const raft::Configuration& newest, const raft::MembersSince& settled) {
  if (!membership_.has_begun()) return membership_.addresses();
  const AddressBook before = membership_.addresses();
  if (const auto followed = membership_.follow(newest, settled); !followed) failed_(followed.error());
  // Who was removed is told so.
  for (const auto& [node, address] : before)
    if (!is_member(node) && speaks(node)) callers_[node] = {.address = address, .folder = {}};
  // A new folder of that node may have heard of it first, from another member, and will not greet again.
  for (const auto& [number, reader] : readers_) {
    const NodeId node = reader.folder.node;
    if (before.contains(node) && !is_member(node) && std::ranges::count(newcomers_, reader.newcomer) > 0)
      callers_[node] = {.address = before.at(node), .folder = reader.folder, .asks_in = true};
  }
  for (const auto& [node, link] : links_) tell(node);
  update_links();
  log_birth();
  leave_if_removed();
  return membership_.addresses();
}

std::vector<Guest> Peers::guests() const {
  std::vector<Guest> guests;
  for (const auto& [node, caller] : callers_) {
    if (caller.asks_in)
      guests.push_back(
          {.node = node, .folder = membership_.member_of(caller.folder), .address = caller.address});
  }
  return guests;
}

/// A connection of an earlier folder may stay open though its process stands still for ever.
void Peers::count_newcomers() {
  newcomers_.clear();
  for (const auto& [number, reader] : readers_)
    if (reader.newcomer != kNobody && member_now(reader.folder.node) == reader.newcomer)
      newcomers_.push_back(reader.newcomer);
}

void Peers::tell_of(const wire::Health& health) {
  if (std::exchange(health_, health) == health) return;
  for (const auto& [node, link] : links_) tell(node);
}

std::map<NodeId, wire::Health> Peers::health() const {
  std::map<NodeId, wire::Health> told;
  // Of one that has not greeted yet nothing is known; else a member's newest connection counts.
  for (const auto& [number, reader] : readers_)
    if (reader.folder.node != kNobody) told[membership_.member_of(reader.folder)] = reader.health;
  return told;
}

bool Peers::speaks(NodeId node) const {
  return std::ranges::any_of(readers_, [&](const auto& each) { return each.second.folder.node == node; });
}

void Peers::leave_if_removed() {
  if (!membership_.is_removed() || std::exchange(has_left_, true)) return;
  log_.warn("{}", membership_.removed_text());
  host_.retire();
}

/// The first frame of a connection, or a later one.
std::string Peers::greeting_to(NodeId member) {
  const wire::Greeting& greeting = told_[member] = greeting_now(member);
  return wire::encode_greeting({.cluster = cluster_, .sender = self_}, greeting);
}

wire::Greeting Peers::greeting_now(NodeId member) const {
  wire::Greeting greeting{.grpc_address = own_addresses_.grpc,
                          .resp_address = own_addresses_.resp,
                          .birth = membership_.word_to(member),
                          .life = life_,
                          .peer_address = text_of(membership_.addresses().at(self_)),
                          .is_joining = membership_.is_joining(),
                          .was_member = membership_.was_member(),
                          .hears_receiver = member != kNobody && speaks(member),
                          .health = health_,
                          .receiver = member,
                          .groups = membership_.groups()};
  if (membership_.has_begun()) greeting.members = membership_.told_to_others();
  return greeting;
}

void Peers::tell(NodeId member) {
  PeerLink& link = *links_.at(member);
  if (!link.is_connected() || told_[member] == greeting_now(member)) return;
  link.send({greeting_to(member)});
}

void Peers::log_birth() {
  std::string text = membership_.waiting_text();
  if (text == logged_birth_) return;
  if (text.empty()) {
    log_.info("{}", membership_.is_guest() ? "is a member of its cluster now"
                                           : "the cluster has begun: all its members have met");
  } else {
    log_.write(membership_.is_guest() ? LogLevel::Warn : LogLevel::Info, text);
  }
  logged_birth_ = std::move(text);
}

void Peers::ended(std::uint64_t reader, const std::string& remote, const std::string& why) {
  const auto speaker = readers_.find(reader);
  if (speaker == readers_.end()) return;
  const NodeId node = speaker->second.folder.node;
  if (speaker->second.connection->has_said_nonsense()) ++refused_count_;
  readers_.erase(speaker);
  count_newcomers();
  if (!speaks(node) && callers_.erase(node) > 0) update_links();
  if (why.empty()) {
    log_.debug("{} ended its connection", remote);
    return;
  }
  // Without the port: who tries again and again is named once.
  const std::string who = remote.substr(0, remote.rfind(':'));
  if (complaints_.size() >= kComplaintsMax || !complaints_.insert(who + why).second) return;
  log_.warn("closed the peer connection of {}: {} (said once)", remote, why);
}

}  // namespace pawl::real
