// pawl-sim: runs scenarios of pawl. Each verb is a file of sim/cli/, or of sim/pawl/cli/ if it knows pawl.

#include "core/base/version.h"
#include "sim/external/command_line.h"
#include "sim/pawl/cli/blame_raft.h"
#include "sim/pawl/cli/explore.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/phases.h"
#include "sim/pawl/scenario/scenario.h"
#include "sim/pawl/site/scenario.h"
#include "sim/scenario/text.h"

int main(int argc, char** argv) {
  using namespace pawl::sim;
  const auto read = [](const std::string& path) {
    return read_text(path).value_or("").contains(kSiteHeader) ? read_site_scenario(path)
                                                              : read_scenario(path);
  };
  const Subject subject{.version = std::string("pawl-sim ") + pawl::program_version(),
                        .about =
                            "pawl-sim runs a simulated cluster under faults and checks its guarantees. The "
                            "nodes are pawl's, or any program that speaks Maelstrom's protocol.",
                        .read = read,
                        .rules = rules_of_pawl(),
                        .phases = phase_names(),
                        .blame_core = blame_raft,
                        .verbs = {explore_verb()}};
  return external::simulate_with_external_nodes(subject, argc, argv);
}
