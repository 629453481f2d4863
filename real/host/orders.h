#pragma once
// What operators see of the members, and what becomes of their orders: the node's own number for each node,
// and a sentence for each order that cannot be. Belongs to the loop's thread.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/identity/acquaintances.h"
#include "core/node/effects.h"
#include "core/node/member_order.h"
#include "core/node/node.h"
#include "core/raft/raft.h"

namespace pawl::real {

enum class Standing : std::uint8_t {
  Voter,
  Learner,  ///< gets the log, and has no say yet
  Leaving,  ///< votes until the change that removes it is committed
  Guest,    ///< asks to be taken in
};

using identity::Guest;
using identity::TakeoverOrder;

/// See core/identity/finalization.cc.
struct FinalizeUpgrade {};

/// See core/identity/founding.cc.
struct Initialize {
  bool is_forced = false;
  /// The user of the caller's certificate; empty if there is none.
  std::string admin{};
};

/// HandOver names a node here, not a member.
using Order = std::variant<node::MemberOrder, node::HandOver, node::SetPriority, node::MoveGroup,
                           node::SetReplicas, FinalizeUpgrade, Initialize, TakeoverOrder>;

inline constexpr const char* kCopiesAwaitOperator =
    "a majority of the voters run on copies of their data directories, so sequence values and fencing tokens "
    "could repeat. If the directories were only moved, and no node has run on an original since, run `pawl "
    "init --force`. If they may lack writes, stop the nodes and run `pawld recover --stale` on them";

struct Decision {
  /// For the node's next step. There may be one although the order is refused: then the way is made free for
  /// it.
  std::optional<node::Input> input;
  /// Overloaded: the same order may be taken later. None: it begins.
  std::optional<Error> refusal;
};
Decision decide(const Order& order, const node::Node& node, const AddressBook& addresses,
                const std::vector<Guest>& guests, const std::vector<NodeId>& reachable);

Standing standing_of(const raft::Configuration& members, NodeId node);
/// The last entry that the node has for certain; 0 if this one does not lead.
LogIndex match_of(const raft::Raft& raft, NodeId node);
/// Whether a change of members is not committed yet.
bool is_changing(const raft::Raft& raft);

}  // namespace pawl::real
