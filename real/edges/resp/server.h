#pragma once
// The edge for Redis clients: accepts connections, and gives each its share of the loop's turns. Belongs to
// the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <memory>
#include <vector>

#include "real/base/log.h"
#include "real/edges/port/listener.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/clients.h"
#include "real/edges/resp/connection.h"
#include "real/edges/resp/node_side.h"
#include "real/host/host.h"

namespace pawl::real::api {
class Gateway;
}

namespace pawl::real::resp {

class Server final : public TurnHook, public Clients, private NodeSide {
 public:
  struct Settings {
    ListenerSettings listener;
    /// For one connection, and for all.
    std::size_t client_bytes_max = 0;
    std::size_t clients_bytes_max = 0;
    std::shared_ptr<ClientMemory> memory;
    Connection::Patience patience;
    /// Whether clients that do not say otherwise (SEQ.REDIRECT) are told where the leader is.
    bool redirects = false;
    /// Whether INCR makes a name that is not there.
    bool creates = true;
    /// Whether that name is a key instead of a sequence.
    bool creates_keys = false;
  };
  /// `acceptor` listens for clients.
  Server(Host& host, api::Gateway& gateway, boost::asio::ip::tcp::acceptor acceptor, const Settings& settings,
         const Log& log);
  ~Server() override;

  void start();
  Listener& listener() { return listener_; }
  /// Closes the port and all connections.
  void stop();
  /// Takes over the limits and the patience.
  void change(const Settings& settings);

  void before_step() override;
  void after_step(Instant now) override;
  Instant wake_at() const override;
  bool is_drained() const override;
  void add_fills(std::vector<Fill>& fills) const override;

  std::vector<ClientFacts> clients() const override;
  std::optional<ClientFacts> client(std::uint64_t id) const override;
  std::size_t client_count() const override;
  const ClientCounts& counts() const override { return counts_; }
  Duration idle_max() const override { return surroundings_.patience.idle; }
  bool end(std::uint64_t id) override;

 private:
  void ask(Waiter waiter, node::Ask&& content, node::WhenNotLeader when_not_leader, Origin origin) override {
    host_.ask(waiter, std::move(content), when_not_leader, std::move(origin));
  }
  Activity& activity() override { return host_.activity(); }
  NodeStatus status() const override { return host_.status(); }
  std::uint64_t group_count() const override { return host_.group_count(); }
  NodeId leader_of(GroupId group) const override { return host_.leader_of(group); }
  std::string address_of(NodeId member) const override { return host_.client_addresses(member).resp; }
  bool can_serve() const override { return host_.meter().can_serve(read_monotonic()); }
  std::optional<std::size_t> value_size(std::string_view space, std::string_view key) const override;
  bool reads_at_once(GroupId group, std::string_view key) const override;
  scripts::Runner& script_runner() override;
  void run_scripts(const api::CallContext& context, std::vector<scripts::JobPtr> jobs,
                   scripts::Runner::Done done) override;
  api::Cancel watch(const auth::LoginPtr& login, client::WatchSpec spec,
                    std::shared_ptr<api::ReplySink> sink) override;
  auth::Access* access() override;
  void post(const std::function<void()>& task) override;

  void on_accepted(tls::Stream stream, ConnectionTable& table);
  /// Null if there is none.
  Connection* find(std::uint64_t id) const;
  /// A view of Connection&.
  auto connections() const;
  void tell_of_leaders(Instant now);
  /// Works on those who wait now, as long as the turn lasts.
  void work(Connection::Line& line, Instant until);
  void work_on_greedy();

  Host& host_;
  api::Gateway& gateway_;
  boost::asio::any_io_executor loop_;
  Asks asks_;
  Connection::Surroundings surroundings_;
  Listener listener_;
  ClientCounts counts_;
  Instant next_check_;
  Instant next_look_for_leaders_;
  /// The leader of group 0, as subscribers know it.
  NodeId master_;
  /// Greedy ones have had their share: until then the others have the node for themselves.
  Instant greedy_from_;
};

}  // namespace pawl::real::resp
