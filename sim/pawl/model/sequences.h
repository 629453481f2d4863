#pragma once
// The model of the sequences: what each name was at each index of the log, told in the plainest way. Numbers
// are wider than any that a client can name, so nothing here can wrap. It shares no code with core/machine.

#include <cstdint>
#include <string>

#include "core/machine/operation.h"
#include "sim/pawl/beginning.h"
#include "sim/pawl/model/counters.h"
#include "sim/pawl/model/moment.h"
#include "sim/pawl/model/versions.h"

namespace pawl::sim::model {

class Sequences {
 public:
  explicit Sequences(const Beginning& beginning);

  /// Whether the operation or the query is well formed; if not, it is refused before it enters the log.
  static bool is_valid(const machine::Operation& operation, const machine::RequestLimits& limits);
  static bool is_valid(const machine::Query& query, const machine::RequestLimits& limits);

  /// Indices never decrease from call to call.
  machine::Outcome apply(const Moment& moment, const machine::Operation& operation, Counters& counters);
  /// The answer as of `at`, which is not before the one of the newest keep_from().
  machine::Outcome query(const machine::Query& query, LogIndex at) const;

  /// 0 if there is no such sequence now.
  std::uint64_t incarnation_of(const std::string& name) const {
    const Standing* there = names_.newest(name);
    return there == nullptr ? 0 : there->incarnation;
  }

  void keep_from(LogIndex oldest) { names_.keep_from(oldest); }

  auto& names() { return names_; }

 private:
  /// A sequence without its name.
  struct Standing {
    machine::SequenceParameters parameters;
    std::int64_t current = 0;
    std::uint64_t revision = 0;
    std::uint64_t incarnation = 0;
  };

  machine::Outcome create(const Moment& moment, const machine::SequenceCreate& create, Counters& counters);
  machine::Outcome reserve(const Moment& moment, const machine::SequenceReserve& reserve, Counters& counters);
  machine::Outcome remove(const Moment& moment, const machine::SequenceDelete& remove, Counters& counters);
  machine::Outcome alter(const Moment& moment, const machine::SequenceAlter& alter, Counters& counters);
  bool is_so(const machine::Condition& condition) const;
  machine::Outcome transact(const Moment& moment, const machine::Transaction& transaction,
                            Counters& counters);
  machine::Outcome list(const machine::SequenceList& list, LogIndex at) const;

  static machine::Sequence told(const std::string& name, const Standing& standing);

  Versions<Standing> names_;
};

}  // namespace pawl::sim::model
