#pragma once
// Maelstrom's protocol on the standard input and output of one node.

#include <cstdint>
#include <deque>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/programs/maelstrom/storm_watch.h"
#include "sim/programs/workloads/message.h"

namespace pawl::sim::external {

class NodeChannel {
 public:
  /// How the program has broken the protocol.
  struct Breach {
    /// Follows the name of the node.
    std::string what;
    std::string evidence;
  };

  /// `node` counts from 0. `topology` is empty if the workload has none, and must outlive this.
  /// `extra_time` is added to the time that the node has for each message of its setup.
  NodeChannel(std::uint32_t node, std::uint32_t node_count, std::string_view topology, Duration extra_time)
      : node_(node), node_count_(node_count), topology_(topology), extra_time_(extra_time) {}

  void deliver(Message message) { inbox_.push_back(std::move(message)); }
  /// A new process has started, and gets `init`.
  void start(Instant now, bool is_first_of_run);
  /// The lines that the program may read now.
  std::string take_input();
  /// Takes what the program has printed. Returns the messages that it has sent to others.
  std::expected<std::vector<Message>, Breach> read(std::string_view output, Instant now);

  /// By then the program must have answered `init` or `topology`.
  Instant deadline() const { return deadline_; }
  Breach missed_deadline();
  /// A fault has held the program up.
  void drop_deadline() {
    has_deadlines_ = false;
    deadline_ = kNever;
  }

 private:
  enum class Phase : std::uint8_t { New, Init, Topology, Ready };
  void begin_phase(Phase phase, Instant now);

  std::uint32_t node_;
  std::uint32_t node_count_;
  std::string_view topology_;
  Duration extra_time_;
  Phase phase_ = Phase::New;
  bool has_deadlines_ = false;
  Instant deadline_ = kNever;
  bool has_contacted_peer_ = false;
  std::deque<Message> inbox_;
  std::string partial_line_;
  StormWatch storm_watch_;
};

}  // namespace pawl::sim::external
