#pragma once
// One coordinator and four groups, between which a story moves each message by hand. A group is one state
// machine, because its log hides the replicas. The keys a, b, c and d are in different groups.
//
//   begin NAME STEP...   a client sends a request (tests/commit/text.h)
//   deliver [N...]       these messages, or all current ones, are executed and answered
//   run [quiet]          delivers until no message is left
//   lose N               the coordinator times out, and the message is gone
//   delay N              the coordinator times out, and the message can still be delivered
//   lose-reply N         the message is executed, and the coordinator times out
//   repeat N             a delivered message is executed once more
//   crash                the coordinator restarts; its messages stay
//   tick [SECONDS]       time passes, and leaders look for unfinished transactions
//   show                 the state of each group
//   copy GROUP           keeps the group's current state
//   recover              `pawld recover` with the kept states and the current ones of the other groups

#include <map>
#include <string>
#include <vector>

#include "core/node/commit/coordinator.h"
#include "tests/raft/story.h"

namespace pawl::commit::story {

using raft::story::Command;

class Environment {
 public:
  Environment();
  std::string run(const Command& command);

 private:
  struct Message {
    GroupId group;
    node::Ask content;
    /// None once nobody waits for the response.
    std::optional<ClientRef> client;
    bool is_in_flight = true;
  };

  void perform(const Command& command);
  void begin(const Command& command);
  void send(GroupId group, node::FromClient request);
  std::vector<std::uint64_t> in_flight() const;
  void deliver(std::uint64_t number);
  machine::Outcome execute(const Message& message);
  void respond(std::uint64_t number, machine::Outcome outcome);
  void collect_output();
  void tick(Duration duration);
  void recover();

  node::Options options_;
  node::Coordinator coordinator_;
  std::vector<machine::StateMachine> groups_;
  std::map<std::size_t, std::vector<machine::Row>> copies_;
  std::map<std::uint64_t, Message> messages_;
  /// By group and ticket.
  std::map<std::pair<GroupId, std::uint64_t>, std::uint64_t> queued_;
  std::vector<std::string> client_names_;
  LogIndex index_;
  Duration time_ = microseconds(100);
  std::string printed_;
};

}  // namespace pawl::commit::story
