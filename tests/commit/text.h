#pragma once
// Requests, commit messages and states as the stories write them.

#include <span>
#include <string>

#include "core/machine/state_machine.h"
#include "core/node/ask.h"

namespace pawl::commit::story {

/// The words are steps, and a single one is sent outside a transaction. A KEY may begin with `SPACE@`.
///   set:KEY=VALUE   get:KEY   next:SEQUENCE   numbered:PREFIX (with the last number)
///   if:KEY=VALUE   else   key:IDEMPOTENCY-KEY   skip:SPACE=REVISION   move:KEY=GROUP
machine::Request parse_request(std::span<const std::string> words);

std::string text_of(const node::Ask& ask);
std::string text_of(const machine::Outcome& outcome);
/// Keys, holds, queued requests and decisions; empty if there are none.
std::string text_of(const machine::StateMachine& state);

}  // namespace pawl::commit::story
