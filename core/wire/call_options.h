#pragma once
// What every call of the client API may say beside what it asks for: its key, its guard, and whether it may
// be brought to the leader.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/machine/operation.h"
#include "core/node/ask.h"
#include "core/node/effects.h"
#include "core/wire/call_options.pb.h"

namespace pawl::wire {

/// A call as the node takes it. What the request leaves out has its default; limits are not looked at (the
/// node's validate does).
struct ApiAsk {
  node::Ask content;
  node::WhenNotLeader when_not_leader = node::WhenNotLeader::Refuse;
};

/// What does not fit is above every limit; it stays so.
inline std::uint32_t at_most_32_bits(std::uint64_t number) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(number, UINT32_MAX));
}

inline node::WhenNotLeader when_not_leader(const v1::CallOptions& options) {
  const bool wants_to_be_told = options.has_forward() && !options.forward();
  return wants_to_be_told ? node::WhenNotLeader::Refuse : node::WhenNotLeader::Forward;
}

/// The ask of a request that may carry an idempotency key.
template <class V1Request>
ApiAsk ask_of(V1Request& from, machine::Operation operation) {
  machine::Request request{.key = std::nullopt, .operation = std::move(operation)};
  if (from.has_idempotency_key()) request.key = std::move(*from.mutable_idempotency_key());
  if (from.options().has_guard()) {
    v1::Guard& guard = *from.mutable_options()->mutable_guard();
    request.guard = {.lock = std::move(*guard.mutable_lock()), .token = guard.token()};
  }
  return {.content = std::move(request), .when_not_leader = when_not_leader(from.options())};
}

template <class V1Request>
ApiAsk query_of(const V1Request& from, machine::Query query) {
  return {.content = std::move(query), .when_not_leader = when_not_leader(from.options())};
}

template <class V1Request>
void write_options(node::WhenNotLeader when, V1Request& to) {
  to.mutable_options()->set_forward(when == node::WhenNotLeader::Forward);
}

template <class V1Request>
void write_options(const machine::Request& from, node::WhenNotLeader when, V1Request& to) {
  if (from.key) to.set_idempotency_key(*from.key);
  if (from.guard) {
    to.mutable_options()->mutable_guard()->set_lock(from.guard->lock);
    to.mutable_options()->mutable_guard()->set_token(from.guard->token);
  }
  write_options(when, to);
}

}  // namespace pawl::wire
