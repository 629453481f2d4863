#pragma once
// One Store.Watch call to one node.

#include <grpcpp/support/status.h>

#include <functional>
#include <string>

#include "core/base/time.h"
#include "core/wire/store.pb.h"

namespace pawl::real::cli {

struct WatchCall {
  std::string address;
  /// The call ends with DEADLINE_EXCEEDED if the first response, or a later one, takes longer than this.
  Duration first_timeout;
  Duration idle_timeout;
  std::function<void(const v1::WatchReply&)> on_reply;
  /// Polled while the call waits; true cancels it.
  std::function<bool()> should_stop;
};

/// Blocks until the stream ends.
grpc::Status stream_watch(const WatchCall& call, const v1::WatchRequest& request);

}  // namespace pawl::real::cli
