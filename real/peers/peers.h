#pragma once
// All connections with the other nodes: one outgoing for sending, their incoming ones for receiving. Whom
// they are with, and what counts of that, core/identity/acquaintances.h decides; here it is carried, kept and
// logged. Belongs to the loop's thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/identity/acquaintances.h"
#include "core/wire/frame.h"
#include "real/base/log.h"
#include "real/base/seldom.h"
#include "real/host/edge.h"
#include "real/host/host.h"
#include "real/net/acceptor.h"
#include "real/peers/host_resolver.h"
#include "real/peers/kept_cluster.h"
#include "real/peers/peer_link.h"
#include "real/peers/peer_reader.h"
#include "real/peers/rejections.h"
#include "real/tls/handshaker.h"

namespace pawl::real {

class Peers final : public Mail {
 public:
  /// `acceptor` listens for members. What they send goes to `host`, and who of them is gone; what is learned
  /// of the cluster goes to `kept`, and `host` begins to vote when that has begun. `failed` is called when
  /// the disk does not take it, or the node must not go on.
  Peers(boost::asio::io_context& loop, const HostSettings& settings, boost::asio::ip::tcp::acceptor acceptor,
        const Log& log, KeptCluster& kept, Host& host, std::function<void(Failure)> failed,
        std::shared_ptr<tls::Credentials> tls = nullptr);
  ~Peers() override;

  void start();

  void send(NodeId to, std::vector<std::string> frames) override;
  void receive_now() override;
  bool is_connected(NodeId member) const override;
  std::size_t unsent_bytes(NodeId member) const override;
  void hang_up(NodeId member, std::string_view what) override;
  ClientAddresses client_addresses(NodeId member) const override;
  AddressBook follow(const raft::Configuration& newest, const raft::MembersSince& settled) override;
  std::vector<Guest> guests() const override { return others_.guests(); }
  const std::vector<NodeId>& newcomers() const override { return others_.newcomers(); }
  Lineage lineage() const override;
  const std::string& yield_reason() const override { return yield_reason_; }
  bool delays_serving() const override { return others_.delays_serving(); }
  std::uint64_t refused_count() const override { return refused_count_; }
  std::vector<RejectedPeer> rejected_peers() const override;
  std::optional<Error> initialize(const Initialize& order) override;
  std::optional<Error> take_over(const TakeoverOrder& order) override;
  std::optional<Error> begin_finalization() override;
  std::optional<raft::Configuration> continue_finalization() override;

  /// Tells all others, if it is news.
  void tell_of(const wire::Health& health);
  /// By member, of those who are connected.
  std::map<NodeId, wire::Health> health() const { return others_.health(); }

 private:
  using Connection = identity::Connection;
  struct Reader {
    std::shared_ptr<PeerReader> connection;
    /// Where it calls from, and that with what else tells people who it is.
    std::string host;
    std::string address;
    /// Which process of which node speaks there; kNobody: it has not greeted.
    NodeId node{};
    std::uint64_t life = 0;
    /// See Acquaintances::rivals(); `node` is then kNobody.
    bool is_from_other_cluster = false;
  };
  /// The newest process that said to be a node.
  struct Newest {
    std::uint64_t life = 0;
    std::string address;
    Instant since;
  };

  struct TakeoverConnection {
    std::shared_ptr<PeerLink> link;
    /// What was last said on it.
    wire::Greeting told{};
  };

  // peers.cc: what comes in, and what follows from it.
  void on_accepted(tls::Stream stream);
  void make_way();
  std::expected<void, std::string> greeted(Connection connection, const wire::Greeting& greeting);
  void received(Connection connection, wire::ReceivedEnvelope envelope);
  void ended(Connection connection, const std::string& remote, const std::string& why);
  void do_what_follows();
  void update_links();
  std::shared_ptr<PeerLink> open_link(NodeId node, const Address& address);
  std::string greeting_to(NodeId node);
  void tell_news();
  void update_takeover_links();
  std::string greeting_on(const identity::TakeoverLink& link);
  void log_takeover(const identity::Succession& before) const;
  void time_listening();
  void log_birth();
  void log_rivals();
  void explain_yielding();

  // twins.cc: what people are told of two machines with one number.
  void note_process(Reader& speaker, const wire::Greeting& greeting);
  void look_for_twins(const Reader& speaker);
  void look_for_stranger(const Reader& speaker, const wire::Greeting& greeting);
  void warn_of_twins(NodeId node, const std::string& one, const std::string& other);

  boost::asio::io_context& loop_;
  NodeId self_;
  ClusterId cluster_;
  Log log_;
  std::shared_ptr<tls::Credentials> tls_;
  tls::Handshaker handshaker_;
  Acceptor acceptor_;
  KeptCluster& kept_;
  Host& host_;
  std::function<void(Failure)> failed_;
  std::uint64_t life_;
  bool is_insecure_;
  std::string init_user_;
  identity::Acquaintances others_;
  boost::asio::steady_timer listening_timer_;
  HostResolver resolver_;
  bool has_begun_;
  bool has_left_ = false;
  std::map<NodeId, std::shared_ptr<PeerLink>> links_;
  /// To those whom a new folder asks for its cluster.
  std::vector<std::shared_ptr<PeerLink>> doors_;
  std::map<identity::TakeoverLink, TakeoverConnection> takeover_links_;
  /// What each node was last told on the connection that it has now.
  std::map<NodeId, wire::Greeting> told_;
  wire::Health health_;
  std::map<Connection, Reader> readers_;
  Connection last_reader_;
  std::uint64_t refused_count_ = 0;
  Rejections rejections_;
  std::map<NodeId, Newest> newest_;
  Seldom seldom_;
  std::string logged_birth_;
  std::string yield_reason_;
  /// As last logged: the cluster to which this node yields with its nodes, and all nodes of rivals.
  std::pair<std::string, std::vector<NodeId>> yielded_to_;
  std::set<std::pair<std::string, NodeId>> rival_nodes_;
  /// What was refused and why, so that each is logged once.
  std::set<std::string> complaints_;
};

}  // namespace pawl::real
