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
  const std::size_t known = conversation->new_requests().size();
  conversation->read(Side::Client);
  const auto begun = conversation->new_requests().subspan(known);
  const std::shared_ptr<Exchange> request = first_write_or_read({begun.begin(), begun.end()});
  if (!request) return std::nullopt;
  request->is_watched = true;
  if (recent_.size() == kRecentRequestsKept) recent_.erase(recent_.begin());
  recent_.push_back(request);
  return visit_of(send.sender, request, false);
}

void RequestSites::on_sent(std::span<Segment> segments) {
  for (const Segment& segment : segments)
    if (segment.kind == Segment::Kind::Syn &&
        (run_.traffic.conversations.labels_segments() || tells_calls() || has_sites(segment.sender) ||
         is_judged(segment.sender)))
      run_.traffic.conversations.open(segment.sender.connection);
  for (const SentRequest& request : run_.traffic.conversations.on_sent(segments)) begin_call(request);
  end_calls(&host_.machine().network());
}

bool RequestSites::is_judged(const Endpoint& self) const {
  const Cluster& cluster = run_.cluster;
  const HostSetup& host = cluster.hosts[index_];
  const std::uint32_t called = host_with_ip(self.remote.ip);
  if (called >= cluster.server_count || run_.members.duty_of(called) != MemberDuty::Serves) return false;
  // A history says more than the network does, and the members of a cluster are judged by their share.
  if (host.role == HostSetup::Role::Driver) return !host.is_client && !host.has_model;
  return host.role == HostSetup::Role::Server && !host.is_tool &&
         cluster.group_of(called) != cluster.group_of(index_);
}

void RequestSites::begin_call(const SentRequest& request) {
  const Cluster& cluster = run_.cluster;
  const Exchange& exchange = *request.exchange;
  const Conversation* const conversation = run_.traffic.conversations.find(request.sender.connection);
  if (tells_calls() && conversation != nullptr && conversation->is_encrypted())
    run_.traffic.has_hidden_calls = true;
  OpenCall call{request};
  if (exchange.can_be_site() && exchange.result != CallResult::Untold && is_judged(request.sender)) {
    const std::uint32_t called = host_with_ip(request.sender.remote.ip);
    call.watched =
        run_.requests.begin_call({.caller_block = cluster.first_of_block(index_).name,
                                  .called_block = cluster.first_of_block(called).name,
                                  .is_of_driver = cluster.hosts[index_].role == HostSetup::Role::Driver,
                                  .caller = cluster.hosts[index_].name,
                                  .called = called},
                                 exchange.kind, run_.now());
  }
  if (call.watched || (tells_calls() && exchange.http)) calls_.add(std::move(call));
}

bool RequestSites::tells_calls() const {
  const HostSetup& host = run_.cluster.hosts[index_];
  return !run_.cluster.properties.empty() && host.role == HostSetup::Role::Driver && !host.is_client;
}

void RequestSites::end_calls(const HostNetwork* network) {
  // The hosts of a run that has ended have no clock any more.
  if (network != nullptr) now_ = run_.now();
  for (const OpenCall& call : calls_.take_ended(network)) {
    const Exchange& exchange = *call.request.exchange;
    const bool is_told = call.is_answered || exchange.result == CallResult::Untold;
    if (call.watched)
      run_.requests.end_call(*call.watched, exchange, is_told ? exchange.result : CallResult::Open, now_);
    if (tells_calls() && exchange.http)
      run_.traffic.told_calls.push_back(told_http_call(run_.cluster.hosts[index_].name, call, now_));
  }
}

std::optional<RequestVisit> RequestSites::before_arrival(const Segment& segment) {
  const Endpoint self = segment.sender.peer();
  auto [answered, ended] = run_.traffic.conversations.on_arrival(segment);
  if ((answered.empty() && ended.empty()) || !host_.machine().network().is_open(self.connection))
    return std::nullopt;
  calls_.on_replies(ended);
  if (!has_sites(self)) return std::nullopt;
  // A server's host also runs commands that have no sites, such as its readiness check.
  if (run_.cluster.hosts[index_].role == HostSetup::Role::Server)
    std::erase_if(answered, [](const auto& request) { return !request->is_watched; });
  const std::shared_ptr<Exchange> request = first_write_or_read(std::move(answered));
  arriving_ = request;
  return request ? std::optional(visit_of(self, request, true)) : std::nullopt;
}

void RequestSites::lose(std::uint64_t connection) {
  host_.machine().network().reset(connection);
  calls_.set_withheld(connection, nullptr, true);
}

void RequestSites::delay(std::uint64_t connection, SimTime until) {
  Delay delay{until, connection};
  const Conversation* const conversation = run_.traffic.conversations.find(connection);
  if (conversation != nullptr && conversation->stream_delay())
    if (const auto stream = conversation->stream_delay()->hold(*arriving_))
      delay = {until, connection, conversation->stream_delay(), *stream, arriving_};
  set_delayed(delays_.emplace_back(std::move(delay)), true);
}

void RequestSites::set_delayed(const Delay& delay, bool is_delayed) {
  HostNetwork& network = host_.machine().network();
  calls_.set_withheld(delay.connection, delay.exchange.get(), is_delayed);
  if (!delay.streams) return network.set_withheld(delay.connection, is_delayed);
  if (!is_delayed) delay.streams->release(delay.stream);
  network.set_filter(delay.connection, delay.streams);
}

SimTime RequestSites::end_delays() {
  if (delays_.empty()) return kSimNever;
  std::vector<Delay> all = std::exchange(delays_, {});
  std::ranges::copy_if(all, std::back_inserter(delays_),
                       [&](const Delay& it) { return it.until > run_.now(); });
  for (const Delay& delay : all) {
    const auto is_same = [&](const Delay& it) {
      return it.connection == delay.connection && it.exchange == delay.exchange;
    };
    if (std::ranges::any_of(delays_, is_same)) continue;
    if (host_.machine().network().is_open(delay.connection)) host_.note("gets the delayed reply");
    set_delayed(delay, false);
  }
  return delays_.empty() ? kSimNever : std::ranges::min_element(delays_, {}, &Delay::until)->until;
}

}  // namespace pawl::sim::external
