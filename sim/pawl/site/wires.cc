#include "sim/pawl/site/wires.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "sim/pawl/site/operator.h"

namespace pawl::sim {
namespace {

constexpr Duration kKeepAlive = milliseconds(100);
constexpr Duration kSilenceMax = milliseconds(1500);

wire::Greeting through_bytes(const wire::Greeting& greeting) {
  const std::string frame =
      wire::encode_greeting({.cluster = ClusterId{1}, .sender = greeting.birth.from.node}, greeting);
  const auto header = wire::decode_header(std::string_view(frame).substr(0, wire::kFrameHeaderBytes));
  PAWL_CHECK(header.has_value());
  auto read = wire::decode_greeting(*header, std::string_view(frame).substr(wire::kFrameHeaderBytes));
  PAWL_CHECK(read == greeting);
  return *std::move(read);
}

}  // namespace

template <class IsIt>
void Incoming::end_if(const IsIt& is_it, identity::Acquaintances& others) {
  std::erase_if(readers_, [&](const auto& each) {
    if (!is_it(std::get<HostId>(each.first), each.second)) return false;
    others.ended(each.second.number);
    return has_news_ = true;
  });
}

std::optional<node::FromPeer> Incoming::take(HostId from, Packet&& packet, Instant now,
                                             identity::Acquaintances& others) {
  const Key key{from, packet.life, packet.connection};
  std::uint64_t& newest = newest_lives_[from];
  // A process that is dead opens no connection.
  if (packet.life < newest && !readers_.contains(key)) return std::nullopt;
  newest = std::max(newest, packet.life);
  if (!readers_.contains(key)) readers_.emplace(key, Reader{.number = last_ = last_.next()});
  Reader& reader = readers_.at(key);
  reader.heard_at = now;
  const identity::Connection connection = reader.number;
  if (packet.greeting_count > reader.greeting_count) {
    reader.greeting_count = packet.greeting_count;
    has_news_ = true;
    if (!others.greeted(connection, *packet.greeting, address_of(from).host)) {
      PAWL_SOMETIMES("site.greeting-ends-its-connection");
      end_if([&](HostId, const Reader& it) { return it.number == connection; }, others);
      return std::nullopt;
    }
  }
  if (packet.parts.empty()) return std::nullopt;
  node::FromPeer said{kNobody, std::move(packet.parts)};
  const auto heard = others.hear(connection, said);
  if (!heard) return std::nullopt;
  end_if([&](HostId, const Reader& it) { return std::ranges::count(heard->overtaken, it.number) > 0; },
         others);
  said.from = heard->member;
  return said;
}

void Incoming::hang_up(HostId from, identity::Acquaintances& others) {
  end_if([&](HostId host, const Reader&) { return host == from; }, others);
}

void Incoming::end_silent_ones(Instant now, identity::Acquaintances& others) {
  end_if([&](HostId, const Reader& it) { return now > it.heard_at + kSilenceMax; }, others);
}

void Outgoing::follow(const identity::Acquaintances& others, const PlainPlan& plan) {
  std::vector<Link> links;
  const auto keep = [&](NodeId node, const Address& address) {
    const HostId host = host_at(address, plan);
    if (host == kNoHost) return;
    const auto open =
        std::ranges::find_if(links_, [&](const Link& it) { return it.node == node && it.host == host; });
    Link link = open != links_.end() ? *open : Link{node, host, {.life = life_, .connection = ++opened_}};
    if (const wire::Greeting now = others.greeting_to(node);
        !link.empty.greeting || *link.empty.greeting != now) {
      link.empty.greeting = std::make_shared<const wire::Greeting>(through_bytes(now));
      ++link.empty.greeting_count;
      link.due_at = {};
    }
    links.push_back(std::move(link));
  };
  for (const auto& [node, address] : others.links()) keep(node, address);
  for (const Address& door : others.membership().known().join) keep(kNobody, door);
  links_ = std::move(links);
}

std::vector<Addressed> Outgoing::send(std::vector<node::Envelope>&& envelopes, Instant now,
                                      const identity::Acquaintances& others) {
  std::vector<Addressed> packets;
  for (Link& link : links_) {
    const auto its = std::ranges::find(envelopes, others.member_at(link.node), &node::Envelope::to);
    if (its == envelopes.end() && now < link.due_at) continue;
    link.due_at = now + kKeepAlive;
    packets.push_back({link.host, link.empty});
    if (its != envelopes.end()) packets.back().packet.parts = std::move(its->messages);
  }
  return packets;
}

Instant Outgoing::wake_at() const {
  Instant earliest = kNever;
  for (const Link& link : links_) earliest = std::min(earliest, link.due_at);
  return earliest;
}

NodeId Outgoing::node_at(HostId host) const {
  const auto link = std::ranges::find(links_, host, &Link::host);
  return link == links_.end() ? kNobody : link->node;
}

}  // namespace pawl::sim
