#pragma once
// Runs a method of the API for an HTTP request. REST and gRPC differ only in how they encode the messages.

#include "real/api/methods.h"
#include "real/edges/http/exchange.h"

namespace pawl::real::http {

api::CallContext call_context(const Exchange& exchange);

/// Gives the response the cluster's mark. Returns the refusal if the client has seen a successor of the
/// cluster.
std::optional<Error> exchange_marks(Exchange& exchange, const api::Gateway& gateway);

/// Call it before parsing a request that is costly to parse. It only keeps strangers from the parser: the
/// method checks the caller's rights.
Task<auth::Denial> require_login(Exchange& exchange, api::Gateway& gateway, api::CallContext& context);

/// Encodes a response for a protocol other than protobuf, keeps the result and returns its size.
using EncodeResponse = std::function<std::size_t(const api::Response&)>;

/// A read whose response does not fit into the port's budget is repeated in its turn. Keep `memory` until the
/// response is written. `encode` is null, or is last called with the response that is returned.
Task<api::Response> call_unary(Exchange& exchange, api::Gateway& gateway, const api::Method& method,
                               const api::CallContext& context, api::MessagePtr request, Reservation& memory,
                               EncodeResponse encode);

using SendReply = std::function<void(const api::StreamReplyPtr&)>;

/// Returns when the stream has ended, with its error if it has one, or when the exchange has closed.
Task<std::optional<wire::ApiError>> call_stream(Exchange& exchange, api::Gateway& gateway,
                                                const api::Method& method, const api::CallContext& context,
                                                api::MessagePtr request, SendReply send);

}  // namespace pawl::real::http
