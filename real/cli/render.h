#pragma once
// What pawl prints: lines for people, in the form of the tutorial, or one JSON object a line for programs.

#include <string>

#include "core/machine/operation.h"
#include "real/cli/command.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

/// The answer to `command`, with line ends; nothing for an empty list as text.
std::string render_answer(Format format, const Command& command, const machine::Answer& answer);

/// That nobody holds the lock.
std::string render_free(Format format, const std::string& lock);

/// The error, with a line end. `troubles` says what went wrong on the way to nodes; it may be empty.
/// `was_answered`: some node was reached.
std::string render_error(Format format, const Command& command, const Error& error,
                         const std::string& troubles, bool was_answered = true);

/// 0 done, 1 refused, 2 nobody knows whether it had effect, 3 done before and its answer too long to be
/// remembered, 69 no node serves.
int exit_code_of(const machine::Outcome& outcome);

/// Whether a write's outcome is unknown after this attempt. An unavailable node says nothing about earlier
/// ones.
bool leaves_in_doubt(const Error& error, bool was_in_doubt);

}  // namespace pawl::real::cli
