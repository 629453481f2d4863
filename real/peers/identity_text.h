#pragma once
// What core/identity decides, for people: what is wrong, and what to do about it.

#include <string>

#include "core/identity/acquaintances.h"

namespace pawl::real {

/// Of a process that was started with `line` on the folder at `path`, which knows `known`.
std::string refusal_text(identity::Refusal refusal, const std::string& path,
                         const identity::KnownCluster& known, const identity::CommandLine& line);

/// Of who has greeted with `word`.
std::string rebuff_text(identity::Rebuff rebuff, const birth::Word& word,
                        const identity::KnownCluster& known);

/// What the node waits for before it is a member; empty: it is one.
std::string waiting_text(const identity::Acquaintances& others);

Error takeover_error(const identity::TakeoverRefusal& refusal);
Error init_error(const identity::InitRefusal& refusal, const identity::Acquaintances& others);

}  // namespace pawl::real
