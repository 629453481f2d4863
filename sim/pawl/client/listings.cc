// A client that makes names come and go, and walks through listings page by page.

#include <fmt/format.h>

#include <utility>

#include "sim/pawl/client/scripts.h"

namespace pawl::sim {
namespace {

constexpr std::uint64_t kNames = 12;

/// Apart from the names of the plan, so that they may be deleted at any time.
std::string own_name(PawlSession& me, std::uint64_t number) {
  const char* tag = me.has_groups() && number % 4 == 3 ? "{l}" : "";
  return fmt::format("{}l{}-{}{}", tag, me.group(), number % 3, std::string(number / 3, 'x'));
}

machine::SequenceList any_list(PawlSession& me) {
  static const char* const kPrefixes[] = {"", "l", "s", "s0-0", "nobody-has-this", "l0-1x"};
  machine::SequenceList list;
  const std::uint64_t prefix = me.choices().choose("client.prefix", 8);
  if (prefix < 6)
    list.prefix = kPrefixes[prefix];
  else
    list.prefix = fmt::format("l{}-{}", me.group(), me.choices().choose("client.name", 3));
  // One group has all names with this tag, and any may have those that begin it.
  if (me.has_groups() && me.choices().chance("client.tag", 250'000))
    list.prefix = me.choices().chance("client.half", 500'000) ? "{l" : "{l}";
  if (me.choices().choose("client.after", 3) == 2)
    list.after = own_name(me, me.choices().choose("client.name", kNames));
  list.limit = 1 + me.choices().choose("client.limit", 6);
  return list;
}

/// Asks for page after page; names ascend all the way.
void walk(PawlSession& me, machine::SequenceList list) {
  while (me.goes_on()) {
    const machine::Outcome outcome = me.ask(machine::Query{list}, seconds(2));
    if (!outcome) return;
    const auto& page = std::get<machine::Listed>(*outcome);
    for (const machine::Sequence& sequence : page.sequences) {
      if (list.after && sequence.name <= *list.after)
        return me.blame(
            fmt::format("a listing is out of order: {} is followed by {}", *list.after, sequence.name));
      list.after = sequence.name;
    }
    if (!page.more) return;
    if (page.sequences.empty()) return me.blame("a listing reports more results but returns an empty page");
  }
}

}  // namespace

void lister_script(PawlSession& me) {
  while (me.goes_on()) {
    me.think();
    const std::string name = own_name(me, me.choices().choose("client.name", kNames));
    switch (me.choices().choose("client.does", 5)) {
      case 0:
      case 1:
        (void)me.create(name, parameters_of(Script::Lister, me.choices().choose("client.how", 3)));
        break;
      case 2:
        (void)me.ask(machine::Request{me.fresh_key(), machine::SequenceDelete{name}}, seconds(3));
        break;
      default: walk(me, any_list(me)); break;
    }
  }
}

}  // namespace pawl::sim
