#pragma once
// A run that is not good, told on the terminal, with its evidence.

#include <cstdio>
#include <expected>
#include <string>

#include "sim/cli/options.h"
#include "sim/evidence/evidence.h"
#include "sim/run/report.h"
#include "sim/run/run.h"

namespace pawl::sim {

/// Prints what is wrong with the run, if anything is, for people who read `out`.
void tell_verdict(std::FILE* out, const Invocation& invocation, const RunResult& result,
                  bool is_brief = false);

/// Writes the evidence of the run of `settings`, which `invocation` replays, into the folder that `place`
/// names, with what is known beyond it, and tells where it is, or why it is not. Returns the folder; empty:
/// there is none.
std::string leave_evidence(std::FILE* out, const Runner& runner, const RunSettings& settings,
                           const Invocation& invocation, const EvidencePlace& place, const Insight& insight);
/// The last part of that: says where write_evidence() has left it, or why it could not.
std::string tell_evidence(std::FILE* out, const std::expected<void, std::string>& written,
                          const EvidencePlace& place);

/// As leave_evidence(), for a run without a violation. False if the files cannot be written.
bool leave_report(std::FILE* out, const Runner& runner, const RunSettings& settings,
                  const Invocation& invocation, const EvidencePlace& place);

/// The commands that the result prints name the evidence in `place`, unless none is wanted.
Invocation with_evidence(Invocation invocation, const EvidencePlace& place);

/// Creates the run's own folder below `place`, unless no evidence is wanted.
EvidencePlace place_of(const Invocation& invocation, std::uint64_t seed, const EvidencePlace& place);

}  // namespace pawl::sim
