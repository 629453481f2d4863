#pragma once
// What the tests of stores have in common.

#include <gtest/gtest.h>

#include <cstdint>

#include "core/machine/row.h"
#include "real/base/failure.h"

namespace pawl::real {

inline void no_failure(const Failure& failure) { ADD_FAILURE() << failure.what; }

inline machine::RememberedRequest remembered(std::uint64_t order) {
  return {.order = order,
          .key = machine::TimedKey{0x7000U + (order << 16U), order, 1},
          .fingerprint = 9,
          .at = {},
          .answer = machine::Reserved{.first = 1, .last = 1}};
}

}  // namespace pawl::real
