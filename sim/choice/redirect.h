#pragma once
// Lets a worker process save recorded choices where they survive its crash.

#include <functional>
#include <string_view>

#include "sim/choice/recording.h"

namespace pawl::sim {

using ChoiceSink = std::function<void(std::string_view stream, const Choice& choice)>;

/// Sends the choices that this thread records to `sink` instead of their Recording. Null undoes that.
void redirect_recorded_choices(const ChoiceSink* sink);

}  // namespace pawl::sim
