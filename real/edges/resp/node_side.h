#pragma once
// What the conversations of the Redis edge need of their node. The host is behind it; in tests and fuzzers a
// state machine in memory.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/client/watch_selection.h"
#include "core/node/effects.h"
#include "real/api/call.h"
#include "real/auth/access.h"
#include "real/host/edge.h"
#include "real/host/waiters.h"
#include "real/scripts/runner.h"

namespace pawl::real::resp {

class NodeSide {
 public:
  /// Is answered later, never within the call.
  virtual void ask(Waiter waiter, node::Ask&& content, node::WhenNotLeader when_not_leader,
                   Origin origin) = 0;
  virtual Activity& activity() = 0;
  virtual NodeStatus status() const = 0;
  virtual std::uint64_t group_count() const = 0;
  /// kNobody if this node does not know.
  virtual NodeId leader_of(GroupId group) const = 0;
  /// Where the member serves Redis clients; empty if that is not known.
  virtual std::string address_of(NodeId member) const = 0;
  /// Whether somebody leads, or will soon.
  virtual bool can_serve() const = 0;
  /// The length of a key's value in the local replica, which may lag; none without a replica.
  virtual std::optional<std::size_t> value_size(std::string_view space, std::string_view key) const = 0;
  /// Whether a GET of the key may share a request with others: by the local replica it would wait
  /// neither for a transaction nor for the disk.
  virtual bool reads_at_once(GroupId group, std::string_view key) const = 0;
  virtual scripts::Runner& script_runner() = 0;
  /// As scripts::Submission. `done` is called on the loop's thread.
  virtual void run_scripts(const api::CallContext& context, std::vector<scripts::JobPtr> jobs,
                           scripts::Runner::Done done) = 0;
  /// Writes WatchReply messages to `sink`, on any thread, for as long as the login is valid. It does not
  /// check the right to read the keys.
  virtual api::Cancel watch(const auth::LoginPtr& login, client::WatchSpec spec,
                            std::shared_ptr<api::ReplySink> sink) = 0;

  // A node without access control needs none of these.
  virtual auth::Access* access() { return nullptr; }
  /// Runs `task` later on the loop's thread. Thread-safe.
  virtual void post(const std::function<void()>& /*task*/) {}

 protected:
  ~NodeSide() = default;
};

}  // namespace pawl::real::resp
