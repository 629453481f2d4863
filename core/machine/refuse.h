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
  return refuse(ErrorCode::Exhausted, "its root has changed as often as can be counted");
}

}  // namespace pawl::machine
