#pragma once
// What each group still needs of the journal's segments: those where its term and vote and its base were last
// said, and those that hold entries behind that base. A segment goes by the number of its first batch here.

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/journal/record.h"
#include "core/journal/sector.h"
#include "core/raft/entry.h"

namespace pawl::journal {

/// All of a group's log but its entries.
struct Marks {
  raft::HardState hard;
  raft::LogPosition base;
  std::string members{};
};

class Needs {
 public:
  /// The record is durable in `segment`, behind all that were taken before. An entry's content is not looked
  /// at.
  void take(const Record& record, BatchNumber segment);
  /// The group's marks stand in `segment` once more.
  void repeat_marks(GroupId group, BatchNumber segment);

  /// Of a group that has said anything, or of group 0.
  const Marks& marks(GroupId group) const { return groups_.at(group).marks; }
  /// Of its last entry; of its base if there is none behind that.
  LogIndex last_index(GroupId group) const { return groups_.at(group).last; }
  /// All groups; first those whose marks lie furthest back.
  std::vector<GroupId> by_age_of_marks() const;
  /// Who needs this segment, or an older one.
  std::vector<GroupId> needing(BatchNumber segment) const;

 private:
  static constexpr BatchNumber kNowhere{UINT64_MAX};

  /// The highest index of a group's entries in a segment.
  struct Entries {
    BatchNumber segment;
    LogIndex last;
  };
  struct Group {
    Marks marks;
    LogIndex last;
    BatchNumber hard_in = kNowhere;
    BatchNumber base_in = kNowhere;
    /// The first one reaches beyond the base.
    std::deque<Entries> entries;

    BatchNumber marks_in() const;
  };

  std::map<GroupId, Group> groups_{{kFirstGroup, {}}};
};

}  // namespace pawl::journal
