#pragma once
// Lets a system that runs other processes explain a step timeout, which kills the worker without warning.

#include <string_view>

namespace pawl::sim {

/// If the step times out now, its verdict ends with this text. After the first call, a timeout makes the run
/// unknown, because the process may only be slow.
void note_child_activity(std::string_view text);
/// While this is set, the running process is known never to stop, and a timeout is a violation.
void note_endless_child(bool is_endless);
/// While this is set, the user decides how long the step takes, and it cannot time out.
void note_waiting_for_user(bool is_waiting);

}  // namespace pawl::sim
