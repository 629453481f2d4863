#pragma once
// What a death between the effects of a step left undone, as marks.

#include <algorithm>
#include <cstddef>
#include <span>

#include "sim/base/strikes.h"
#include "sim/system/system.h"

namespace pawl::sim {

/// `done` are the effects that were performed before the process died: first those that send, then answers,
/// look-ups and the write.
template <System S>
void mark_death(const Effects<S>& effects, std::span<const std::size_t> done) {
  const std::size_t sends = effects.send.size();
  const std::size_t answers = effects.answer.size();
  const auto of = [&](std::size_t from, std::size_t to) {
    return static_cast<std::size_t>(
        std::ranges::count_if(done, [&](std::size_t it) { return it >= from && it < to; }));
  };
  const std::size_t sent = of(0, sends);
  const std::size_t answered = of(sends, sends + answers);
  const bool has_written = effects.write && of(effects.count() - 1, effects.count()) != 0;
  const bool loses_write = effects.write && !has_written;
  PAWL_STRIKES("fault.death-between-effects-loses-a-write-and-sends", loses_write && sent > 0);
  PAWL_STRIKES("fault.death-between-effects-loses-a-write-and-answers", loses_write && answered > 0);
  PAWL_STRIKES("fault.death-between-effects-writes-and-does-not-send", has_written && sent < sends);
  PAWL_STRIKES("fault.death-between-effects-writes-and-does-not-answer", has_written && answered < answers);
  PAWL_STRIKES("fault.death-between-effects-sends-to-some-alone", sent > 0 && sent < sends);
}

}  // namespace pawl::sim
