#pragma once
// A blocking server-streaming call to one given node, without retries.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "real/base/clock.h"
#include "real/cli/status.h"
#include "real/clients/cpp/internal/rpc.h"
#include "real/grpc/credentials.h"

namespace pawl::real::cli {

template <class Request, class Reply>
class ServerStream {
 public:
  /// `timeout` covers connecting and the first response. `should_stop` is polled; true ends the stream.
  ServerStream(const Route& route, const std::string& method, const Request& request, Duration timeout,
               std::function<bool()> should_stop)
      : should_stop_(std::move(should_stop)),
        deadline_(read_monotonic() + timeout),
        rpc_(queue_, connect(route, timeout), method, &request) {}

  /// Counts from now.
  void set_timeout(Duration timeout) { deadline_ = read_monotonic() + timeout; }

  /// False once the stream has ended.
  bool read(Reply& reply) {
    while (!should_stop_()) {
      if (rpc_.read(reply)) return true;
      if (const grpc::Status* status = rpc_.status()) return end_with(*status);
      if (!queue_.poll(read_monotonic() + milliseconds(100)) && read_monotonic() > deadline_)
        return end_with({grpc::StatusCode::DEADLINE_EXCEEDED, "no response"});
    }
    return end_with({grpc::StatusCode::CANCELLED, "cancelled"});
  }

  /// Call after read() has returned false.
  grpc::Status finish() const { return status_; }

 private:
  static client::Connection connect(const Route& route, Duration timeout) {
    return {.address = route.endpoint,
            .credentials = std::make_shared<const client::Credentials>(
                client::Credentials{.pem = {}, .authorization = api::authorization_header()}),
            .channel = open_route(route, timeout)};
  }

  bool end_with(grpc::Status status) {
    status_ = std::move(status);
    return false;
  }

  std::function<bool()> should_stop_;
  Instant deadline_;
  client::EventQueue queue_;
  client::Rpc rpc_;
  grpc::Status status_;
};

}  // namespace pawl::real::cli
