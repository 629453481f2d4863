#pragma once
// What the monitoring pages need of the node, copied to the thread of a port.

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <expected>
#include <functional>
#include <utility>

#include "real/api/gateway.h"
#include "real/base/clock.h"
#include "real/host/meter.h"

namespace pawl::real::rest {

struct NodeView {
  NodeStatus status;
  Meter meter;
  Instant now;
};

/// `meter` belongs to the node behind the gateway. Call it on the thread of `loop`, where `done` also runs.
inline void view_node(const api::Gateway& gateway, const Meter& meter, boost::asio::io_context& loop,
                      std::function<void(const std::expected<NodeView, Error>&)> done) {
  gateway.status({}, [&meter, &loop, done = std::move(done)](std::expected<NodeStatus, Error> status) {
    std::expected<NodeView, Error> view =
        std::unexpected(status ? Error{ErrorCode::ShuttingDown, "this node has stopped"} : status.error());
    // A stopped node calls back on the caller's thread, which must not read the meter.
    if (status && !loop.get_executor().running_in_this_thread())
      view = NodeView{*std::move(status), meter, read_monotonic()};
    boost::asio::post(loop, [done, view = std::move(view)] { done(view); });
  });
}

}  // namespace pawl::real::rest
