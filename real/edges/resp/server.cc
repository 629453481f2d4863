#include "real/edges/resp/server.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <ranges>
#include <utility>
#include "real/api/gateway.h"

#include "core/machine/commit/ledger.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/key_table.h"
#include "real/base/clock.h"
#include "real/edges/resp/topology.h"
#include "real/redis/key_command.h"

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
constexpr Duration kLeaderLookInterval = milliseconds(2);
/// The refusal is Redis's own, after which its clients connect again.
constexpr PortKind kRedisPort{"Redis", "--resp", tls::Protocol::Redis, "resp_connections",
                              "-ERR max number of clients reached\r\n"};

}  // namespace

auto Server::connections() const {
  return listener_.connections().by_id() | std::views::transform([](const auto& it) -> Connection& {
           return static_cast<Connection&>(*it.second);
         });
}

Connection* Server::find(std::uint64_t id) const {
  const auto& all = listener_.connections().by_id();
  const auto found = all.find(id);
  return found == all.end() ? nullptr : static_cast<Connection*>(found->second.get());
}

Server::Server(Host& host, api::Gateway& gateway, boost::asio::ip::tcp::acceptor acceptor,
               const Settings& settings, const Log& log)
    : host_(host),
      gateway_(gateway),
      loop_(acceptor.get_executor()),
      asks_(*this, *this, Budget(settings.client_bytes_max, settings.clients_bytes_max, settings.memory),
            settings.redirects, settings.creates ? machine::OnMissing::Create : machine::OnMissing::Refuse,
            settings.creates_keys),
      listener_(std::move(acceptor), kRedisPort, settings.listener, log,
                std::bind_front(&Server::on_accepted, this)) {
  surroundings_.patience = settings.patience;
}

Server::~Server() { stop(); }

void Server::stop() {
  listener_.stop();
  for (const auto& connection : listener_.connections().all()) connection->close();
}

void Server::start() { listener_.start(); }

void Server::change(const Settings& settings) {
  listener_.set_limit(settings.listener.connections_max, settings.listener.watch_room);
  surroundings_.patience = settings.patience;
  asks_.budget().set_limits(settings.client_bytes_max, settings.clients_bytes_max);
}

scripts::Runner& Server::script_runner() { return gateway_.script_runner(); }

auth::Access* Server::access() { return &gateway_.access(); }

void Server::post(const std::function<void()>& task) { boost::asio::post(loop_, task); }

void Server::run_scripts(const api::CallContext& context, std::vector<scripts::JobPtr> jobs,
                         scripts::Runner::Done done) {
  gateway_.run_scripts(context, std::move(jobs),
                       [loop = loop_, done = std::move(done)](std::vector<scripts::FinishedJob> finished) {
                         boost::asio::post(loop, [done, finished = std::move(finished)]() mutable {
                           done(std::move(finished));
                         });
                       });
}

api::Cancel Server::watch(const auth::LoginPtr& login, client::WatchSpec spec,
                          std::shared_ptr<api::ReplySink> sink) {
  return gateway_.watch_as_any_user({.login = login}, std::move(spec), std::move(sink));
}

void Server::on_accepted(tls::Stream stream, ConnectionTable& table) {
  surroundings_.now = read_monotonic();
  ++counts_.connections;
  counts_.gave_way = table.evicted_count();
  const auto connection = std::make_shared<Connection>(std::move(stream), asks_, table, surroundings_);
  table.add(connection);
  connection->start();
}

std::optional<std::size_t> Server::value_size(std::string_view space, std::string_view key) const {
  const std::string_view root = space.empty() ? machine::root_of(key) : space;
  const node::Group& group = host_.group(group_of_slot(machine::slot_of_root(root), group_count()));
  if (group.raft().is_hollow() || is_catching_up(group.raft())) return std::nullopt;
  // Small values need no room in the window, and this lookup could not overlap its cache misses with others.
  if (group.machine().keys().usage().evictable_bytes == 0) return 0;
  const store::Version* version = group.machine().keys().find(space, key);
  return version == nullptr ? 0 : version->stored_size();
}

bool Server::reads_at_once(GroupId group, std::string_view key) const {
  const node::Group& replica = host_.group(group);
  if (replica.raft().is_hollow()) return false;
  const machine::StateMachine& state = replica.machine();
  if (state.ledger().has_holds() && state.hold_before(value_read(key)) != 0) return false;
  if (state.keys().usage().evictable_bytes == 0) return true;
  const store::Version* version = state.keys().find("", key);
  return version == nullptr || !version->is_cold();
}

void Server::work(Connection::Line& line, Instant until) {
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
  if (now < next_check_) return;
  next_check_ = now + kCheckInterval;
  asks_.left_lines().ask_again();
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
  for (Connection& connection : connections()) connection.session().switch_master(texts);
}

Instant Server::wake_at() const {
  Instant check_at = asks_.left_lines().is_done() ? kNever : next_check_;
  if (asks_.are_leaders_awaited()) check_at = std::min(check_at, next_look_for_leaders_);
  if (host_.is_full()) return check_at;
  if (!surroundings_.waiting.empty()) return Instant{};
  return surroundings_.greedy.empty() ? check_at : std::min(check_at, greedy_from_);
}

bool Server::is_drained() const { return std::ranges::all_of(connections(), &Connection::is_idle); }

std::vector<ClientFacts> Server::clients() const {
  std::vector<ClientFacts> all;
  all.reserve(listener_.connections().size());
  for (const Connection& connection : connections())
    if (connection.is_open()) all.push_back(connection.facts());
  return all;
}

void Server::add_fills(std::vector<Fill>& fills) const {
  fills.push_back(listener_.fill());
  fills.push_back({"resp_bytes", asks_.budget().held(), asks_.budget().all_max()});
}

std::optional<ClientFacts> Server::client(std::uint64_t id) const {
  const Connection* connection = find(id);
  if (connection == nullptr || !connection->is_open()) return std::nullopt;
  return connection->facts();
}

std::size_t Server::client_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(connections(), &Connection::is_open));
}

bool Server::end(std::uint64_t id) {
  Connection* connection = find(id);
  if (connection != nullptr) connection->leave();
  return connection != nullptr;
}

}  // namespace pawl::real::resp
