#pragma once
// How everything in this folder says no.

#include <string>
#include <utility>

#include "core/machine/operation.h"

namespace pawl::machine {

/// `detail` is for people: what is wrong, and what to do.
inline Outcome refuse(ErrorCode code, std::string detail) {
  return std::unexpected(Error{code, std::move(detail)});
}

inline Outcome refuse_to_count_on() {
  return refuse(ErrorCode::Exhausted, "the revision counter of this partition key has reached its maximum");
}

}  // namespace pawl::machine
