#include "real/peers/peers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "real/base/clock.h"
#include "real/peers/identity_text.h"
#include "real/peers/rival_text.h"

namespace pawl::real {
namespace {

/// Members have one connection each, and a few that are not yet known to be dead.
constexpr std::size_t kReadersMax = 64;
constexpr std::size_t kComplaintsMax = 256;

wire::Greeting own_greeting(const HostSettings& settings) {
  return {.grpc_address = settings.own_addresses.grpc,
          .resp_address = settings.own_addresses.resp,
          .birth = {},
          .life = settings.life,
          .levels = {.supported = kSupportedLevel}};
}

}  // namespace

Peers::Peers(boost::asio::io_context& loop, const HostSettings& settings,
             boost::asio::ip::tcp::acceptor acceptor, const Log& log, KeptCluster& kept, Host& host,
             std::function<void(Failure)> failed, std::shared_ptr<tls::Credentials> tls)
    : loop_(loop),
      self_(settings.self),
      cluster_(settings.cluster),
      log_(log),
      tls_(std::move(tls)),
      handshaker_(tls_, tls::Protocol::Peer, "--peer",
                  [this](tls::Stream stream) { on_accepted(std::move(stream)); }),
      acceptor_(std::move(acceptor), "members", log,
                [this](boost::asio::ip::tcp::socket socket) { handshaker_.take(std::move(socket)); }),
      kept_(kept),
      host_(host),
      failed_(std::move(failed)),
      life_(settings.life),
      is_insecure_(settings.is_insecure),
      init_user_(settings.init_user),
      others_(kept.membership(), own_greeting(settings), kept.line().groups),
      listening_timer_(loop),
      resolver_(loop,
                [this](const std::string& name, std::set<std::string> numbers) {
                  others_.resolved(name, std::move(numbers));
                  do_what_follows();
                }),
      has_begun_(others_.membership().has_begun()) {}

Peers::~Peers() {
  for (const auto& [member, link] : links_) link->stop();
  for (const auto& door : doors_) door->stop();
  for (const auto& [purpose, connection] : takeover_links_) connection.link->stop();
  for (const auto& [number, reader] : readers_) reader.connection->stop();
}

void Peers::start() {
  others_.bootstrap_at(kept_.bootstrap_level());
  others_.require_level(host_.highest_level());
  time_listening();
  do_what_follows();
  for (const Address& door : kept_.known().join) doors_.push_back(open_link(kNobody, door));
  acceptor_.start();
}

void Peers::on_accepted(tls::Stream stream) {
  if (readers_.size() >= kReadersMax) make_way();
  end_when_silent(stream.socket());
  const Connection number = last_reader_ = last_reader_.next();
  boost::system::error_code ignored;
  const std::string host = number_text(stream.socket().remote_endpoint(ignored).address());
  PeerReaderSink sink{
      .greeted = [this, number](NodeId, const wire::Greeting& greeting) { return greeted(number, greeting); },
      .received = [this, number](wire::ReceivedEnvelope envelope) { received(number, std::move(envelope)); },
      .is_receiving =
          [this, number](Instant since) {
            const Reader& reader = readers_.at(number);
            return reader.node == kNobody || reader.is_from_other_cluster || !yield_reason_.empty() ||
                   host_.note_arriving_bytes(others_.member_at(reader.node), since);
          },
      .ended = [this, number](const std::string& remote,
                              const std::string& why) { ended(number, remote, why); }};
  auto reader = std::make_shared<PeerReader>(std::move(stream), cluster_, std::move(sink));
  readers_.emplace(number, Reader{.connection = reader, .host = host, .address = host});
  reader->start();
}

/// Nobody keeps the members out by holding connections open: who says nothing goes first, and then the oldest
/// connection of the node that has most.
void Peers::make_way() {
  std::map<NodeId, std::size_t> counts;
  for (const auto& [number, reader] : readers_) ++counts[reader.node];
  const auto going = std::ranges::max_element(readers_, {}, [&](const auto& each) {
    return std::pair(each.second.node == kNobody, counts[each.second.node]);
  });
  const auto connection = going->second.connection;
  connection->end(going->second.node == kNobody
                      ? "connection limit reached and this connection has sent no handshake"
                      : "connection limit reached and this peer has too many connections");
}

std::expected<void, std::string> Peers::greeted(Connection connection, const wire::Greeting& greeting) {
  Reader& speaker = readers_.at(connection);
  if (const auto taken = others_.greeted(connection, greeting, speaker.host); !taken) {
    std::string why = rebuff_text(taken.error(), greeting.birth, kept_.known());
    if (others_.refusal() == identity::Refusal::TakenForMember)
      log_.warn("another cluster lists this node as a member remote={} reason={}", speaker.host, why);
    do_what_follows();
    return std::unexpected(std::move(why));
  }
  if (others_.is_from_other_cluster(connection)) {
    if (!std::exchange(speaker.is_from_other_cluster, true) && complaints_.size() < kComplaintsMax &&
        greeting.takeover_step == wire::TakeoverStep::None) {
      const std::string why = rebuff_text(identity::Rebuff::OtherCluster, greeting.birth, kept_.known());
      if (complaints_.insert(speaker.host + why).second)
        log_.warn("ignoring peer (repeats are not logged) remote={} reason={}", speaker.host, why);
    }
  } else {
    note_process(speaker, greeting);
    look_for_stranger(speaker, greeting);
  }
  do_what_follows();
  return {};
}

void Peers::received(Connection connection, wire::ReceivedEnvelope envelope) {
  if (readers_.at(connection).is_from_other_cluster) return;
  look_for_twins(readers_.at(connection));
  const auto heard = others_.hear(connection, envelope.input);
  if (!heard) return;
  for (const Connection number : heard->overtaken) {
    const auto earlier = readers_.at(number).connection;
    earlier->end("replaced by another process of the same node that uses a copy of its data directory");
  }
  envelope.input.from = heard->member;
  host_.receive(std::move(envelope));
}

void Peers::ended(Connection connection, const std::string& remote, const std::string& why) {
  const auto speaker = readers_.find(connection);
  if (speaker == readers_.end()) return;
  const bool has_greeted = speaker->second.node != kNobody || speaker->second.is_from_other_cluster;
  if (speaker->second.connection->has_said_nonsense()) {
    ++refused_count_;
    if (speaker->second.node != kNobody) rejections_.add(speaker->second.node, why, read_monotonic());
  }
  readers_.erase(speaker);
  others_.ended(connection);
  if (has_greeted) do_what_follows();
  if (why.empty()) {
    log_.debug("peer closed its connection remote={}", remote);
    return;
  }
  // Without the port: who tries again and again is named once.
  const std::string who = remote.substr(0, remote.rfind(':'));
  if (complaints_.size() >= kComplaintsMax || !complaints_.insert(who + why).second) return;
  log_.warn("closed peer connection (repeats are not logged) remote={} reason={}", remote, why);
}

AddressBook Peers::follow(const raft::Configuration& newest, const raft::MembersSince& settled) {
  others_.follow(newest, settled);
  do_what_follows();
  return kept_.known().addresses;
}

void Peers::tell_of(const wire::Health& health) {
  if (std::exchange(health_, health) == health) return;
  others_.tell_of(health);
  tell_news();
}

/// A host's duties to its acquaintances, in their order.
void Peers::do_what_follows() {
  const identity::Membership& membership = others_.membership();
  if (has_begun_ && membership.known().level > kept_.known().level)
    log_.info("finalizing the upgrade: older versions can no longer open the data directory feature_level={}",
              membership.known().level);
  log_takeover(kept_.known().succession);
  if (const auto kept = kept_.keep(membership.known()); !kept) return failed_(kept.error());
  host_.set_mark(others_.mark());
  const auto refusal = others_.refusal();
  // Who was removed may still lead, and have clients who wait.
  if (refusal && refusal != identity::Refusal::Removed) return failed_(kept_.failure_of(*refusal));
  tell_news();
  update_links();
  update_takeover_links();
  if (membership.has_begun() && !std::exchange(has_begun_, true))
    host_.begin(membership.own_member(), membership.founders(), membership.known().groups);
  resolver_.resolve(others_.hosts_to_resolve());
  log_birth();
  log_rivals();
  if (!refusal || std::exchange(has_left_, true)) return;
  log_.warn("{}", kept_.failure_of(*refusal).what);
  host_.retire();
}

void Peers::update_links() {
  if (!others_.membership().is_joining())
    for (const auto& door : std::exchange(doors_, {})) door->stop();
  const AddressBook wanted = others_.links();
  std::erase_if(links_, [&](const auto& each) {
    const auto found = wanted.find(each.first);
    const bool stays = found != wanted.end() && found->second == each.second->address();
    if (!stays) each.second->stop();
    return !stays;
  });
  for (const auto& [node, address] : wanted)
    if (!links_.contains(node)) links_.emplace(node, open_link(node, address));
}

std::shared_ptr<PeerLink> Peers::open_link(NodeId node, const Address& address) {
  const auto greeting = [this, node] { return greeting_to(node); };
  const auto gone = [this, node] {
    if (node == kNobody) return;
    host_.peer_gone(others_.member_at(node));
    if (const auto link = links_.find(node); link != links_.end() && link->second->was_refused())
      others_.refused_at(node);
  };
  auto link = std::make_shared<PeerLink>(loop_, node, address, greeting, log_, gone, tls_);
  link->start();
  return link;
}

/// The first frame of a connection, or a later one.
std::string Peers::greeting_to(NodeId node) {
  const wire::Greeting& greeting = told_[node] = others_.greeting_to(node);
  return wire::encode_greeting({.cluster = cluster_, .sender = self_}, greeting);
}

void Peers::tell_news() {
  for (const auto& [node, link] : links_)
    if (link->is_connected() && told_[node] != others_.greeting_to(node)) link->send({greeting_to(node)});
}

void Peers::update_takeover_links() {
  const std::set<identity::TakeoverLink> wanted = others_.takeover_links();
  std::erase_if(takeover_links_, [&](const auto& each) {
    if (!wanted.contains(each.first)) each.second.link->stop();
    return !wanted.contains(each.first);
  });
  for (const identity::TakeoverLink& purpose : wanted) {
    TakeoverConnection& connection = takeover_links_[purpose];
    if (connection.link) {
      if (connection.link->is_connected() && connection.told != others_.greeting_on(purpose))
        connection.link->send({greeting_on(purpose)});
    } else if (const auto address = parse_address(purpose.to)) {
      const auto greeting = [this, purpose] {
        others_.connected(purpose);
        return greeting_on(purpose);
      };
      connection.link = std::make_shared<PeerLink>(loop_, kNobody, *address, greeting, log_, [] {}, tls_);
      connection.link->start();
    } else {
      takeover_links_.erase(purpose);
    }
  }
}

std::string Peers::greeting_on(const identity::TakeoverLink& link) {
  const wire::Greeting& greeting = takeover_links_.at(link).told = others_.greeting_on(link);
  return wire::encode_greeting({.cluster = cluster_, .sender = self_}, greeting);
}

void Peers::log_takeover(const identity::Succession& before) const {
  const identity::Succession& now = others_.membership().known().succession;
  if (now.stage != identity::Succession::Stage::Declared || before.stage != now.stage) return;
  for (const std::string& address : before.untold_addresses())
    if (now.old_addresses.at(address))
      log_.info("the replaced cluster no longer serves at an old address address={}", address);
}

void Peers::time_listening() {
  const std::optional<Duration> time = others_.listening();
  if (!time) return;
  listening_timer_.expires_after(std::chrono::nanoseconds(time->ns));
  listening_timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (cancelled) return;
    others_.end_listening();
    do_what_follows();
  });
}

void Peers::explain_yielding() {
  const std::optional<identity::Rival>& rival = others_.preferred_rival();
  const decltype(yielded_to_) now{kept_.known().yielded_to, rival ? rival->nodes : std::vector<NodeId>()};
  if (std::exchange(yielded_to_, now) == now) return;
  if (!others_.yields()) {
    yield_reason_.clear();
    return log_.warn("an operator has ended the yielding to another cluster: serving again");
  }
  recovery::Issued issued;
  for (GroupId id; id.value < host_.group_count() && kept_.known().replaced_by.empty(); id = id.next())
    issued.add(host_.group(id).machine(), host_.group(kFirstGroup).machine());
  yield_reason_ = yield_text(now.second, kept_.known(), issued, read_wall());
  log_.error("refusing all requests reason={}", yield_reason_);
  for (const auto& [name, value] : issued.last_values)
    log_.warn("the restored cluster may have issued values of a sequence name={} last_value={}", name, value);
}

void Peers::log_rivals() {
  explain_yielding();
  std::set<std::pair<std::string, NodeId>> nodes;
  for (const identity::Rival& rival : others_.rivals())
    for (const NodeId node : rival.nodes) nodes.emplace(rival.rank.name, node);
  constexpr std::string_view kRemedy =
      "stop it, move its data directory aside, and start it with an empty one";
  for (const auto& [cluster, node] : nodes) {
    if (rival_nodes_.contains({cluster, node})) continue;
    if (cluster == kept_.known().source) {
      log_.warn(
          "a node of the cluster from which this one was restored runs at a member's address peer={} "
          "source={} remedy={}",
          node.value, cluster, kRemedy);
    } else {
      log_.warn("a node of another cluster runs at a member's address peer={} cluster={} remedy={}",
                node.value, cluster, kRemedy);
    }
  }
  rival_nodes_ = std::move(nodes);
}

void Peers::log_birth() {
  const bool is_guest = others_.membership().is_guest();
  const bool is_called = others_.is_held_by_earlier_cluster();
  std::string text = waiting_text(others_);
  if (text == logged_birth_) return;
  if (text.empty()) {
    log_.info("{}", is_guest ? "joined the cluster" : "cluster bootstrap complete");
  } else {
    log_.write(is_guest || is_called ? LogLevel::Warn : LogLevel::Info,
               log_message("waiting for cluster membership reason={}", text));
  }
  logged_birth_ = std::move(text);
}

}  // namespace pawl::real
