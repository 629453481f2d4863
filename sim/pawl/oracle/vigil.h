#pragma once
// Judges after every step of a node of several groups that none of them sleeps through what it must see to:
// its timer, a leader whose process says nothing any more, a quorum that is gone, a full disk, an old folder.
// A group that is awake has Raft's own timers, so a leader that died or was cut off is replaced as soon as
// without rest. It holds while any fault stands, because it speaks of what this node was told.

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class Vigil {
 public:
  /// `options` are those of every node.
  Vigil(std::uint32_t nodes, const node::Options& options, Findings& findings)
      : findings_(&findings),
        timeout_(options.raft.election_timeout),
        room_least_bytes_(options.disk.room_least_bytes),
        watches_(nodes + 1, std::vector<Watch>(options.groups)) {}

  void booted(NodeId node);
  void stepped(const GroupsStep& step);

 private:
  struct Watch {
    /// In which it rests, and the process of its leader then; Term{0}: it is awake.
    Term term;
    std::uint64_t leaders_life = 0;
    /// Of the node, in a row, after which it had something to see to.
    std::uint64_t late_steps = 0;
  };

  /// Empty: nothing.
  std::string_view overdue(const GroupsStep& step, GroupId group, const Watch& watch) const;
  [[gnu::cold]] void object(const GroupsStep& step, GroupId group, std::string_view what) const;

  Findings* findings_;
  Duration timeout_;
  std::uint64_t room_least_bytes_;
  /// By node and group.
  std::vector<std::vector<Watch>> watches_;
};

}  // namespace pawl::sim
