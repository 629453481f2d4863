#pragma once
// Replicas find a divergence by the hashes of their rows, and tell a retry from another request by its
// fingerprint. All replicas would agree on a hash that ignores a field, so no run can show that. These checks
// change each field of a value that a run has made, and expect another hash. They return what is wrong, or
// nothing.

#include <string>

#include "core/machine/row.h"
#include "core/node/ask.h"

namespace pawl::sim {

std::string check_hash(machine::Row row);
std::string check_hash(node::Ask ask);

}  // namespace pawl::sim
