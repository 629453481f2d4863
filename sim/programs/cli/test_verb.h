#pragma once
// `pawl-sim test`: the command line and the defaults of `maelstrom test`, as a variant of `run`.

#include <functional>
#include <string_view>

#include "sim/cli/verb.h"
#include "sim/programs/cli/flags.h"

namespace pawl::sim::external {

/// As ScenarioFile::prints_line.
using TraceFilter = std::function<bool(std::string_view line)>;

/// `run` is a `run` verb of its own that has the options of `flags`. When the new verb acts, it completes
/// `flags` and sets `filter`; both must outlive it.
Verb test_verb(Verb run, Flags& flags, TraceFilter& filter);

}  // namespace pawl::sim::external
