#pragma once
// All connections with the other members: one outgoing for sending, their incoming ones for receiving. Who is
// no member and calls gets an answer, too: it may want to become one, or not know yet that it is none any
// more. Belongs to the loop's thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/wire/frame.h"
#include "real/base/log.h"
#include "real/base/seldom.h"
#include "real/host/edge.h"
#include "real/host/host.h"
#include "real/net/acceptor.h"
#include "real/peers/membership.h"
#include "real/peers/peer_link.h"
#include "real/peers/peer_reader.h"

namespace pawl::real {

class Peers final : public Mail {
 public:
  /// `acceptor` listens for members. What they send goes to `host`, and who of them is gone; what they say of
  /// the cluster's birth goes to `membership`, and `host` begins to vote when that is done. `failed` is
  /// called when the disk does not take it.
  Peers(boost::asio::io_context& loop, const HostSettings& settings, boost::asio::ip::tcp::acceptor acceptor,
        const Log& log, Membership& membership, Host& host, std::function<void(Failure)> failed);
  ~Peers() override;

  void start();

  void send(NodeId to, std::vector<std::string> frames) override;
  void receive_now() override;
  bool is_connected(NodeId member) const override;
  void hang_up(NodeId member, std::string_view what) override;
  ClientAddresses client_addresses(NodeId member) const override;
  AddressBook follow(const raft::Configuration& newest, const raft::MembersSince& settled) override;
  std::vector<Guest> guests() const override;
  const std::vector<NodeId>& newcomers() const override { return newcomers_; }
  Lineage lineage() const override;
  std::uint64_t refused_count() const override { return refused_count_; }

  /// Tells all others, if it is news.
  void tell_of(const wire::Health& health);
  /// By member, of those who are connected.
  std::map<NodeId, wire::Health> health() const;

 private:
  /// A node that speaks to this one and is found where it says itself: it is no member, or one that knows
  /// newer members, and may have moved meanwhile.
  struct Caller {
    Address address;
    birth::Incarnation folder;
    /// It knows the cluster and was never a member.
    bool asks_in = false;
    /// As of which entry it knows the members.
    LogIndex since{};
  };
  /// The newest process that said to be a member.
  struct Newest {
    std::uint64_t life = 0;
    std::string address;
    Instant since;
  };

  void on_accepted(boost::asio::ip::tcp::socket socket);
  void received(std::uint64_t reader, wire::ReceivedEnvelope envelope);
  std::expected<void, std::string> greeted(std::uint64_t reader, NodeId from, wire::Greeting greeting);
  std::string meet_other_cluster(NodeId from, const wire::Greeting& greeting);
  /// False: it is no member, and does not ask to become one.
  bool take_greeting(std::uint64_t reader, NodeId from, wire::Greeting greeting);
  void make_way();
  /// An earlier process of a member is silent when a later one has come; if not, there are two.
  void look_for_twins(std::uint64_t reader);
  void warn_of_twins(NodeId member, const std::string& one, const std::string& other);
  /// A process with a folder that may be old has asked how far this one is: whatever earlier ones of that
  /// node have to say is worth nothing any more.
  void overtake_others(std::uint64_t reader);
  bool is_member(NodeId node) const { return membership_.addresses().contains(node); }
  bool speaks(NodeId node) const;
  bool find_cluster(NodeId from, wire::Greeting& greeting, const std::string& host);
  bool has_moved(NodeId member, const wire::Greeting& greeting, const std::string& host) const;
  bool take_caller(NodeId from, const wire::Greeting& greeting, const std::string& host);
  void look_for_stranger(NodeId from, const wire::Greeting& greeting, const std::string& host);
  void hear_members(const wire::Greeting& greeting);
  void update_links();
  std::shared_ptr<PeerLink> open_link(NodeId node, const Address& address);
  void leave_if_removed();
  NodeId member_now(NodeId node) const;
  std::string greeting_to(NodeId member);
  wire::Greeting greeting_now(NodeId member) const;
  void tell(NodeId member);
  void log_birth();
  void count_newcomers();
  void ended(std::uint64_t reader, const std::string& remote, const std::string& why);

  boost::asio::io_context& loop_;
  NodeId self_;
  ClusterId cluster_;
  ClientAddresses own_addresses_;
  Log log_;
  Acceptor acceptor_;
  Membership& membership_;
  Host& host_;
  std::function<void(Failure)> failed_;
  std::map<NodeId, std::shared_ptr<PeerLink>> links_;
  /// To those whom a new folder asks for its cluster.
  std::vector<std::shared_ptr<PeerLink>> doors_;
  std::map<NodeId, Caller> callers_;
  std::map<NodeId, ClientAddresses> client_addresses_;
  /// Which member each node is, with the folder that it last greeted with.
  std::map<NodeId, NodeId> members_;
  /// What each member was last told on the connection that it has now.
  std::map<NodeId, wire::Greeting> told_;
  struct Reader {
    std::shared_ptr<PeerReader> connection;
    /// Which folder of its node speaks there.
    birth::Incarnation folder;
    /// What that knows of its cluster's birth.
    birth::Record record{};
    /// Which process of its node speaks there, and from where: for people, and the host alone.
    std::uint64_t life = 0;
    std::string address;
    std::string host;
    /// Who it is to its cluster, which does not know its folder; kNobody: it does.
    NodeId newcomer{};
    bool hears_this_node = false;
    wire::Health health{};
  };
  std::map<std::uint64_t, Reader> readers_;
  std::vector<NodeId> newcomers_;
  std::uint64_t next_reader_ = 1;
  std::uint64_t refused_count_ = 0;
  std::uint64_t life_;
  std::map<NodeId, Newest> newest_;
  /// All processes of others, in the order in which they were first heard.
  std::map<std::uint64_t, std::uint64_t> lives_;
  /// Those that are not heard any more.
  std::set<std::uint64_t> overtaken_;
  Seldom seldom_;
  std::string logged_birth_;
  bool has_left_ = false;
  wire::Health health_;
  /// What was refused and why, so that each is logged once.
  std::set<std::string> complaints_;
};

}  // namespace pawl::real
