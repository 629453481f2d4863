#pragma once
// The base class of a node that is tested with a ready-made workload (docs/simulator/own-system.md).

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sim/scenario/plain_plan.h"
#include "sim/system/system.h"
#include "sim/workload/operation.h"

namespace pawl::sim {

/// A crash destroys the object, with its timers and callbacks. The restarted node has only disk().
template <class MessageType = Nothing, class DiskType = Nothing>
class WorkloadNode {
 public:
  using NodeBase = WorkloadNode;
  using NodeMessage = MessageType;
  using NodeDisk = DiskType;

  WorkloadNode() = default;
  virtual ~WorkloadNode() = default;
  WorkloadNode(const WorkloadNode&) = delete;
  WorkloadNode& operator=(const WorkloadNode&) = delete;

  /// Called at every start. The protected functions work from here on, not in the constructor.
  virtual void on_start() {}
  virtual void on_request(RequestId request, const Operation& operation) = 0;
  virtual void on_message(HostId /*from*/, const MessageType& /*message*/) {}
  /// The state that the timeline shows and the determinism check compares.
  virtual std::string describe() const { return {}; }
  /// For faults that target the leader.
  virtual Standing standing() const { return {}; }

 protected:
  HostId self() const { return self_; }
  std::uint32_t node_count() const { return plan_->hosts; }
  Now now() const { return now_; }
  Choices& choices() const { return *choices_; }
  std::int64_t knob(std::string_view name) const { return plan_->knob(name); }

  void send(HostId to, MessageType message) {
    PAWL_CHECK(to.value >= 1 && to.value <= node_count());
    outbox_.emplace_back(to, std::move(message));
  }
  /// Sends to every node, including this one.
  void broadcast(const MessageType& message) {
    for (HostId to{1}; to.value <= node_count(); to = to.next()) send(to, message);
  }

  /// Only the first response of the node that received the request reaches the client.
  void reply(RequestId request, std::optional<std::int64_t> value = std::nullopt) {
    responses_.emplace_back(request, Response{.value = value});
  }
  void reply_elements(RequestId request, std::vector<std::int64_t> elements) {
    responses_.emplace_back(request, Response{.elements = std::move(elements)});
  }
  /// Promises that the operation never takes effect. A node that is not sure must not respond.
  void fail(RequestId request) { responses_.emplace_back(request, Response{.is_ok = false}); }

  /// The newest state that is known to be durable.
  const DiskType& disk() const { return disk_; }
  /// Replaces the disk's content atomically. Writes become durable in order.
  void store(DiskType state, std::function<void()> on_durable = {}) {
    writes_.push_back({++write_count_, std::move(state), std::move(on_durable)});
  }

  void after(Duration delay, std::function<void()> callback) {
    timers_.emplace(now_.monotonic + delay, std::move(callback));
  }

 private:
  template <class S, class UserNode>
  friend class NodeDriver;

  // Although private, this name hides a user's type of the same name in every node class.
  struct WorkloadNodeWrite {
    std::uint64_t number = 0;
    DiskType state;
    std::function<void()> on_durable;
  };

  HostId self_;
  const PlainPlan* plan_ = nullptr;
  Choices* choices_ = nullptr;
  Now now_;
  DiskType disk_{};
  std::uint64_t write_count_ = 0;
  std::deque<WorkloadNodeWrite> writes_;
  std::multimap<Instant, std::function<void()>> timers_;
  std::vector<std::pair<HostId, MessageType>> outbox_;
  std::vector<std::pair<RequestId, Response>> responses_;
};

}  // namespace pawl::sim
