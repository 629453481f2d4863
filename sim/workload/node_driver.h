#pragma once
// Turns the callbacks of a WorkloadNode into the step function that the simulator calls.

#include <memory>
#include <utility>
#include <vector>

#include "sim/workload/node.h"

namespace pawl::sim {

template <class S, class UserNode>
class NodeDriver {
 public:
  using Base = typename UserNode::NodeBase;

  explicit NodeDriver(const Boot<S>& boot) : node_(std::make_unique<UserNode>()) {
    node_->self_ = boot.host;
    node_->plan_ = &boot.plan;
    node_->now_ = boot.now;
    node_->disk_ = boot.image.state;
  }

  Effects<S> step(Now now, const std::vector<Input<S>>& inputs, Choices& choices) {
    node_->now_ = now;
    node_->choices_ = &choices;
    if (!std::exchange(has_started_, true)) node_->on_start();
    for (const Input<S>& input : inputs) {
      if (const auto* request = std::get_if<Requested<S>>(&input))
        node_->on_request(request->request, request->content);
      if (const auto* received = std::get_if<Received<S>>(&input))
        node_->on_message(received->from, received->message);
      if (const auto* written = std::get_if<Written>(&input)) complete_writes(written->number);
    }
    fire_timers(now.monotonic);
    return take_effects();
  }

  Standing standing() const { return has_started_ ? node_->standing() : Standing{}; }
  std::string describe() const { return node_->describe(); }
  /// Covers the described state and everything that the node has sent.
  Digest fingerprint() const { return Hasher(outputs_).add(describe()).finish(); }

 private:
  void complete_writes(std::uint64_t number) {
    while (!node_->writes_.empty() && node_->writes_.front().number <= number) {
      auto write = std::move(node_->writes_.front());
      node_->writes_.pop_front();
      node_->disk_ = std::move(write.state);
      if (write.on_durable) write.on_durable();
    }
  }

  /// Timers that these callbacks set fire in a later step, even without a delay.
  void fire_timers(Instant now) {
    std::vector<std::function<void()>> due;
    auto& timers = node_->timers_;
    for (auto it = timers.begin(); it != timers.end() && it->first <= now; it = timers.erase(it))
      due.push_back(std::move(it->second));
    for (const auto& callback : due) callback();
  }

  Effects<S> take_effects() {
    Effects<S> effects;
    if (std::exchange(submitted_, node_->write_count_) != node_->write_count_)
      effects.write = Write<S>{submitted_, true, {node_->writes_.back().state}};
    for (auto& [to, message] : std::exchange(node_->outbox_, {})) {
      outputs_.add(to.value).add(S::words_of(message));
      effects.send.push_back({to, std::move(message)});
    }
    for (auto& [request, response] : std::exchange(node_->responses_, {})) {
      outputs_.add(request.value).add(std::uint64_t{response.is_ok}).add(response.value);
      for (const std::int64_t element : response.elements) outputs_.add(element);
      effects.answer.push_back({request, std::move(response)});
    }
    if (!node_->timers_.empty()) effects.wake_at = node_->timers_.begin()->first;
    return effects;
  }

  /// On the heap, so that callbacks can capture `this`.
  std::unique_ptr<Base> node_;
  bool has_started_ = false;
  std::uint64_t submitted_ = 0;
  Hasher outputs_;
};

}  // namespace pawl::sim
