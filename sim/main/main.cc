// pawl-sim: runs scenarios of pawl. Each verb is a file of sim/cli/, or of sim/pawl/cli/ if it knows pawl.

#include "core/base/version.h"
#include "sim/pawl/cli/blame_raft.h"
#include "sim/pawl/cli/explore.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/phases.h"
#include "sim/pawl/scenario/scenario.h"
#include "sim/pawl/site/scenario.h"
#include "sim/programs/cli/command_line.h"
#include "sim/scenario/text.h"

namespace {

constexpr const char* kAbout =
    "pawl-sim runs a cluster on simulated time, networks and disks, injects faults, and checks the result. A "
    "seed decides every fault, so a failure can be replayed and shrunk.\n"
    "\n"
    "It runs real servers, such as etcd or Redis, unmodified. A scenario file names their commands and "
    "clients.\n"
    "  pawl-sim run sentinel.textproto --runs 20 --stop --minimize\n"
    "\n"
    "It runs external nodes, which are programs in any language that speak Maelstrom's protocol.\n"
    "  pawl-sim run --workload lin-kv --runs 20 --stop -- python3 kv.py\n"
    "\n"
    "It also runs pawl's own nodes.\n"
    "  pawl-sim run everything.textproto --runs 100\n"
    "\n"
    "These files are installed in share/pawl/examples and share/pawl/scenarios.";

}  // namespace

int main(int argc, char** argv) {
  using namespace pawl::sim;
  const auto read = [](const std::string& path) {
    return read_text(path).value_or("").contains(kSiteHeader) ? read_site_scenario(path)
                                                              : read_scenario(path);
  };
  const Subject subject{.version = std::string("pawl-sim ") + pawl::program_version(),
                        .about = kAbout,
                        .read = read,
                        .rules = rules_of_pawl(),
                        .phases = phase_names(),
                        .blame_core = blame_raft,
                        .verbs = {explore_verb()}};
  return external::simulate_with_external_nodes(subject, argc, argv);
}
