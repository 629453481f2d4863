#pragma once
// The test commands of a set-up for Antithesis, which lie in /opt/antithesis/test/v1/TEMPLATE/ of its hosts.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

struct TestCommand {
  enum class Kind : std::uint8_t {
    First,
    ParallelDriver,
    SerialDriver,
    SingletonDriver,
    Anytime,
    Eventually,
    Finally
  };
  Kind kind = Kind::First;
  std::uint32_t host = 0;
  std::string path;
  /// TEMPLATE/FILE.
  std::string name;

  std::string property() const { return name + " exits with 0"; }
  bool is_driver() const {
    return kind == Kind::ParallelDriver || kind == Kind::SerialDriver || kind == Kind::SingletonDriver;
  }
};

/// Directories of one name on several hosts form one template.
using TestTemplate = std::vector<TestCommand>;

/// Also adds each to the direct commands of its host.
std::vector<TestTemplate> find_test_templates(HostSet& cluster);

}  // namespace pawl::sim::external
