// A client that asks past core/client, and so brings to the nodes what a library would have refused, and what
// stands just within the limits. Whether each is accepted or refused as it must be is the oracle's to say.

#include <string>
#include <utility>
#include <vector>

#include "sim/pawl/client/scripts.h"

namespace pawl::sim {
namespace {

using machine::LockAcquire;
using machine::LockRenew;
using machine::SequenceCreate;
using machine::SequenceDelete;
using machine::SequenceGet;
using machine::SequenceList;
using machine::SequenceReserve;

node::Ask any_request(PawlSession& me, const std::string& name) {
  const auto with_key = [&](std::string key) {
    return machine::Request{std::move(key), SequenceReserve{name}};
  };
  const auto plain = [&](machine::Operation operation) {
    return machine::Request{std::nullopt, std::move(operation)};
  };
  const machine::RequestLimits& limits = me.run().options.request_limits;
  machine::SequenceParameters parameters;
  switch (me.choices().choose("client.request", 17)) {
    case 0: return plain(SequenceReserve{name, 0});
    case 1: return plain(SequenceReserve{name, -3});
    case 2:
      return plain(SequenceReserve{
          name, limits.reserve_count_max == INT64_MAX ? INT64_MIN : limits.reserve_count_max + 1});
    // Of no sequence: where it is allowed, it would leave nothing for the other requests.
    case 3: return plain(SequenceReserve{"never-made", INT64_MAX});
    case 4: return plain(SequenceReserve{""});
    case 5: return plain(SequenceReserve{std::string(limits.name_bytes_max + 1, 'n')});
    case 6: return plain(SequenceReserve{"a\nb"});
    case 7:
      return plain(SequenceReserve{std::string(limits.name_bytes_max, 'n'), 1, machine::OnMissing::Create});
    case 8: return plain(SequenceDelete{""});
    case 9: return with_key("");
    case 10: return with_key("   ");
    case 11: return with_key("a\tb");
    case 12: return with_key(std::string(limits.key_bytes_max + 1, 'k'));
    case 13: return with_key(me.fresh_key());
    case 14: parameters.increment = 0; break;
    case 15: parameters.initial = INT64_MAX; break;
    default: parameters.min = 5; parameters.max = 3;
  }
  return plain(SequenceCreate{"stands-still", parameters});
}

/// What only locks, guards and transactions have.
node::Ask any_larger_request(PawlSession& me, const std::string& name) {
  const auto plain = [&](machine::Operation operation) {
    return machine::Request{std::nullopt, std::move(operation)};
  };
  const auto guarded = [&](std::string lock, machine::Operation operation) {
    return machine::Request{std::nullopt, std::move(operation), machine::Guard{std::move(lock), 1}};
  };
  LockAcquire acquire{.name = "door", .owner = "me", .lease = seconds(1), .wait = {}};
  switch (me.choices().choose("client.request", 16)) {
    case 0: acquire.lease = milliseconds(1); break;
    case 1: acquire.lease = seconds(10'000'000); break;
    case 2: acquire.wait = milliseconds(1); break;
    case 3: acquire.holders_max = 0; break;
    case 4: acquire.holders_max = UINT32_MAX; break;
    case 5: acquire.owner = "a\nb"; break;
    case 6: acquire.name.clear(); break;
    case 7: return plain(LockRenew{.name = "door", .token = 1, .lease = {}});
    case 8: return guarded("door", LockRenew{.name = "door", .token = 1, .lease = seconds(1)});
    case 9: return guarded("", SequenceReserve{name});
    case 10: return guarded("no-door", SequenceReserve{name});
    case 11: return plain(machine::SequenceAlter{.name = name});
    case 12: return plain(machine::Transaction{});
    case 14:
      return plain(
          machine::Transaction{{}, {SequenceGet{"s"}}, std::vector<machine::Step>{SequenceReserve{"s", 0}}});
    case 15: return plain(machine::Transaction{{machine::SequenceCompare{}}, {SequenceGet{"s"}}});
    default:
      // A longer answer than is remembered.
      return machine::Request{me.fresh_key(), machine::Transaction{{}, {129, SequenceGet{"s"}}}};
  }
  return plain(std::move(acquire));
}

node::Ask any_query(PawlSession& me, const std::string& name) {
  const machine::RequestLimits& limits = me.run().options.request_limits;
  switch (me.choices().choose("client.query", 9)) {
    case 0: return machine::Query{SequenceGet{""}};
    case 1: return machine::Query{SequenceGet{std::string(limits.name_bytes_max + 1, 'n')}};
    case 2: return machine::Query{SequenceGet{"\x7f"}};
    case 3: return machine::Query{SequenceGet{name}};
    case 4: return machine::Query{SequenceList{"", std::nullopt, 0}};
    case 5: return machine::Query{SequenceList{"", std::nullopt, limits.list_page_max + 1}};
    case 6: return machine::Query{SequenceList{std::string(limits.name_bytes_max + 1, 'p')}};
    case 7: return machine::Query{SequenceList{"", std::string(limits.name_bytes_max + 1, 'a')}};
    default:
      return machine::Query{SequenceList{"", std::string(limits.name_bytes_max, 'a'), limits.list_page_max}};
  }
}

}  // namespace

void malformed_script(PawlSession& me) {
  const std::string name = sequence_name(me.group(), 0);
  while (me.goes_on() && !me.create(name, parameters_of(me.plan().script, 0))) me.think();
  while (me.goes_on()) {
    me.think();
    switch (me.choices().choose("client.asks", 4)) {
      case 2: (void)me.ask_directly(any_query(me, name), seconds(1)); break;
      case 3: (void)me.ask_directly(any_larger_request(me, name), seconds(1)); break;
      default: (void)me.ask_directly(any_request(me, name), seconds(1));
    }
  }
}

}  // namespace pawl::sim
