#include "sim/pawl/explore/bounds.h"

#include <array>

#include "sim/system/bound_names.h"

namespace pawl::sim::explore {

namespace {

constexpr std::array kAll = {
    Bounds{.name = "small",
           .about = "one election and one entry, a crash, slow disks",
           .last_term = 2,
           .proposals = 1,
           .crashes = 1,
           .unsynced = 1},
    Bounds{.name = "figure-8",
           .about = "four terms and one entry: a majority alone must not commit an entry of an earlier term",
           .last_term = 4,
           .proposals = 1},
    Bounds{.name = "reads",
           .about = "one read concurrent with two entries and two terms",
           .last_term = 2,
           .proposals = 2,
           .reads = 1,
           .beats = 1,
           .link_messages = 1},
    Bounds{.name = "follower-reads",
           .about = "followers ask for read indexes, with one entry and two elections",
           .last_term = 3,
           .proposals = 1,
           .link_messages = 1,
           .has_follower_reads = true},
    Bounds{.name = "follower-reads-members",
           .about = "followers ask for read indexes, with one entry, one election and a change of the voters",
           .last_term = 2,
           .proposals = 1,
           .changes = 1,
           .link_messages = 1,
           .keeps_learners = true,
           .has_follower_reads = true},
    Bounds{.name = "rehearsals",
           .about = "delayed pre-vote messages, starting from empty disks",
           .is_led = false,
           .last_term = 2,
           .link_messages = 1,
           .has_rehearsals = true},
    Bounds{.name = "compaction",
           .about = "logs are compacted as soon as all nodes have an entry; one duplicated message",
           .last_term = 2,
           .proposals = 2,
           .duplicates = 1,
           .beats = 2,
           .link_messages = 1,
           .compacts = true},
    Bounds{.name = "members",
           .about = "one or two voters are removed, concurrently with one entry and two elections",
           .last_term = 3,
           .proposals = 1,
           .changes = 1,
           .link_messages = 1},
    Bounds{.name = "learners",
           .about = "voters are demoted and automatically promoted again, with one election and one crash",
           .last_term = 2,
           .changes = 1,
           .crashes = 1,
           .link_messages = 1,
           .keeps_learners = true},
    Bounds{.name = "growing",
           .about = "a fourth node joins as a learner and is promoted, with one entry and one election",
           .nodes = 4,
           .newcomers = 1,
           .last_term = 2,
           .proposals = 1,
           .changes = 1,
           .link_messages = 1,
           .keeps_learners = true},
    Bounds{.name = "five",
           .about = "five voters elect another leader, which commits its first entry",
           .nodes = 5,
           .last_term = 2,
           .link_messages = 1},
    Bounds{.name = "hand-over",
           .about = "a leadership transfer completes, is abandoned or loses to another candidate",
           .last_term = 3,
           .proposals = 1,
           .transfers = 1,
           .beats = 1,
           .silences = 1,
           .link_messages = 1},
    Bounds{.name = "terms",
           .about = "two terms beyond the first, two entries, a crash, a duplicate, slow disks",
           .last_term = 3,
           .proposals = 2,
           .crashes = 1,
           .duplicates = 1,
           .unsynced = 1},
    Bounds{.name = "disks",
           .about = "three writes of a node wait for the disk, and a crash loses them",
           .last_term = 3,
           .proposals = 2,
           .crashes = 1,
           .unsynced = 3,
           .append_bytes_max = 9},
};

using Name = BoundName<Bounds>;

constexpr std::array kNames = {
    Name{"terms", &Bounds::last_term, kTermsMax},
    Name{"proposals", &Bounds::proposals, 4},
    Name{"reads", &Bounds::reads, 4},
    Name{"transfers", &Bounds::transfers, 4},
    Name{"changes", &Bounds::changes, 1},
    Name{"crashes", &Bounds::crashes, 9},
    Name{"duplicates", &Bounds::duplicates, 9},
    Name{"beats", &Bounds::beats, 9},
    Name{"silences", &Bounds::silences, 9},
    Name{"link", &Bounds::link_messages, 4},
    Name{"unsynced", &Bounds::unsynced, 9},
    Name{"append", &Bounds::append_bytes_max, 99},
};

}  // namespace

std::expected<void, std::string> change(Bounds& bounds, std::string_view assignment) {
  return change_by_name<Bounds>(bounds, assignment, kNames);
}

std::span<const Bounds> all_bounds() { return kAll; }

const Bounds* find_bounds(std::string_view name) {
  for (const Bounds& it : kAll)
    if (it.name == name) return &it;
  return nullptr;
}

}  // namespace pawl::sim::explore
