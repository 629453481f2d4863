#include "core/machine/sequences/replay.h"

#include <string>

#include "core/base/marks.h"
#include "core/machine/sequences/sequence_table.h"

namespace pawl::machine {

Outcome mark_ended_incarnations(const Operation& operation, Outcome stored, const SequenceTable& sequences) {
  bool has_mark = false;
  for_each_allocation(operation, stored, [&](const std::string& name, Reserved& numbers) {
    const auto place = sequences.find(name);
    const bool is_gone = place == SequenceTable::Place::None;
    numbers.incarnation_ended = is_gone || sequences[place].incarnation != numbers.incarnation;
    has_mark = has_mark || numbers.incarnation_ended;
  });
  PAWL_SOMETIMES("machine.key-replays-numbers-of-an-ended-incarnation", has_mark);
  return stored;
}

}  // namespace pawl::machine
