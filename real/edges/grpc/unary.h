#pragma once
// One call of the API, from its message to the node and back.

#include <grpcpp/support/server_callback.h>

#include <expected>
#include <type_traits>
#include <utility>

#include "core/base/check.h"
#include "core/wire/api.h"
#include "real/edges/grpc/call_context.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {

/// An answer has the type `Part`, or one of several (machine::Answer).
template <class Part, class Reply>
void write_part(const machine::Answer& answer, Reply& reply) {
  if constexpr (std::is_same_v<Part, machine::Answer>) {
    wire::write_answer(answer, reply);
  } else if constexpr (std::is_same_v<Part, machine::Reserved>) {
    wire::write_answer(wire::numbers_in(answer), reply);
  } else {
    const Part* part = std::get_if<Part>(&answer);
    PAWL_CHECK(part != nullptr);
    wire::write_answer(*part, reply);
  }
}

/// Brings the call before the node, and finishes `reactor` with its answer.
template <class Part, class Request, class Reply>
grpc::ServerUnaryReactor* serve_by(grpc::ServerUnaryReactor* reactor, Entrance& entrance,
                                   const grpc::CallbackServerContext& context, const Request* request,
                                   Reply* reply) {
  // Some calls can hold what no call may; the others are whole.
  std::expected<wire::ApiAsk, wire::WireError> ask = wire::read_call(Request(*request));
  if (!ask) {
    reactor->Finish(status_of({ErrorCode::InvalidArgument, ask.error().detail}, {}));
    return reactor;
  }
  const int caller = entrance.callers().begin(context);
  entrance.gateway().submit(
      call_context(entrance.callers(), context, deadline_of(context)), *std::move(ask),
      [&entrance, caller, reactor, reply](const Answered& answered) {
        entrance.callers().end(caller);
        if (!answered.outcome) return reactor->Finish(status_of(answered.outcome.error(), hint_of(answered)));
        write_part<Part>(*answered.outcome, *reply);
        reactor->Finish(grpc::Status::OK);
      });
  return reactor;
}

template <class Part, class Request, class Reply>
grpc::ServerUnaryReactor* serve(Entrance& entrance, grpc::CallbackServerContext* context,
                                const Request* request, Reply* reply) {
  return serve_by<Part>(context->DefaultReactor(), entrance, *context, request, reply);
}

}  // namespace pawl::real::api
