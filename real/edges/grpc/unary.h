#pragma once
// One call of the API, from its message to the node and back.

#include <grpcpp/support/server_callback.h>

#include <expected>
#include <type_traits>
#include <utility>

#include "core/base/check.h"
#include "core/wire/api.h"
#include "real/edges/grpc/entrance.h"
#include "real/edges/grpc/status.h"

namespace pawl::real::api {

/// Brings the call before the node; an answer to it has the type `Part`, or one of several (machine::Answer).
template <class Part, class Request, class Reply>
grpc::ServerUnaryReactor* serve(Entrance& entrance, grpc::ServerUnaryReactor* reactor, const Request* request,
                                Reply* reply) {
  // Some calls can hold what no call may; the others are whole.
  std::expected<wire::ApiAsk, wire::WireError> ask = wire::read_call(Request(*request));
  if (!ask) {
    reactor->Finish(status_of({ErrorCode::InvalidArgument, ask.error().detail}, {}));
    return reactor;
  }
  entrance.submit(std::move(ask->content), ask->when_not_leader, [reactor, reply](const Answered& answered) {
    if (!answered.outcome) {
      reactor->Finish(status_of(answered.outcome.error(), hint_of(answered)));
      return;
    }
    if constexpr (std::is_same_v<Part, machine::Answer>) {
      wire::write_answer(*answered.outcome, *reply);
    } else {
      const Part* part = std::get_if<Part>(&*answered.outcome);
      PAWL_CHECK(part != nullptr);
      wire::write_answer(*part, *reply);
    }
    reactor->Finish(grpc::Status::OK);
  });
  return reactor;
}

}  // namespace pawl::real::api
