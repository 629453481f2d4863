#pragma once
// Lets a system that runs other processes explain a step timeout, which kills the worker without warning.

#include <string_view>

namespace pawl::sim {

/// If the step times out now, its violation ends with this text.
void note_child_activity(std::string_view text);

}  // namespace pawl::sim
