#include "real/edges/resp/server.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>
#include "real/api/gateway.h"

#include "core/machine/requests/request_key.h"
#include "core/machine/store/key_table.h"
#include "real/base/clock.h"
#include "real/edges/resp/topology.h"

namespace pawl::real::resp {
namespace {

constexpr Duration kCheckInterval = milliseconds(500);
/// What all clients together may take of a turn before the node steps, and behind it: heartbeats do not wait
/// longer.
constexpr Duration kWorkMax = milliseconds(2);
/// Greedy ones have all that if they are alone; beside others, who would wait for them, so much.
constexpr Duration kGreedyWorkMax = microseconds(300);
constexpr Duration kAlone = milliseconds(20);
/// And while others ask without a longer pause than this, they rest so many times as long as they took.
constexpr Duration kCrowded = milliseconds(5);
constexpr std::int64_t kRestTimes = 9;
/// Of the connections whose deadlines are due, so many are looked at in one turn.
constexpr std::size_t kChecksPerTurn = 256;
/// Who gives way is told at most so often.
constexpr Duration kTellInterval = seconds(60);
/// Beside the limit: the node has so many files to spare.
constexpr std::size_t kLeavingMax = 16;
constexpr Duration kLeaderLookInterval = milliseconds(2);

}  // namespace

Server::Server(Host& host, api::Gateway& gateway, boost::asio::ip::tcp::acceptor acceptor,
               const Settings& settings, const Log& log)
    : host_(host),
      gateway_(gateway),
      loop_(acceptor.get_executor()),
      log_(log),
      handshaker_(settings.tls, tls::Protocol::Redis, "--resp",
                  [this](tls::Stream stream) { on_accepted(std::move(stream)); }),
      acceptor_(std::move(acceptor), "Redis clients", log,
                [this](boost::asio::ip::tcp::socket socket) { handshaker_.take(std::move(socket)); }),
      connections_max_(settings.connections_max),
      keepalive_(settings.keepalive),
      asks_(*this, *this, settings.budget, settings.redirects,
            settings.creates ? machine::OnMissing::Create : machine::OnMissing::Refuse,
            settings.creates_keys) {
  surroundings_.patience = settings.patience;
}

Server::~Server() {
  for (const auto& [id, connection] : std::exchange(connections_, {})) connection->close();
}

void Server::start() { acceptor_.start(); }

void Server::change(const Settings& settings) {
  connections_max_ = settings.connections_max;
  surroundings_.patience = settings.patience;
  const std::size_t held = asks_.budget().held();
  asks_.budget() = settings.budget;
  asks_.budget().change(0, held);
}

scripts::Runner& Server::script_runner() { return gateway_.script_runner(); }

void Server::run_script(scripts::Job job, scripts::Runner::Done done) {
  run_script_as(nullptr, std::move(job), std::move(done));
}

auth::Access* Server::access() { return &gateway_.access(); }

void Server::post(const std::function<void()>& task) { boost::asio::post(loop_, task); }

void Server::run_script_as(const auth::LoginPtr& login, scripts::Job job, scripts::Runner::Done done) {
  gateway_.run_script(
      {.login = login}, std::move(job), [loop = loop_, done = std::move(done)](scripts::JobResult result) {
        boost::asio::post(loop, [done, result = std::move(result)]() mutable { done(std::move(result)); });
      });
}

void Server::on_accepted(tls::Stream stream) {
  surroundings_.now = read_monotonic();
  while (connections_.size() - surroundings_.leaving.size() > connections_max_ && make_way()) continue;
  if (connections_.size() - surroundings_.leaving.size() >= connections_max_ && !make_way()) {
    // Redis's words, after which its clients connect again.
    constexpr std::string_view kFull = "-ERR max number of clients reached\r\n";
    boost::system::error_code ignored;
    stream.write_some(boost::asio::buffer(kFull), ignored);
    return;
  }
  end_when_gone(stream.socket(), keepalive_);
  ++counts_.connections;
  const std::uint64_t id = next_id_++;
  auto connection = std::make_shared<Connection>(std::move(stream), asks_, id, surroundings_,
                                                 [this, id] { connections_.erase(id); });
  connections_.emplace(id, connection);
  connection->start();
}

/// Who has something to lose is spared. But not in more than three places of four: else clients that never
/// read could take them all, and each other client would give way to the next of them.
bool Server::make_way() {
  const std::size_t spared_max = connections_max_ * 3 / 4;
  while (surroundings_.spared.size() <= spared_max) {
    Connection& longest_idle = *surroundings_.by_idleness.front();
    if (longest_idle.has_something_to_lose()) {
      longest_idle.move_to(surroundings_.spared);
      continue;
    }
    longest_idle.close();
    tell_that_one_gave_way();
    return true;
  }
  if (surroundings_.leaving.size() == kLeavingMax) {
    Connection& slowest = *surroundings_.leaving.front();
    if (slowest.session().pipeline().awaits_change()) return false;
    slowest.close();
  }
  // The last that came: who was spared before a flood began stays so.
  Connection& one_too_many = *surroundings_.spared.back();
  one_too_many.move_to(surroundings_.leaving);
  one_too_many.end();
  tell_that_one_gave_way();
  return true;
}

void Server::tell_that_one_gave_way() {
  ++counts_.gave_way;
  if (surroundings_.now < tell_at_) return;
  tell_at_ = surroundings_.now + kTellInterval;
  log_.warn(
      "Redis connection limit reached: closing the longest idle connections (raise the open file limit to "
      "allow more) limit={} evicted={}",
      connections_max_, counts_.gave_way - std::exchange(told_gave_way_, counts_.gave_way));
}

std::optional<std::size_t> Server::value_size(std::string_view key) const {
  const node::Group& group =
      host_.group(group_of_slot(machine::slot_of_root(machine::root_of(key)), group_count()));
  if (group.raft().is_hollow() || is_catching_up(group.raft())) return std::nullopt;
  const store::Version* version = group.machine().keys().find("", key);
  return version == nullptr ? 0 : version->value.size();
}

void Server::work(Connection::Line& line, Instant until) {
  has_store_ = host_.serves_level(kStoreLevel);
  for (std::size_t i = line.size(); i > 0 && !host_.is_full(); --i) {
    const std::shared_ptr<Connection> connection = std::move(line.front());
    line.pop_front();
    connection->work(line);
    if (read_monotonic() >= until) return;
  }
}

void Server::work_on_greedy() {
  const Duration alone_for = surroundings_.now - surroundings_.modest_at;
  const bool are_alone = alone_for > kAlone;
  const Instant began = read_monotonic();
  work(surroundings_.greedy, began + (are_alone ? kWorkMax : kGreedyWorkMax));
  const Instant ended = read_monotonic();
  if (alone_for < kCrowded || (!are_alone && ended - began > kWorkMax * 2))
    greedy_from_ = ended + std::min((ended - began) * kRestTimes, kAlone * 5);
}

void Server::before_step() {
  if (!surroundings_.waiting.empty() || !surroundings_.greedy.empty()) surroundings_.now = read_monotonic();
  if (!surroundings_.waiting.empty()) work(surroundings_.waiting, surroundings_.now + kWorkMax);
  if (!surroundings_.greedy.empty() && surroundings_.now >= greedy_from_) work_on_greedy();
  asks_.seal();
}

void Server::after_step(Instant now) {
  surroundings_.now = now;
  tell_of_leaders(now);
  // A connection that goes on may have to be looked at again at once, for a command that it answers itself.
  const Instant until = surroundings_.waiting.empty() ? now : read_monotonic() + kWorkMax;
  while (!surroundings_.waiting.empty() && !host_.is_full()) {
    work(surroundings_.waiting, until);
    if (read_monotonic() >= until) break;
  }
  asks_.seal();
  if (now >= next_check_) check_deadlines(now);
}

void Server::tell_of_leaders(Instant now) {
  if (asks_.are_leaders_awaited() && now >= next_look_for_leaders_) {
    next_look_for_leaders_ = now + kLeaderLookInterval;
    asks_.look_for_leaders(now);
  }
  const NodeId leader = leader_of(kFirstGroup);
  if (leader == kNobody || leader == master_) return;
  const auto texts =
      switch_master_texts({.from = address_of(std::exchange(master_, leader)), .to = address_of(leader)});
  if (texts.empty()) return;
  for (const auto& [id, connection] : connections_) connection->session().switch_master(texts);
}

Instant Server::wake_at() const {
  Instant check_at = connections_.empty() && asks_.left_lines().is_done() ? kNever : next_check_;
  if (asks_.are_leaders_awaited()) check_at = std::min(check_at, next_look_for_leaders_);
  if (host_.is_full()) return check_at;
  if (!surroundings_.waiting.empty()) return Instant{};
  return surroundings_.greedy.empty() ? check_at : std::min(check_at, greedy_from_);
}

void Server::check_deadlines(Instant now) {
  for (std::size_t i = 0; i < kChecksPerTurn; ++i) {
    // Looked up each time, for a connection that is closed leaves the map.
    const auto next = connections_.upper_bound(checked_id_);
    if (next == connections_.end()) {
      checked_id_ = 0;
      next_check_ = now + kCheckInterval;
      return asks_.left_lines().ask_again();
    }
    checked_id_ = next->first;
    std::shared_ptr(next->second)->check_deadlines(now);
  }
}

bool Server::is_drained() const {
  return std::ranges::all_of(connections_, [](const auto& each) { return each.second->is_idle(); });
}

std::vector<ClientFacts> Server::clients() const {
  std::vector<ClientFacts> all;
  all.reserve(connections_.size());
  for (const auto& [id, connection] : connections_)
    if (connection->is_open()) all.push_back(connection->facts());
  return all;
}

void Server::add_fills(std::vector<Fill>& fills) const {
  fills.push_back({"resp_connections", connections_.size(), connections_max_});
  fills.push_back({"resp_bytes", asks_.budget().held(), asks_.budget().all_max()});
}

std::optional<ClientFacts> Server::client(std::uint64_t id) const {
  const auto found = connections_.find(id);
  if (found == connections_.end() || !found->second->is_open()) return std::nullopt;
  return found->second->facts();
}

std::size_t Server::client_count() const {
  const auto is_open = [](const auto& each) { return each.second->is_open(); };
  return static_cast<std::size_t>(std::ranges::count_if(connections_, is_open));
}

bool Server::end(std::uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return false;
  found->second->end();
  return true;
}

}  // namespace pawl::real::resp
