#pragma once
// The model of the sequences. Its arithmetic is wider than any number that a client can name, so nothing here
// can wrap. It shares no code with core/machine.

#include <cstdint>
#include <map>
#include <string>

#include "core/machine/operation.h"
#include "sim/pawl/beginning.h"
#include "sim/pawl/store/counters.h"
#include "sim/pawl/store/moment.h"

namespace pawl::sim::model {

/// Whether a sequence with these parameters has a first value.
bool has_values(const machine::SequenceParameters& rules);

class Sequences {
 public:
  explicit Sequences(const Beginning& beginning = {});

  machine::Outcome apply(const Moment& moment, const machine::SequenceCreate& create, Counters& counters);
  machine::Outcome apply(const Moment& moment, const machine::SequenceReserve& reserve, Counters& counters);
  machine::Outcome apply(const Moment& moment, const machine::SequenceDelete& remove, Counters& counters);
  machine::Outcome apply(const Moment& moment, const machine::SequenceAlter& alter, Counters& counters);
  /// What a create does to an existing sequence that has no time to live.
  void make_permanent(const Moment& moment, const machine::SequenceCreate& create, Counters& counters);
  /// The condition is one on a sequence.
  bool holds(const machine::Condition& condition) const;
  machine::Listed list(const machine::SequenceList& list) const;

  /// Null if there is none.
  const machine::Sequence* find(const std::string& name) const {
    const auto found = sequences_.find(name);
    return found == sequences_.end() ? nullptr : &found->second;
  }
  const std::map<std::string, machine::Sequence>& all() const { return sequences_; }

 private:
  std::map<std::string, machine::Sequence> sequences_;
};

}  // namespace pawl::sim::model
