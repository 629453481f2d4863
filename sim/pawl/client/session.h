#pragma once
// One client of pawl as its script sees it: straight calls that wait for their answers. Behind them stands
// core/client with its redirects and retries.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/client/client.h"
#include "sim/client/session.h"
#include "sim/pawl/audit/retry_audit.h"
#include "sim/pawl/oracle/guarded.h"
#include "sim/pawl/oracle/ways.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/system.h"

namespace pawl::sim {

class PawlSession final : public Session {
 public:
  using Body = std::function<void(PawlSession&)>;
  PawlSession(const Setup& setup, const ClientPlan& plan, Clients<Pawl>& clients, Body body);

  // -- for scripts --

  /// Asks, with retries where they are safe, and waits for the end of it.
  machine::Outcome ask(node::Ask ask, Duration deadline);
  machine::Outcome create(const std::string& name, const machine::SequenceParameters& parameters);
  /// With a fresh key.
  machine::Outcome reserve(const std::string& name, std::int64_t count);
  machine::Outcome reserve_with(const std::string& key, const std::string& name, std::int64_t count);
  machine::Outcome reserve_without_key(const std::string& name, std::int64_t count);
  machine::Outcome get(const std::string& name);
  /// Sends it once, to a node by choice, unchecked, past core/client; no answer in time is TimedOut.
  machine::Outcome ask_directly(node::Ask ask, Duration deadline);
  /// Sends it once, to a node by choice, past core/client. The call ends by itself, soon or at its deadline.
  void ask_and_go_on(node::Ask ask);
  /// Like ask_and_go_on(), but to this node, which is to forward the request. `kind` is zero or
  /// node::kMixesReadsAndWrites; each has its own connection.
  void pipe(HostId host, node::Ask ask, node::WhenNotLeader way = node::WhenNotLeader::Forward,
            node::ConnectionId kind = 0);
  /// Waits until all those calls have ended.
  void await_all();
  /// Of a call that newest_call() named; none until it has ended.
  const std::optional<machine::Outcome>& outcome_of(std::int64_t call) const;
  const StoreOracle& store_oracle() const;
  /// For the scripts that lose the cluster, and for those that end a run.
  const PawlOracles& oracles() const;
  const Chronicle& chronicle() const;
  const ClientPlan& plan() const { return plan_; }
  const Plan& run() const;
  /// Then the names of one request must have one root.
  bool has_groups() const { return run().options.groups > 1; }
  /// The feature level that the cluster has committed. It rises during a run that upgrades.
  FeatureLevel level() const;
  /// The highest term of this name's group on any node. Only for timing requests: no real client knows it.
  Term newest_term(const std::string& name) const;
  std::string fresh_key();
  /// A fresh key whose time lies ahead of the client's calendar by so much, or behind it.
  std::string key_at(Duration ahead);
  /// What the locks of this run protect, for all clients.
  Guarded& guarded() const;
  /// The script was told something that must never be said.
  void blame(const std::string& what);

  // -- for Clients --

  void received(RequestId request, node::ClientReply&& reply, bool is_last);
  void failed(RequestId request, Reached reached);

 protected:
  SimTime next_tick() const override;
  void tick() override;

 private:
  node::WhenNotLeader choose_way();
  std::size_t begin_unawaited(const node::Ask& ask);
  void send_unawaited(std::size_t record, HostId host, PawlRequest&& content);
  void pump();
  void go_on_if_done();
  machine::Outcome die(std::size_t record);
  void end_call(std::size_t record, const machine::Outcome& outcome, std::uint32_t attempts);
  void end_direct(machine::Outcome outcome);
  bool end_unawaited(RequestId request, machine::Outcome&& outcome);
  void end_late_ones();
  void send(client::Send&& send);
  Now clock() const;

  ClientPlan plan_;
  Clients<Pawl>* clients_;
  client::Options options_;
  client::Client client_;
  RetryAudit retries_;
  Ways ways_;
  std::int64_t process_;
  /// The attempts of core/client by the requests that carry them.
  std::map<RequestId, client::AttemptId> attempts_;
  /// What the script waits for: the end of a call.
  std::optional<client::CallId> call_;
  std::optional<client::Done> done_;
  /// Of ask_directly: the request that the script waits for, until when, and what came of it.
  std::optional<RequestId> direct_;
  SimTime direct_until_ = kSimNever;
  /// Calls that the script does not wait for, by their requests; deadlines ascend with these.
  struct Unawaited {
    std::size_t record = 0;
    SimTime until;
  };
  std::map<RequestId, Unawaited> unawaited_;
  /// When it dies, unless the call that it waits for ends before.
  SimTime dies_at_ = kSimNever;
  std::optional<machine::Outcome> direct_outcome_;
  Duration wall_off_;
};

}  // namespace pawl::sim
