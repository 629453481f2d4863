#pragma once
// Checks in the background whether an advertised address leads to the right cluster from here. Behind a
// tunnel or NAT it may lead nowhere, or to an unrelated pawld whose numbers and locks must never be used.

#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "real/edges/grpc/link.h"

namespace pawl::real::api {

/// Belongs to the thread that polls `queue`. Before destroying it, call cancel() and drain the queue.
class AddressProbe final : Completion {
 public:
  AddressProbe(std::string address, grpc::CompletionQueue& queue, std::function<void()> on_success);

  /// Compares the cluster at the address with the one at `trusted`. Does nothing while a check is running or
  /// has just ended.
  void start(const std::string& trusted);
  void cancel();

 private:
  struct StatusCall {
    std::unique_ptr<v1::Cluster::Stub> stub;
    grpc::ClientContext context;
    std::unique_ptr<grpc::ClientAsyncResponseReader<v1::StatusReply>> reader;
    v1::StatusReply reply;
    grpc::Status status;
  };

  void request_status(const std::string& address);
  void complete(bool ok) override;

  std::string address_;
  std::string trusted_;
  grpc::CompletionQueue& queue_;
  std::function<void()> on_success_;
  std::unique_ptr<StatusCall> call_;
  /// The response from the probed address, while the trusted node is being asked.
  std::optional<v1::StatusReply> candidate_;
  Instant retry_at_;
};

}  // namespace pawl::real::api
