#pragma once
// The deadline of an incoming gRPC call, on the node's clock.

#include <grpcpp/server_context.h>

#include <chrono>

#include "real/base/clock.h"

namespace pawl::real::api {

/// kNever if the call has none; in the past if the client has already cancelled the call.
inline Instant deadline_of(const grpc::CallbackServerContext& context) {
  if (context.IsCancelled()) return {};
  const gpr_timespec deadline = context.raw_deadline();
  const gpr_timespec left = gpr_time_sub(deadline, gpr_now(deadline.clock_type));
  // No request is queued for this long, and larger values could overflow.
  constexpr std::chrono::seconds kFarAway = std::chrono::days(1);
  if (left.tv_sec > kFarAway.count()) return kNever;
  return left.tv_sec < 0 ? Instant{} : read_monotonic() + seconds(left.tv_sec) + nanoseconds(left.tv_nsec);
}

}  // namespace pawl::real::api
