// The hosts that speak Maelstrom's protocol: the nodes, and the host of the services that they may use.

#include <fmt/format.h>

#include <map>

#include "sim/linux/base/text.h"
#include "sim/programs/maelstrom/node_channel.h"
#include "sim/programs/maelstrom/services.h"
#include "sim/programs/roles/role.h"

namespace pawl::sim::external {
namespace {

/// This is twice the time for which the supervisor lets a thread wait in one loop.
constexpr Duration kTimeOfBusyLoop = seconds(20);

/// Returns false, and leaves the message as it is, if its destination is unknown.
bool route_message(Message& message, MessageRouter& router, RoleStep& step) {
  const auto route = router.route(message);
  if (route && route->host)
    step.sent.emplace_back(*route->host, std::move(message));
  else if (route && route->request)
    step.answers.emplace_back(*route->request, std::move(message));
  return route.has_value();
}

class NodeRole final : public Role {
 public:
  using Role::Role;

  void receive(HostId from, Traffic traffic, Instant) override {
    auto& message = std::get<Message>(traffic);
    if (message.id > lost_up_to_[from]) channel_.deliver(std::move(message));
  }

  void request(RequestId request, Traffic content) override {
    auto& message = std::get<Message>(content);
    run_.router.on_request(request, message);
    channel_.deliver(std::move(message));
  }

  void reset_connections_with(HostId peer) override { lost_up_to_[peer] = run_.router.last_id(); }

  RoleStep step(Now now) override {
    now_ = now.monotonic;
    RoleStep done = Role::step(now);
    if (faults_.is_halted()) channel_.drop_deadline();
    if (now_ >= channel_.deadline()) fail_protocol(channel_.missed_deadline());
    done.host.wake_at = std::min(done.host.wake_at, channel_.deadline());
    return done;
  }

 private:
  void direct() override {
    // A power cut at the first site would lose nothing before the files are durable.
    if (host_.has_ended() || (!host_.machine().has_durable_files() && run_.faults.watches_disks())) return;
    const std::uint32_t earlier_starts = state_.start_count;
    const bool is_running = keep_running();
    if (state_.start_count != earlier_starts) channel_.start(now_, earlier_starts == 0);
    if (is_running) write_input(channel_.take_input());
  }

  void on_output(Slot, const Output& output) override {
    if (!output.process.is_endless) read_messages(output.process.standard_output);
    // A program that ends before it has read its input is refused first.
    if (output.process.end.empty()) host_.judge_signals(output.process.fatal_signals);
  }

  void read_messages(const std::string& text) {
    auto sent = channel_.read(text, now_);
    if (!sent) return fail_protocol(sent.error());
    for (Message& message : *sent)
      if (!route_message(message, run_.router, step_))
        fail_protocol(
            {"sent a message to an unknown destination",
             fmt::format("\"{}\": {}", excerpt(message.destination, 60), excerpt(message.body, 200))});
  }

  void fail_protocol(const NodeChannel::Breach& breach) { host_.fail_by_quote(breach.what, breach.evidence); }

  void refuse_wrong_command(const Output& output) override {
    if (state_.start_count == 1 && !host_.machine().command(Slot::kMain)->has_read_input() &&
        !host_.may_leave() && run_.record.findings().is_clean())
      throw CannotSimulate(fmt::format("{} {} before it read any input{}{}", setup_.node->arguments.front(),
                                       output.process.end, state_.last_words(), state_.gaps.text()));
  }

  void on_end(Slot, const ProcessOutput& output) override {
    host_.judge_signals(output.fatal_signals);
    host_.note(output.end);
    host_.judge_exit(output);
    host_.remove();
    channel_.drop_deadline();
  }

  void on_killed() override { channel_.drop_deadline(); }

  /// The simulator lets simulated time pass in what it takes for busy loops, which is not the node's fault.
  NodeChannel channel_{index_, run_.cluster.server_count, run_.cluster.nodes.value().topology,
                       kTimeOfBusyLoop* std::ssize(run_.holds.busy_loops())};
  /// The time of this step on the host's clock.
  Instant now_;
  /// The protocol has no connections, so a reset only loses what is under way: by sender, the messages up to
  /// this number.
  std::map<HostId, std::uint64_t> lost_up_to_;
};

/// It runs no program, and answers each message at once.
class ServicesRole final : public Role {
 public:
  explicit ServicesRole(const Boot& boot) : Role(boot), choices_(boot.choices) {}

  void receive(HostId, Traffic traffic, Instant) override {
    Message answer = services_(std::get<Message>(traffic), choices_);
    route_message(answer, run_.router, step_);
  }

 private:
  void direct() override {}
  void on_end(Slot, const ProcessOutput&) override {}

  Stream& choices_;
  Services services_ = make_services();
};

}  // namespace

std::unique_ptr<Role> make_node_role(const Role::Boot& boot) { return std::make_unique<NodeRole>(boot); }

std::unique_ptr<Role> make_services_role(const Role::Boot& boot) {
  return std::make_unique<ServicesRole>(boot);
}

}  // namespace pawl::sim::external
