#include "real/cli/watch_stream.h"

#include "real/cli/server_stream.h"

namespace pawl::real::cli {

grpc::Status stream_watch(const WatchCall& call, const v1::WatchRequest& request) {
  ServerStream<v1::WatchRequest, v1::WatchReply> stream(call.address, "/pawl.v1.Store/Watch", request,
                                                        call.first_timeout, call.should_stop);
  for (v1::WatchReply reply; stream.read(reply); stream.set_timeout(call.idle_timeout))
    if (!call.should_stop()) call.on_reply(reply);
  return stream.finish();
}

}  // namespace pawl::real::cli
