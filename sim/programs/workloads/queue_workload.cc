// A queue: every element comes out once, and the queue is empty only when all have.

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

class QueueWorkload final : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

  /// More elements go in than come out, so that a fault finds some to lose.
  bool perform(Connection& connection, std::uint32_t node) override {
    if (pick(connection, "workload.op", 5) < 2) return dequeue(connection, node).is_ok();
    const std::int64_t element = next_element_++;
    const Json body{{"type", "enqueue"}, {"element", element}};
    return record(connection, node, {"enqueue", std::to_string(element)}, body).is_ok();
  }

  void finish(Connection& connection) override {
    top_up(connection);
    bool is_empty = false;
    const auto take = [&](std::uint32_t node) {
      const Response response = dequeue(connection, node);
      is_empty = response.is_ok() && member(response.body, "value").is_null();
      return response.is_ok();
    };
    // A queue that gives more than it got has repeated an element, which the checker sees.
    for (std::int64_t left = next_element_; left >= 0 && !is_empty; --left)
      if (!try_nodes(connection, 0, take)) return connection.reject(failed_final_reads("a dequeue"));
  }

 private:
  Response dequeue(Connection& connection, std::uint32_t node) {
    return record(connection, node, {"dequeue"}, {{"type", "dequeue"}}, {"value"});
  }

  std::int64_t next_element_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_queue(const WorkloadSettings& settings) {
  return std::make_unique<QueueWorkload>(settings);
}

}  // namespace pawl::sim::external
