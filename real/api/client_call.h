#pragma once
// Reads a call that a client has sent to the gRPC or REST port.

#include <expected>
#include <utility>

#include "core/wire/api.h"
#include "core/wire/store_api.h"

namespace pawl::real::api {

/// Refuses an absolute time that looks like seconds. This is no part of machine::validate(), because logs
/// hold such times, and Redis's commands must keep accepting them.
std::expected<void, wire::WireError> check_times(const wire::ApiAsk& ask);

template <class Request>
std::expected<wire::ApiAsk, wire::WireError> read_client_call(Request&& request) {
  auto ask = wire::read_call(std::forward<Request>(request));
  if (!ask) return ask;
  if (auto valid = check_times(*ask); !valid) return std::unexpected(std::move(valid).error());
  return ask;
}

}  // namespace pawl::real::api
