#pragma once
// What the connections of an HTTP server share with the adapter of its protocol. Belongs to the server's
// thread.

#include <memory>
#include <optional>

#include "real/base/task.h"
#include "real/edges/http/grpc_status.h"
#include "real/edges/http/message.h"
#include "real/edges/http/settings.h"

namespace pawl::real::http {

class Exchange;

/// Translates between HTTP requests and the node.
class Adapter {
 public:
  virtual ~Adapter() = default;
  /// The head of the request has arrived; its body may still be on the way.
  virtual void serve(std::shared_ptr<Exchange> exchange) = 0;
  /// The response to a request that the server refuses.
  virtual HttpResponse refusal(const Refusal& refusal) const = 0;
  /// How a gRPC call ends whose client has stopped reading. None: it is canceled.
  virtual std::optional<GrpcStatus> status_of_unread_call() const { return std::nullopt; }
  /// Ends the calls that could go on without limit.
  virtual void on_retire() {}
  /// No background work is running.
  virtual bool is_idle() const { return true; }
};

struct Port {
  Loop& loop;
  Adapter& adapter;
  Buffers& buffers;
  Settings settings;
  /// The node takes no more requests.
  bool is_retired = false;
  /// Coroutines that have not ended. A stopping server waits for them.
  std::size_t running = 0;

  /// Runs the coroutine of one request. Its result does not matter.
  template <class Result>
  Detached run(Task<Result> task) {
    ++running;
    co_await std::move(task);
    --running;
  }
};

}  // namespace pawl::real::http
