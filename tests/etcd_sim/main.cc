// pawl-etcd-sim: pawl-sim with one more client in each run that uses the store. That client runs pawld's etcd
// adapter in virtual time, and checks it against a reference implementation of etcd's API.

#include <string>

#include "core/base/version.h"
#include "sim/cli/program.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/phases.h"
#include "sim/pawl/scenario/scenario.h"
#include "tests/etcd_sim/users.h"

int main(int argc, char** argv) {
  using namespace pawl::sim;
  const Subject subject{
      .version = std::string("pawl-etcd-sim ") + pawl::program_version(),
      .about = "pawl-etcd-sim runs pawl's scenarios with additional users of the etcd API.",
      .read = [](const std::string& path) { return read_scenario(path, pawl::etcd_sim::run_users); },
      .rules = rules_of_pawl(),
      .phases = phase_names(),
      .verbs = {}};
  return simulate(subject, argc, argv);
}
