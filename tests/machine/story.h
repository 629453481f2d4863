#pragma once
// The verbs in which the stories of the state machine are told, and the short text form of what it answers.

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "core/base/overloaded.h"
#include "core/machine/state_machine.h"

namespace pawl::machine {

/// How often its root has changed since the sequence began, as `pawl` shows it.
inline std::string age_text(const auto& it) {
  return "r" + std::to_string(it.revision - (it.revision < it.incarnation ? 0 : it.incarnation));
}

inline std::string text(const Sequence& sequence) {
  return age_text(sequence) + " current " + std::to_string(sequence.current);
}

/// "r2 5..6", "created r0 current 0", "exhausted", ...
inline std::string text(const Outcome& outcome) {
  if (!outcome) return std::string(name(outcome.error().code));
  return std::visit(
      Overloaded{
          [](const Created& created) {
            return (created.is_new ? "created " : "exists ") + text(created.sequence);
          },
          [](const Reserved& reserved) {
            return age_text(reserved) + " " + std::to_string(reserved.first) + ".." +
                   std::to_string(reserved.last);
          },
          [](const Deleted&) { return std::string("deleted"); },
          [](const Transacted& done) {
            std::string steps;
            for (const StepAnswer& each : done.answers) {
              if (!steps.empty()) steps += ", ";
              steps += std::visit(Overloaded{[](const Missing&) { return std::string("missing"); },
                                             [](const auto& it) { return text(Outcome(it)); }},
                                  each);
            }
            return done.branch == Branch::Else ? "else " + steps : steps;
          },
          [](const Found& found) { return text(found.sequence); },
          [](const Locked& locked) { return "locked " + std::to_string(locked.lock.token); },
          [](const InLine& in_line) { return "in line " + std::to_string(in_line.token); },
          [](const StoreResult&) { return std::string("store result"); },
          [](const CommitResult&) { return std::string("commit result"); },
          [](const Released&) { return std::string("released"); },
          [](const LocksListed& listed) { return std::to_string(listed.claims.size()) + " claims"; },
          [](const Listed& listed) {
            std::string names;
            for (const Sequence& sequence : listed.sequences) names += sequence.name + " ";
            return names + (listed.more ? "..." : ".");
          },
      },
      *outcome);
}

/// A key that carries a time, the `number`-th of its millisecond.
inline std::string key_of_time(std::int64_t ms, int number = 0) {
  char key[64];
  std::snprintf(key, sizeof key, "%08llx-%04llx-7000-8000-%012x", static_cast<unsigned long long>(ms >> 16),
                static_cast<unsigned long long>(ms & 0xffff), static_cast<unsigned>(number));
  return key;
}

inline SequenceReserve draw(std::string name) { return {std::move(name), 1, OnMissing::Create}; }

using Key = std::optional<std::string>;

/// One state machine to which requests come one by one, a cluster's clock and a calendar beside it.
class Story {
 public:
  explicit Story(const Retention& kept = {}) : retention(kept) {}
  explicit Story(StoredState stored) : machine(std::move(stored)) {}

  Outcome ask(Operation operation, Key key = {}, std::optional<Guard> guard = {}) {
    std::vector<Outcome> outcomes;
    index = index.next();
    const Request request{std::move(key), std::move(operation), std::move(guard)};
    machine.apply({index, now, wall, retention, edition, false, rules}, {request}, outcomes);
    return outcomes.at(0);
  }

  std::string create(const std::string& name, const SequenceParameters& parameters = {}, Key key = {}) {
    return text(ask(SequenceCreate{name, parameters}, std::move(key)));
  }
  std::string next(const std::string& name, Key key = {}) { return reserve(name, 1, std::move(key)); }
  std::string reserve(const std::string& name, std::int64_t count, Key key = {}) {
    return text(ask(SequenceReserve{name, count}, std::move(key)));
  }
  std::string remove(const std::string& name, Key key = {}) {
    return text(ask(SequenceDelete{name}, std::move(key)));
  }
  std::string get(const std::string& name) const { return text(machine.query(SequenceGet{name})); }
  std::string list(const SequenceList& list) const { return text(machine.query(list)); }

  void pass(Duration time) {
    now = now + time;
    wall = wall + time;
  }

  StateMachine machine;
  LogIndex index;
  ClusterTime now{seconds(1).ns};
  WallTime wall{seconds(1'000'000).ns};
  /// As entries say them.
  Retention retention;
  legacy::Edition edition{};
  Rules rules;
};

}  // namespace pawl::machine
