#pragma once
// A folder that may be an old copy was put back from a backup, or has moved. What its member has promised
// since then nobody here knows; so it asks all the others how far they are, and is silent until they have
// answered (core/raft/returning.cc). A copy is no witness for another: if copies are a majority of the
// voters, all that hold an acknowledged entry may be gone, so only an operator can let them go on.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/raft/entry.h"
#include "core/raft/memberships.h"

namespace pawl::raft {
class Raft;
}  // namespace pawl::raft

namespace pawl::node {

struct FromPeer;

/// How far a member is: its term, and what its disk holds.
struct Reached {
  Term term;
  raft::LogPosition last;
  /// Who belongs to the group: for certain, and by the end of its log.
  raft::MembersSince settled;
  raft::MembersSince newest;
  /// Its data directory is a copy that may still lack what it has promised.
  bool is_copy = false;
};

struct HowFar {
  /// Of the process that asks, and one more when it asks again; an answer repeats it.
  std::uint64_t life = 0;
  /// None: a question.
  std::optional<Reached> reached;
};

/// Whether the sender asks. Hosts then drop whatever earlier processes of that member still say: what those
/// acknowledged may be gone.
bool asks_how_far(const FromPeer& input);

/// Waits for this member's answer, and for others who belong to the group by then.
struct FolderInQuestion {
  /// If both are empty, all have answered, and it takes part again.
  std::vector<NodeId> awaited;
  /// These voters are copies and a majority, so it waits for ConfirmCopy.
  std::vector<NodeId> copies{};
};

class Inquiry {
 public:
  /// `stored_nodes`: as in Options.
  explicit Inquiry(std::uint64_t life, std::vector<NodeId> stored_nodes = {})
      : life_(life), stored_nodes_(std::move(stored_nodes)) {}

  /// Everybody has answered. What this member's earlier processes acknowledged may have counted until then,
  /// for entries that were still on their way to the disks of those who answered first; from now on it does
  /// not. So all are asked once more. False if they were.
  bool begin_second_round();
  HowFar question() const { return {.life = life_, .reached = std::nullopt}; }
  static HowFar answer_to(const HowFar& question, const raft::Raft& raft);
  void hear(NodeId from, const HowFar& answer);
  /// That member has spoken to this one, of whatever.
  void notice(NodeId member);

  /// Who has still to answer, ascending. Whoever voted in a majority that counted this member is among those
  /// whom it asks.
  std::vector<NodeId> awaited(const raft::Raft& raft) const;
  /// Those, and whoever else has spoken and not answered, ascending. All whom the copy names may have been
  /// replaced since; then only a stranger can say who belongs to the group.
  std::vector<NodeId> to_ask(std::vector<NodeId> awaited) const;
  /// Once for each time that those are asked: who is asked again, though it has answered. Whom it named may
  /// have lost its folder, and only a later answer says that it belongs to the group no more.
  std::vector<NodeId> to_ask_again();
  /// For a member that is a copy, once all have answered: the copies, ascending, if they are a majority of
  /// any voters that may have committed an entry. Otherwise it is empty.
  std::vector<NodeId> majority_of_copies(const raft::Raft& raft) const;
  /// The latest term and the newest end of a log that anybody has told.
  Term term() const;
  raft::LogPosition last() const;

 private:
  /// The newest configuration that is known to be committed, and all newer ones.
  std::vector<raft::Configuration> configurations(const Reached& own) const;

  std::uint64_t life_;
  std::vector<NodeId> stored_nodes_;
  bool is_second_round_ = false;
  std::uint64_t times_asked_ = 0;
  std::map<NodeId, Reached> answers_;
  /// For each node the member as which it spoke last.
  std::map<NodeId, NodeId> speakers_;
};

}  // namespace pawl::node
