#pragma once
// The clients of the ready-made workloads. They send each operation to a random node.

#include <array>
#include <map>
#include <span>
#include <string>

#include "sim/client/plain_session.h"
#include "sim/scenario/plain_plan.h"
#include "sim/workload/operation.h"

namespace pawl::sim {

inline constexpr PlainKnob kRequestTimeoutKnob{"request_timeout_ms", 200};

enum class OperationMix : std::uint8_t { Mixed, Reads, Writes, Cas };

template <class S, Workload kWorkload>
class WorkloadClient {
 public:
  explicit WorkloadClient(PlainSession<S>& session) : session_(session) {
    // A minimised run should still mix operations and nodes, without spending choices on that.
    for (const char* label : {"workload.node", "workload.key", "workload.op"})
      session_.choices().vary_quiet(label);
  }

  void run(OperationMix operations) {
    for (session_.think(); session_.goes_on(); session_.think()) {
      if constexpr (kWorkload == Workload::Lock) {
        lock_and_unlock();
      } else {
        const Operation operation = draw(operations);
        perform(random_node(), operation);
      }
    }
  }

  /// Returns once the system has served an update.
  void probe() {
    if constexpr (kWorkload == Workload::Lock) {
      release(INT64_MAX);
    } else {
      for (HostId node{1}; !perform(node, draw(OperationMix::Writes)); node = after(node))
        session_.sleep(kRetryDelay);
    }
  }

  /// Reads each key from each node, until at least one node has served it.
  void read_all() {
    if (kWorkload == Workload::Lock) return;
    for (const char* key : keys()) {
      for (bool is_served = false; !is_served; session_.sleep(kRetryDelay))
        for (HostId node{1}; node.value <= session_.run().hosts; node = node.next())
          is_served = perform(node, {.op = Op::Read, .key = key}) || is_served;
    }
  }

 private:
  static constexpr Duration kRetryDelay = milliseconds(10);
  static constexpr std::array<const char*, 4> kKeys{"", "a", "b", "c"};

  static std::span<const char* const> keys() {
    const std::span<const char* const> all = kKeys;
    return kWorkload == Workload::KeyValue ? all.subspan(1) : all.first(1);
  }
  HostId random_node() {
    return HostId{1 + session_.choices().choose("workload.node", session_.run().hosts)};
  }
  HostId after(HostId node) const { return HostId{1 + node.value % session_.run().hosts}; }
  std::int64_t unique_value() { return static_cast<std::int64_t>(session_.history().calls().size()) + 1; }

  Operation draw(OperationMix operations) {
    const std::string key = keys()[session_.choices().choose("workload.key", keys().size())];
    if (operations == OperationMix::Reads ||
        (operations != OperationMix::Writes && session_.choices().choose("workload.op", 2) == 0))
      return {.op = Op::Read, .key = key};
    if (kWorkload == Workload::Counter) return {.op = Op::Add, .value = 1};
    if (kWorkload == Workload::Set) return {.op = Op::Add, .value = unique_value()};
    if (operations == OperationMix::Cas && last_seen_.contains(key))
      return {.op = Op::Cas, .key = key, .value = unique_value(), .expected = last_seen_[key]};
    return {.op = Op::Write, .key = key, .value = unique_value()};
  }

  std::expected<Response, NoReply> send(HostId node, const Operation& operation) {
    return session_.call(node, operation, milliseconds(session_.run().knob(kRequestTimeoutKnob.name)));
  }

  /// Sends the operation once and records its outcome. Returns whether it succeeded.
  bool perform(HostId node, const Operation& operation) {
    const std::size_t call = session_.begins(operation);
    const auto response = send(node, operation);
    if (response && response->is_ok) {
      session_.ends(call, *response);
      const auto seen = operation.op == Op::Read ? response->value : std::optional(operation.value);
      if (seen) last_seen_[operation.key] = *seen;
      return true;
    }
    if (response || response.error() == NoReply::Unreached)
      session_.fails(call);
    else
      session_.times_out(call);
    return false;
  }

  /// Leaves no outcome unknown, because the checker could explain a double grant with an unknown release.
  void lock_and_unlock() {
    const Operation acquire{.op = Op::Acquire, .value = unique_value()};
    const std::size_t call = session_.begins(acquire);
    const auto response = send(random_node(), acquire);
    if (!response || !response->is_ok) {
      if (!response && response.error() != NoReply::Unreached) release(acquire.value);
      return session_.fails(call);
    }
    session_.ends(call, *response);
    session_.think();
    const std::size_t unlock = session_.begins({.op = Op::Release, .value = acquire.value});
    release(acquire.value);
    session_.ends(unlock, {});
  }

  void release(std::int64_t owner) {
    for (HostId node = random_node();; node = after(node)) {
      const auto response = send(node, {.op = Op::Release, .value = owner});
      if (response && response->is_ok) return;
      session_.sleep(kRetryDelay);
    }
  }

  PlainSession<S>& session_;
  std::map<std::string, std::int64_t> last_seen_;
};

}  // namespace pawl::sim
