#pragma once
// What a host needs of its connections to the other members.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/address.h"
#include "real/host/edge.h"

namespace pawl::real {

/// The way to the other members.
class Mail {
 public:
  virtual ~Mail() = default;
  /// May lose, delay and repeat.
  virtual void send(NodeId to, std::vector<std::string> frames) = 0;
  /// What members have sent is received now, before all that waits in the loop.
  virtual void receive_now() = 0;
  virtual bool is_connected(NodeId member) const = 0;
  virtual std::size_t unsent_bytes(NodeId member) const = 0;
  /// The member said what cannot be true: `what`. Its connection ends; it may come back.
  virtual void hang_up(NodeId member, std::string_view what) = 0;
  /// As the member told; empty before it did.
  virtual ClientAddresses client_addresses(NodeId member) const = 0;
  /// The node goes by other members: the newest ones in its log, and those that are committed. Returns where
  /// they are reached, this node among them.
  virtual AddressBook follow(const raft::Configuration& newest, const raft::MembersSince& settled) = 0;
  /// The nodes that are connected but are not members.
  virtual std::vector<Guest> guests() const = 0;
  /// Folders that the cluster does not know, of nodes that are connected now (node::GuestHeard).
  virtual const std::vector<NodeId>& newcomers() const = 0;
  virtual Lineage lineage() const = 0;
  /// Why this node must refuse all requests (Acquaintances::yields); empty if it may serve.
  virtual const std::string& yield_reason() const = 0;
  /// As Acquaintances::delays_serving.
  virtual bool delays_serving() const = 0;
  virtual std::uint64_t refused_count() const = 0;
  virtual std::vector<RejectedPeer> rejected_peers() const = 0;
  /// Returns why the node does not take the order.
  virtual std::optional<Error> initialize(const Initialize& order) = 0;
  virtual std::optional<Error> take_over(const TakeoverOrder& order) = 0;
  /// See core/identity/finalization.cc. Returns why finalization cannot begin.
  virtual std::optional<Error> begin_finalization() = 0;
  virtual std::optional<raft::Configuration> continue_finalization() = 0;
};

}  // namespace pawl::real
