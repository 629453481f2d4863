#pragma once
// The operator puts back copies of the data directories of any set of nodes.

#include <string>

#include "core/base/choices.h"

namespace pawl::sim {

/// Copies that are a minority are confirmed by the others, also one after another. A majority of copies
/// serves only on the operator's word, which is given only if they lack nothing. Returns what is wrong, or an
/// empty string.
std::string check_copies(Choices& choices);

}  // namespace pawl::sim
