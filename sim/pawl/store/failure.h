#pragma once
// An error as the model expects it: its text is for people, and is not compared.

#include "core/machine/operation.h"

namespace pawl::sim::model {

inline machine::Outcome failure(ErrorCode code) { return std::unexpected(Error{code, {}}); }

}  // namespace pawl::sim::model
