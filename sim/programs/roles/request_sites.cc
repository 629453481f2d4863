#include "sim/programs/roles/request_sites.h"

#include <algorithm>

namespace pawl::sim::external {
namespace {

constexpr std::size_t kRecentRequestsKept = 6;

/// Of requests that travel together, the first write or else the first read. Null if there is neither.
std::shared_ptr<Exchange> first_write_or_read(std::vector<std::shared_ptr<Exchange>> requests) {
  std::erase_if(requests, [](const auto& request) { return !request->can_be_site(); });
  const auto first = std::ranges::min_element(requests, {}, [](const auto& each) { return each->kind.role; });
  return first == requests.end() ? nullptr : *first;
}

}  // namespace

bool RequestSites::has_sites(const Endpoint& self) const {
  const Cluster& cluster = run_.cluster;
  const HostSetup& host = cluster.hosts[index_];
  if (!run_.faults.watches_requests() || !self.is_initiator ||
      host_with_ip(self.remote.ip) >= cluster.server_count)
    return false;
  // A workload's client never repeats a request, so against one server a lost reply would test nothing.
  if (host.is_client) return cluster.has_several_blocks();
  return host.role == HostSetup::Role::Server || host.role == HostSetup::Role::Driver;
}

RequestVisit RequestSites::visit_of(const Endpoint& self, std::shared_ptr<const Exchange> exchange,
                                    bool is_reply) const {
  const HostSetup& host = run_.cluster.hosts[index_];
  const HostSetup& peer = run_.cluster.hosts[host_with_ip(self.remote.ip)];
  return {.exchange = std::move(exchange),
          .is_reply = is_reply,
          .peer = peer.name,
          .peer_block = run_.cluster.first_of_block(host_with_ip(self.remote.ip)).name,
          .is_spared =
              host.role == HostSetup::Role::Driver || std::ranges::count(run_.cluster.mix.spared, index_) > 0,
          .recent = recent_};
}

std::optional<RequestVisit> RequestSites::before_send(const SiteSend& send) {
  Conversation* const conversation = run_.traffic.conversations.find(send.sender.connection);
  if (conversation == nullptr || !has_sites(send.sender)) return std::nullopt;
  conversation->add(Side::Client, send.offset, send.bytes);
  const std::shared_ptr<Exchange> request = first_write_or_read(conversation->read(Side::Client));
  if (!request) return std::nullopt;
  request->is_watched = true;
  if (recent_.size() == kRecentRequestsKept) recent_.erase(recent_.begin());
  recent_.push_back(request);
  return visit_of(send.sender, request, false);
}

void RequestSites::on_sent(std::span<Segment> segments) {
  for (const Segment& segment : segments)
    if (segment.kind == Segment::Kind::Syn &&
        (run_.traffic.conversations.labels_segments() || tells_calls() || has_sites(segment.sender)))
      run_.traffic.conversations.open(segment.sender.connection);
  const std::vector<SentRequest> requests = run_.traffic.conversations.on_sent(segments);
  if (!tells_calls()) return;
  calls_.on_requests(requests);
  tell_calls(&host_.machine().network());
}

bool RequestSites::tells_calls() const {
  const HostSetup& host = run_.cluster.hosts[index_];
  return !run_.cluster.properties.empty() && host.role == HostSetup::Role::Driver && !host.is_client;
}

void RequestSites::tell_calls(const HostNetwork* network) {
  // The hosts of a run that has ended have no clock any more.
  if (network != nullptr) now_ = run_.now();
  calls_.take_ended(run_.cluster.hosts[index_].name, network, now_, run_.traffic.told_calls);
}

std::optional<RequestVisit> RequestSites::before_arrival(const Segment& segment) {
  const Endpoint self = segment.sender.peer();
  std::vector<std::shared_ptr<Exchange>> answered = run_.traffic.conversations.on_arrival(segment);
  if (answered.empty() || !host_.machine().network().is_open(self.connection)) return std::nullopt;
  calls_.on_replies(answered);
  if (!has_sites(self)) return std::nullopt;
  // A server's host also runs commands that have no sites, such as its readiness check.
  if (run_.cluster.hosts[index_].role == HostSetup::Role::Server)
    std::erase_if(answered, [](const auto& request) { return !request->is_watched; });
  const std::shared_ptr<Exchange> request = first_write_or_read(std::move(answered));
  return request ? std::optional(visit_of(self, request, true)) : std::nullopt;
}

void RequestSites::lose(std::uint64_t connection) {
  host_.machine().network().reset(connection);
  calls_.set_withheld(connection, true);
}

void RequestSites::delay(std::uint64_t connection, SimTime until) {
  host_.machine().network().set_withheld(connection, true);
  calls_.set_withheld(connection, true);
  delayed_until_[connection] = std::max(delayed_until_[connection], until);
}

SimTime RequestSites::end_delays() {
  SimTime next = kSimNever;
  std::erase_if(delayed_until_, [&](const auto& delay) {
    const auto [connection, until] = delay;
    if (until > run_.now()) {
      next = std::min(next, until);
      return false;
    }
    if (host_.machine().network().is_open(connection)) host_.note("gets the delayed reply");
    host_.machine().network().set_withheld(connection, false);
    calls_.set_withheld(connection, false);
    return true;
  });
  return next;
}

}  // namespace pawl::sim::external
