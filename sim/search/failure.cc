#include "sim/search/failure.h"

namespace pawl::sim {

Failure failure_of(const Violation& violation) { return {violation.oracle, violation.about}; }

bool fails(const RunResult& result, const Failure& failure) {
  return result.violation && failure_of(*result.violation) == failure;
}

}  // namespace pawl::sim
