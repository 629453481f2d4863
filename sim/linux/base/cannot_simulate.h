#pragma once

#include <stdexcept>

namespace pawl::sim::external {

/// The program or the machine is beyond the supervisor. This is never the fault of the system under test.
struct CannotSimulate : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Refuses a scenario, or a file that it names, with this complaint.
inline void require_input(bool is_ok, const std::string& complaint) {
  if (!is_ok) throw CannotSimulate(complaint);
}

}  // namespace pawl::sim::external
