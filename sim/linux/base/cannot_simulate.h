#pragma once

#include <stdexcept>

namespace pawl::sim::external {

/// The program or the machine is beyond the supervisor. This is never the fault of the system under test.
struct CannotSimulate : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace pawl::sim::external
