#pragma once
// The etcd port without sockets: calls go to the adapter's handlers, and its requests to a simulated node.

#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "real/edges/etcd/context.h"
#include "sim/pawl/client/session.h"

namespace pawl::etcd_sim {

namespace etcd = real::etcd;
using real::Task;

/// Runs on the fiber of a simulated client, in its time.
class SimulatedLoop final : public real::Loop {
 public:
  explicit SimulatedLoop(sim::PawlSession& me) : me_(me) {}

  void post(std::function<void()> work) override { post_after({}, std::move(work)); }
  void post_after(Duration delay, std::function<void()> work) override {
    work_.emplace(monotonic() + delay, std::move(work));
  }
  bool is_current_thread() override { return true; }
  Instant monotonic() const override { return {me_.now().ns + 1}; }
  WallTime wall() const override;

  void send(sim::HostId host, node::Ask ask, std::function<void(real::Answered)> done);
  /// Whether a node has refused a request for lack of resources since that time.
  bool was_refused_since(sim::SimTime time) const { return last_refusal_ >= time; }
  void run_until(const std::function<bool()>& is_done);

 private:
  sim::PawlSession& me_;
  std::optional<sim::SimTime> last_refusal_;
  std::multimap<Instant, std::function<void()>> work_;
  /// By call number.
  std::map<std::int64_t, std::function<void(real::Answered)>> requests_;
};

class SimulatedCall final : public etcd::Call {
 public:
  using OnResponse = std::function<void(const etcd::Message&)>;

  SimulatedCall(real::Loop& loop, OnResponse on_response)
      : changed_(loop), on_response_(std::move(on_response)) {}

  void write(const etcd::Message& request);
  void end_requests();
  void set_congested(bool is_congested);
  const etcd::Status& status() const { return status_; }

  const etcd::Metadata& metadata() const override { return metadata_; }
  Input try_read(etcd::Message& request) override;
  void send(const etcd::Message& response) override;
  void send_events(const real::api::StreamReply& response) override {
    const std::unique_ptr<etcd::Message> whole(response.message().New());
    const bool is_valid = whole->ParseFromString(response.encoded());
    PAWL_CHECK(is_valid);
    send(*whole);
  }
  void finish(const etcd::Status& status) override;
  bool is_open() const override { return is_open_; }
  bool is_congested() const override { return is_congested_; }
  real::Signal& changed() override { return changed_; }
  /// Access control is off.
  void refuse_large_requests() override { PAWL_CHECK(false); }

 private:
  etcd::Metadata metadata_;
  real::Signal changed_;
  OnResponse on_response_;
  std::deque<std::string> requests_;
  etcd::Status status_;
  bool has_all_requests_ = false;
  bool is_open_ = true;
  bool is_congested_ = false;
};

/// The adapter of one node.
class SimulatedPort final : private real::Edge {
 public:
  SimulatedPort(SimulatedLoop& loop, sim::HostId host, Choices& choices);

  etcd::Backend& backend() { return backend_; }
  /// `method` is a gRPC path without its package.
  Task<etcd::Status> serve(std::string method, SimulatedCall& call);
  Task<etcd::Status> call(std::string method, const etcd::Message& request, etcd::Message& response);

 private:
  void submit(node::Ask content, node::WhenNotLeader when_not_leader, Instant deadline,
              real::CallerPtr caller, std::function<void(real::Answered)> done) override;
  // The simulated methods need none of these.
  real::Activity& activity() override { std::abort(); }
  void status(std::function<void(real::NodeStatus)> /*done*/) override { PAWL_CHECK(false); }
  void order(real::Order /*order*/, std::function<void(real::Ordered)> /*done*/) override {
    PAWL_CHECK(false);
  }

  SimulatedLoop& loop_;
  sim::HostId host_;
  real::api::Gateway gateway_;
  real::MemoryTotal total_;
  real::Budget budget_{total_};
  etcd::Backend backend_;
};

}  // namespace pawl::etcd_sim
