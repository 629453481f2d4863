#pragma once
// Every decision that is not determined by the inputs is a labelled choice drawn from one stream. The stream
// comes from a seed, a recorded file, an enumerator or a fuzzer; who chooses does not know which.

#include <cstdint>

#include "core/base/ids.h"

namespace pawl {

class Choices {
 public:
  virtual ~Choices() = default;
  /// A number in [0, count); count >= 1. `label` names the decision and lives as long as the program.
  virtual std::uint64_t choose(const char* label, std::uint64_t count) = 0;
  /// True in `per_million` of a million cases. Who records choices keeps a yes or a no, and no is the quiet
  /// one.
  virtual bool chance(const char* label, std::uint64_t per_million) {
    constexpr std::uint64_t kMillion = 1'000'000;
    return per_million != 0 && choose(label, kMillion) + per_million >= kMillion;
  }
  /// Those of one group of the node, so that what one group chooses shifts nothing in another.
  virtual Choices& of_group(GroupId) { return *this; }
};

}  // namespace pawl
