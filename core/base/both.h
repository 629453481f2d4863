#pragma once
// Two pieces of long work of which neither touches what the other changes. The core has no threads: who
// calls it says whether they are done side by side, and the result is the same.

#include <functional>

namespace pawl {

using Job = std::function<void()>;
/// Returns when both are done.
using Both = void (*)(const Job& first, const Job& second);

inline void in_turn(const Job& first, const Job& second) {
  first();
  second();
}

}  // namespace pawl
