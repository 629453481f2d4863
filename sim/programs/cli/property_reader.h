#pragma once
// The `property` blocks of a scenario.

#include <expected>
#include <string>
#include <vector>

#include "sim/linux/disk/copied_file.h"
#include "sim/programs/properties/property.h"

namespace pawl::sim::proto {
class PlainScenario;
class Property;
class PropertyTest;
}  // namespace pawl::sim::proto

namespace pawl::sim::external {

/// Its `always`, `eventually` or `sometimes`. Null if it only marks a known failure.
const proto::PropertyTest* test_of(const proto::Property& property);
proto::PropertyTest* test_of(proto::Property& property);

/// Those with a test. Their environments are not checked.
std::expected<std::vector<StatedProperty>, std::string> read_properties(const proto::PlainScenario& scenario);

struct PropertyRunner {
  std::string command;
  CopiedFile file;
};
/// Throws CannotSimulate, which says what to install.
PropertyRunner property_runner_for(const std::vector<StatedProperty>& properties);

}  // namespace pawl::sim::external
