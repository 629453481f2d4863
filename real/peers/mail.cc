// What a host asks of its peers (Mail). The rest of Peers (real/peers/peers.h).

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <vector>

#include "core/base/member_id.h"
#include "real/base/clock.h"
#include "real/disk/members_file.h"
#include "real/peers/identity_text.h"
#include "real/peers/peers.h"

namespace pawl::real {

Lineage Peers::lineage() const {
  return {.cluster = cluster_name(kept_.known().record),
          .incarnation = kept_.known().self.number,
          .life = life_,
          .waiting = yield_reason_.empty() ? logged_birth_ : yield_reason_,
          .awaits_init = others_.awaits_init(),
          .directory_level = kept_.known().level,
          .succession = kept_.known().succession,
          .ancestry = identity::ancestry_of(kept_.known())};
}

std::optional<Error> Peers::initialize(const Initialize& order) {
  if (others_.membership().could_found() && tls_ && !is_insecure_ && order.admin.empty())
    return Error{ErrorCode::InvalidArgument,
                 "with TLS, the caller becomes the administrator, so the command needs a client certificate "
                 "(--tls-cert and --tls-key) whose common name is a valid user name"};
  if (others_.membership().could_found() && !order.admin.empty() && order.admin != init_user_)
    return Error{
        ErrorCode::PermissionDenied,
        fmt::format("user {} may not create a cluster: that needs the client certificate of the user "
                    "that the nodes' --init-user names, which is admin by default",
                    order.admin)};
  const bool is_new =
      others_.membership().could_found() && others_.membership().order() == birth::Order::None;
  if (const auto taken = others_.initialize(order.is_forced, order.admin); !taken)
    return init_error(taken.error(), others_);
  if (is_new)
    log_.info("an operator has ordered a new cluster forced={} admin={}", order.is_forced, order.admin);
  do_what_follows();
  return std::nullopt;
}

std::optional<Error> Peers::take_over(const TakeoverOrder& order) {
  const auto taken = others_.take_over(order, read_monotonic());
  do_what_follows();
  if (!taken) return takeover_error(taken.error());
  if (order.forgets)
    log_.warn("an operator has declared that the nodes of the old cluster are gone for good");
  else
    log_.warn("an operator has declared the old cluster replaced forced={} untold={}", order.is_forced,
              fmt::join(kept_.known().succession.untold_addresses(), ","));
  return std::nullopt;
}

std::optional<Error> Peers::begin_finalization() {
  const auto begun = others_.begin_finalization(host_.raft().members());
  do_what_follows();
  if (begun) return std::nullopt;
  const auto [node, is_old] = begun.error();
  // Once finalization has begun, it only waits for that node.
  const bool is_refused = is_old && kept_.known().level < kSupportedLevel;
  return Error{is_refused ? ErrorCode::InvalidArgument : ErrorCode::Overloaded,
               is_old ? fmt::format("node {} does not support feature level {}; upgrade it", node.value,
                                    kSupportedLevel)
                      : fmt::format("node {} is not connected; start it or remove it", node.value)};
}

std::optional<raft::Configuration> Peers::continue_finalization() {
  auto target = others_.continue_finalization(host_.raft());
  if (target) do_what_follows();
  return target;
}

void Peers::send(NodeId to, std::vector<std::string> frames) {
  const auto link = links_.find(node_of(to));
  // What was meant for an earlier folder of the node is none of the later one's.
  if (link != links_.end() && others_.member_at(node_of(to)) == to) link->second->send(frames);
}

void Peers::receive_now() {
  // What one says may end others.
  std::vector<std::shared_ptr<PeerReader>> greeted;
  for (const auto& [number, reader] : readers_)
    if (reader.node != kNobody) greeted.push_back(reader.connection);
  for (const auto& connection : greeted) connection->read_now();
}

bool Peers::is_connected(NodeId member) const {
  const auto link = links_.find(node_of(member));
  return link != links_.end() && link->second->is_connected();
}

std::size_t Peers::unsent_bytes(NodeId member) const {
  const auto link = links_.find(node_of(member));
  return link == links_.end() ? 0 : link->second->unsent_bytes();
}

void Peers::hang_up(NodeId member, std::string_view what) {
  std::vector<std::shared_ptr<PeerReader>> its;
  for (const auto& [number, reader] : readers_)
    if (reader.node == node_of(member)) its.push_back(reader.connection);
  refused_count_ += its.size();
  if (!its.empty()) rejections_.add(node_of(member), what, read_monotonic());
  for (const auto& connection : its) connection->end(fmt::format("invalid message: {}", what));
}

std::vector<RejectedPeer> Peers::rejected_peers() const { return rejections_.repeated(read_monotonic()); }

ClientAddresses Peers::client_addresses(NodeId member) const {
  const wire::Greeting* greeting = others_.greeting_of(node_of(member));
  if (greeting == nullptr) return {};
  return {.grpc = greeting->grpc_address, .resp = greeting->resp_address};
}

}  // namespace pawl::real
