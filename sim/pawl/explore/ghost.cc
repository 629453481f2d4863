#include "sim/pawl/explore/ghost.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"

namespace pawl::sim::explore {

namespace {

std::string text(Slot slot) {
  return slot.command == 0 ? fmt::format("{}@-", slot.term) : fmt::format("{}@v{}", slot.term, slot.command);
}

/// More than half of the voters' disks; not the core's arithmetic.
bool is_on_quorum(const Seen& seen, NodeSet voters, std::size_t index, Slot slot) {
  int more = 0;
  for (const NodeFacts* it : seen.nodes)
    if ((unsigned{voters} >> (it->self - 1U) & 1U) != 0) more += it->disk.has(index, slot) ? 1 : -1;
  return more > 0;
}

/// By the newest committed change; at first, the founders. Whatever change comes next needs most of them,
/// too.
NodeSet voters_of(const Ghost& ghost, const Seen& seen) {
  for (std::size_t index = ghost.committed_count; index > 0; --index)
    if (ghost.committed[index].slot.voters != 0) return ghost.committed[index].slot.voters;
  return seen.founders;
}

/// Raft thesis 3.6.3: whoever leads a later term has what an earlier one committed.
std::string lacks_committed(const Ghost& ghost, const NodeFacts& leader) {
  for (std::size_t index = 1; index <= ghost.committed_count; ++index) {
    const Ghost::Committed& it = ghost.committed[index];
    if (it.by_term < leader.term && !leader.log.has(index, it.slot))
      return fmt::format("committed-entries-stay: leader {} of term {} lacks the committed entry {} ({})",
                         leader.self, leader.term, index, text(it.slot));
  }
  return {};
}

std::string observe_leader(Ghost& ghost, const NodeFacts& leader) {
  std::uint8_t& known = ghost.leaders.at(leader.term);
  if (known != 0)
    return fmt::format("one-leader-per-term: term {} had leader {}, and now {}", leader.term, known,
                       leader.self);
  known = leader.self;
  return lacks_committed(ghost, leader);
}

std::string observe_commit(Ghost& ghost, const Seen& seen, IndexedSlot committed) {
  const auto [index, slot] = committed;
  if (index <= ghost.committed_count) {
    if (ghost.committed[index].slot == slot) return {};
    return fmt::format(
        "committed-entries-stay: node {} considers {} committed at index {}, but {} was committed there",
        seen.after.self, text(slot), index, text(ghost.committed[index].slot));
  }
  if (index != ghost.committed_count + 1U)
    return fmt::format("committed-entries-stay: node {} considers {} committed before the preceding entries",
                       seen.after.self, index);
  // Raft thesis 4.3: a change is decided by the voters before it and by those after it.
  const NodeSet before = voters_of(ghost, seen);
  ghost.committed[index] = {slot, seen.after.term};
  ghost.committed_count = static_cast<std::uint8_t>(index);
  if (!is_on_quorum(seen, before, index, slot) || !is_on_quorum(seen, voters_of(ghost, seen), index, slot))
    return fmt::format(
        "commit-durable-on-quorum: node {} considers entry {} ({}) committed, but it is not durable on a "
        "quorum",
        seen.after.self, index, text(slot));
  for (const NodeFacts* it : seen.nodes)
    if (it->role == raft::Role::Leader)
      if (std::string lacks = lacks_committed(ghost, *it); !lacks.empty()) return lacks;
  return {};
}

/// What was committed stays on a quorum of disks for ever.
std::string observe_disk(const Ghost& ghost, const Seen& seen) {
  if (seen.before.disk == seen.after.disk) return {};
  for (std::size_t index = 1; index <= ghost.committed_count; ++index)
    if (!is_on_quorum(seen, voters_of(ghost, seen), index, ghost.committed[index].slot))
      return fmt::format("commit-durable-on-quorum: committed entry {} ({}) is no longer durable on a quorum",
                         index, text(ghost.committed[index].slot));
  return {};
}

/// Raft thesis 3.5: two logs that agree on one entry agree on all before it.
std::string observe_log(const Seen& seen) {
  if (seen.before.log == seen.after.log) return {};
  const Slots& one = seen.after.log;
  for (std::size_t index = one.base + 2U; index <= one.last; ++index)
    if (one.at[index].term < one.at[index - 1].term)
      return fmt::format("log-matching: the terms in node {}'s log decrease at index {}", seen.after.self,
                         index);
  for (const NodeFacts* it : seen.nodes) {
    if (it == &seen.after) continue;
    const Slots& other = it->log;
    bool agree = false;
    for (std::size_t index = std::min(one.last, other.last); index > std::max(one.base, other.base);
         --index) {
      agree = agree || one.at[index].term == other.at[index].term;
      if (agree && one.at[index] != other.at[index])
        return fmt::format("log-matching: the logs of nodes {} and {} share an entry but differ at index {}",
                           seen.after.self, it->self, index);
    }
  }
  return {};
}

/// Raft thesis 6.4: a read sees all that was acknowledged anywhere when it began.
std::string observe_reads(Ghost& ghost, const Seen& seen) {
  const NodeFacts& node = seen.after;
  if (seen.began != 0) {
    PAWL_CHECK(ghost.read_count < Ghost::kReadsMax);
    ghost.reads[ghost.read_count++] = {node.self, node.term, seen.began, ghost.committed_count};
  }
  const auto end = ghost.reads.begin() + ghost.read_count;
  auto kept = end;
  for (const ReadySeq& ready : seen.ready) {
    const auto found = std::find_if(ghost.reads.begin(), kept, [&](const Ghost::Read& it) {
      return it.node == node.self && it.seq == ready.seq;
    });
    if (found == kept) return "read: a read completed twice or was never started";
    if (ready.index < found->floor)
      return fmt::format(
          "read: node {} may serve a read at index {}, but {} was committed when the read started", node.self,
          ready.index, found->floor);
    kept = std::move(found + 1, kept, found);
  }
  // A read of a lost leadership never comes back.
  kept = std::remove_if(ghost.reads.begin(), kept, [&](const Ghost::Read& it) {
    return it.node == node.self && (node.role != raft::Role::Leader || node.term != it.term);
  });
  std::fill(kept, end, Ghost::Read{});
  ghost.read_count = static_cast<std::uint8_t>(kept - ghost.reads.begin());
  return {};
}

/// The index that a leader gives a follower without asking other voters covers the follower's latest read.
std::string observe_follower_reads(Ghost& ghost, const Seen& seen) {
  for (const NodeFacts* it : seen.nodes)
    if (it->supports_term) ghost.follower_floors.at(it->self).at(it->term) = ghost.committed_count;
  for (const NodeFacts* leader : seen.nodes) {
    for (const NodeFacts* follower : seen.nodes) {
      const std::uint8_t index = leader->read_indexes.at(follower->self);
      const std::uint8_t floor = ghost.follower_floors.at(follower->self).at(leader->term);
      if (follower != leader && index != 0 && index < floor)
        return fmt::format(
            "read: node {} may give node {} the read index {}, but {} was committed when the read arrived",
            leader->self, follower->self, index, floor);
    }
  }
  return {};
}

}  // namespace

Digest canonical(const Ghost& ghost, const Names& names) {
  Hasher hasher;
  for (const std::uint8_t leader : ghost.leaders) hasher.add(std::uint64_t{names[leader]});
  hasher.add(std::uint64_t{ghost.committed_count});
  for (std::size_t index = 1; index <= ghost.committed_count; ++index) {
    const Ghost::Committed& it = ghost.committed[index];
    hasher.add(std::uint64_t{it.slot.term} << 16U | std::uint64_t{it.slot.command} << 8U | it.by_term);
    hasher.add(std::uint64_t{it.slot.voters} << 8U | it.slot.outgoing);
  }
  // Reads are known by node and number, so the order in which they began is no matter.
  Digest reads;
  for (std::size_t place = 0; place < ghost.read_count; ++place) {
    const Ghost::Read& it = ghost.reads[place];
    reads = reads.plus(Hasher()
                           .add(std::uint64_t{names[it.node]})
                           .add(std::uint64_t{it.term})
                           .add(std::uint64_t{it.seq})
                           .add(std::uint64_t{it.floor})
                           .finish());
  }
  for (std::size_t node = 1; node < ghost.follower_floors.size(); ++node) {
    const auto& floors = ghost.follower_floors.at(node);
    if (std::ranges::max(floors) == 0) continue;
    Hasher of_node;
    for (const std::uint8_t floor : floors) of_node.add(std::uint64_t{floor});
    reads = reads.plus(of_node.add(std::uint64_t{names.at(node)}).finish());
  }
  return hasher.add(reads.high).add(reads.low).finish();
}

std::string observe(Ghost& ghost, const Seen& seen) {
  const NodeFacts& node = seen.after;
  if (node.role == raft::Role::Leader && seen.before.role != raft::Role::Leader)
    if (std::string wrong = observe_leader(ghost, node); !wrong.empty()) return wrong;
  if (std::string wrong = observe_log(seen); !wrong.empty()) return wrong;
  for (const IndexedSlot& it : seen.committed)
    if (std::string wrong = observe_commit(ghost, seen, it); !wrong.empty()) return wrong;
  if (std::string wrong = observe_disk(ghost, seen); !wrong.empty()) return wrong;
  if (seen.has_follower_reads)
    if (std::string wrong = observe_follower_reads(ghost, seen); !wrong.empty()) return wrong;
  return observe_reads(ghost, seen);
}

}  // namespace pawl::sim::explore
