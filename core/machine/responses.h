#pragma once
// Rules about responses that apply both within one group and across groups.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/machine/operation.h"

namespace pawl::machine {

Outcome refuse_condition(const Condition& condition);
/// `done` holds the results of the steps before the failed one.
Outcome refuse_step(const Transacted& done, std::size_t count, std::string_view name, Error error);

/// What the idempotency record stores, before any size limit. None if the key stays unused.
std::optional<Outcome> outcome_to_record(const Request& request, const Outcome& outcome);
/// The revision of the first write to a key in the response, if any.
std::optional<std::uint64_t> key_revision_in(const Outcome& outcome);

/// Whether a peer's response has the form that the request calls for.
bool fits(const Request& request, const Answer& answer);
bool fits(const Query& query, const Answer& answer);

}  // namespace pawl::machine
