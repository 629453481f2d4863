// What a participant must know about a request before it runs it.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "core/machine/apply_context.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/reader.h"

namespace pawl::commit {

inline std::uint64_t pin_owner_of(const machine::Request& request) {
  if (const auto* prepare = request_as<Prepare>(request)) return prepare->pin_owner;
  const store::Receipt* receipt = store::receipt_of(request.operation);
  return receipt == nullptr ? 0 : receipt->pin_owner;
}

inline std::optional<Abandon> owner_of(const machine::Request& request) {
  if (const auto* it = request_as<Prepare>(request)) return Abandon{it->node, it->boot_id, it->owner};
  if (const auto* pin = request_as<Pin>(request)) return Abandon{.owner = pin->owner};
  return std::nullopt;
}

inline bool is_historical_read(const machine::Request& request) {
  const auto* read = request_as<LoggedRead>(request);
  const auto* operation = read == nullptr ? nullptr : std::get_if<machine::StoreOperation>(&*read->query);
  return operation != nullptr && store::read_timestamp(*operation) != 0;
}

/// Only a new hold can starve a queued read. So everything else passes it, and a listing that waits for one
/// transaction does not stop the writes to all names.
inline bool waits_for_queued_reads(const machine::Request& request, const machine::ApplyContext& context) {
  return context.former().waits_for_queued_reads || request_as<Prepare>(request) != nullptr;
}

}  // namespace pawl::commit
