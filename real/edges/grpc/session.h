#pragma once
// The real host of core/client: sends its attempts over links, reads the clocks, and tells who began a call
// how it ended. Belongs to one thread; nothing happens outside turn().
//
// A request goes straight to the leader if the leader's address works from here. Otherwise the node that
// named the leader is asked to forward it, so one reachable node is enough.

#include <grpcpp/completion_queue.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/client/client.h"
#include "real/base/random_choices.h"
#include "real/edges/grpc/address_probe.h"
#include "real/edges/grpc/link.h"

namespace pawl::real::api {

class Session final : LinkEvents {
 public:
  struct Settings {
    /// Nodes that may be asked, as "host:port"; at least one. Others are learned from their hints.
    std::vector<std::string> endpoints;
    Duration attempt_timeout = milliseconds(1000);
  };

  explicit Session(const Settings& settings);
  ~Session();

  /// Takes up a call; `done` hears within some later turn() how it ended, exactly once.
  void begin(client::Call call, std::function<void(client::Done)> done);

  /// Does what is due, and waits for more until something happened or `until` has come.
  void turn(Instant until);

  /// A fresh idempotency key.
  std::string make_key();

  /// Calls that have not ended.
  std::uint64_t call_count() const { return client_.call_count(); }

  /// Whether any node has said anything since a call began while none was under way.
  bool was_answered() const { return was_answered_; }

  /// What went wrong on the way to nodes, one sentence a node; empty: nothing.
  std::string troubles() const;

 private:
  void answered(NodeId endpoint, const v1::Answer& answer) override;
  void failed(NodeId endpoint, std::uint64_t attempt, client::Sent sent) override;
  /// Sends and tells what is to be sent and told; returns how many calls have ended.
  std::size_t act();
  /// When the client is to be woken; with thousands of calls their timers are late, by 100 ms at most.
  Instant wake_at() const;
  Link& link_to(NodeId endpoint);
  NodeId endpoint_of(const std::string& address);
  /// The endpoint at a leader's address, as named by `source`, if it is usable. If not, starts to probe it.
  std::optional<NodeId> follow_hint(NodeId source, const std::string& address);
  void transmit(NodeId endpoint, std::uint64_t id, const client::Content& content);

  Duration attempt_timeout_;
  RandomChoices choices_;
  std::vector<std::string> addresses_;  // of endpoint n at n - 1
  client::Client client_;
  grpc::CompletionQueue queue_;
  std::map<NodeId, std::unique_ptr<Link>> links_;
  /// Endpoints that have failed or owe a response, and the time from which hints to them are not followed.
  std::map<NodeId, Instant> unreachable_from_;
  std::map<std::string, AddressProbe> probes_;
  /// By the numbers of the calls.
  std::unordered_map<std::uint64_t, std::function<void(client::Done)>> waiting_;
  Instant woken_at_;
  bool was_answered_ = false;
};

/// The outcome of one call, waited for.
machine::Outcome call_and_wait(Session& session, client::Call call);

}  // namespace pawl::real::api
