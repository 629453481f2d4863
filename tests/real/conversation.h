#pragma once
// One session of the Redis edge without socket, disk or cluster: its node is a state machine in memory that
// answers when it is told to. For tests and the fuzzer.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/state_machine.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/session.h"
#include "real/host/activity.h"

namespace pawl::real::resp {

class Conversation final : private NodeSide, private Clients, private Touched, private scripts::Backend {
 public:
  struct Asked {
    Waiter waiter;
    node::Ask content;
    node::WhenNotLeader when_not_leader;
    node::ConnectionId pipeline = node::kAnyConnection;
  };

  /// At node 1 of three, which leads all groups.
  explicit Conversation(std::size_t groups) {
    view.self = view.node.raft.leader = NodeId{1};
    view.node.raft.role = raft::Role::Leader;
    view.groups.resize(groups);
    for (GroupStatus& group : view.groups) group.leader = view.self;
    for (const char* address : {"a:1", "b:2", "[::1]:3"})
      view.members.push_back({.id = NodeId{view.members.size() + 1},
                              .peer_address = "",
                              .client_addresses = {.grpc = "", .resp = address},
                              .is_connected = true});
  }

  /// The session takes what it can without an answer from the node. Returns what it has said meanwhile.
  std::string send(std::string_view bytes) {
    unread_ += bytes;
    std::string said;
    for (bool goes_on = true; goes_on;) {
      said += std::exchange(out_, {});
      session_->turn().grant();
      const std::size_t taken = session_->consume(unread_).bytes;
      unread_.erase(0, taken);
      goes_on = taken > 0 || session_->turn().is_wanted();
    }
    asks_.seal();
    return said + std::exchange(out_, {});
  }

  /// The same, and the node answers until nothing more is asked.
  std::string talk(std::string_view bytes) {
    std::string said = send(bytes);
    while (!asked.empty()) {
      // Queries last: nothing keeps one from seeing the changes that are under way beside it.
      std::vector<Asked> all = std::exchange(asked, {});
      for (const Asked& it : all)
        if (const auto* request = std::get_if<machine::Request>(&it.content)) answer(it, apply(*request));
      for (const Asked& it : all)
        if (const auto* query = std::get_if<machine::Query>(&it.content)) answer(it, look(*query));
      said += send("");
    }
    return said;
  }

  Session& session() { return *session_; }
  Asks& asks() { return asks_; }
  /// Bytes that the session has not taken.
  const std::string& unread() const { return unread_; }

  NodeStatus view;
  /// Whether the local replica lets GETs share a request.
  bool shares_reads = true;
  /// What the local replica reports for every key.
  std::optional<std::size_t> replica_value_size = 0;
  /// Not answered yet.
  std::vector<Asked> asked;
  /// What the node says to everything instead; with NotLeader it names the leader of `view`.
  std::optional<ErrorCode> refusal;
  /// Applied once, between a script's reads and its commit.
  std::optional<machine::Request> before_script_commit;
  /// The next commit of a script is applied, but times out.
  bool loses_script_commit = false;

 private:
  machine::Outcome apply(const machine::Request& request) {
    if (refusal) return std::unexpected(Error{*refusal, "no"});
    if (auto valid = machine::validate(request); !valid) return std::unexpected(valid.error());
    context_.index = context_.index.next();
    std::vector<machine::Outcome> outcomes;
    machine_.apply(context_, {request}, outcomes);
    return std::move(outcomes.front());
  }
  machine::Outcome look(const machine::Query& query) {
    // Nobody else would end its wait.
    if (std::holds_alternative<machine::LockAwait>(query)) {
      context_.now = context_.now + seconds(3600);
      std::vector<machine::Outcome> none;
      machine_.apply(context_, {}, none);
    }
    if (refusal) return std::unexpected(Error{*refusal, "no"});
    if (auto valid = machine::validate(query); !valid) return std::unexpected(valid.error());
    return machine_.query(query);
  }
  void answer(const Asked& it, machine::Outcome outcome) const {
    it.waiter.asker->answered(it.waiter.token, std::move(outcome), view.node.raft.leader);
  }

  Activity& activity() override { return activity_; }
  void ask(Waiter waiter, node::Ask&& content, node::WhenNotLeader when_not_leader, Origin origin) override {
    asked.push_back({waiter, std::move(content), when_not_leader, origin.pipeline});
  }
  NodeStatus status() const override { return view; }
  std::uint64_t group_count() const override { return view.groups.size(); }
  NodeId leader_of(GroupId group) const override { return view.groups[group.value].leader; }
  std::string address_of(NodeId member) const override {
    return member == kNobody ? "" : view.members[member.value - 1].client_addresses.resp;
  }
  bool can_serve() const override { return true; }
  std::optional<std::size_t> value_size(std::string_view /*space*/, std::string_view /*key*/) const override {
    return replica_value_size;
  }
  bool reads_at_once(GroupId /*group*/, std::string_view /*key*/) const override { return shares_reads; }
  scripts::Runner& script_runner() override { return script_runner_; }
  void run_scripts(const api::CallContext& /*context*/, std::vector<scripts::JobPtr> jobs,
                   scripts::Runner::Done done) override {
    scripts::Controls controls;
    std::vector<scripts::JobRun> runs;
    for (const scripts::JobPtr& job : jobs) runs.push_back({*job, kNever});
    done(scripts::run_jobs(runs, *this, controls, [] {}).finished);
  }
  /// Such a watch never starts.
  api::Cancel watch(const auth::LoginPtr& /*login*/, client::WatchSpec /*spec*/,
                    std::shared_ptr<api::ReplySink> /*sink*/) override {
    return [] {};
  }

  machine::Outcome submit(node::Ask content) override {
    if (const auto* query = std::get_if<machine::Query>(&content)) return look(*query);
    if (const auto request = std::exchange(before_script_commit, {})) std::ignore = apply(*request);
    machine::Outcome outcome = apply(std::get<machine::Request>(content));
    if (std::exchange(loses_script_commit, false)) return std::unexpected(Error{ErrorCode::TimedOut, "lost"});
    return outcome;
  }
  Instant deadline() const override { return kNever; }

  std::vector<ClientFacts> clients() const override { return {session_->facts()}; }
  std::optional<ClientFacts> client(std::uint64_t id) const override {
    return id == 1 ? std::optional(session_->facts()) : std::nullopt;
  }
  std::size_t client_count() const override { return 1; }
  const ClientCounts& counts() const override { return counts_; }
  Duration idle_max() const override { return seconds(77); }
  bool end(std::uint64_t /*id*/) override {
    session_->responder().end();
    return true;
  }
  void touched() override {}

  Activity activity_;
  machine::StateMachine machine_;
  machine::ApplyContext context_;
  ClientCounts counts_;
  scripts::Runner script_runner_;
  std::string unread_;
  std::string out_;
  Asks asks_{*this, *this, Budget(32U << 20U, 256U << 20U), false, machine::OnMissing::Create};
  std::unique_ptr<Session> session_ = std::make_unique<Session>(asks_, 1, out_, static_cast<Touched&>(*this));
};

}  // namespace pawl::real::resp
