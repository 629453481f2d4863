#pragma once
// The gRPC completion queue of one thread's calls. Its instants are readings of the monotonic clock.

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>

#include "core/base/time.h"

namespace pawl::client {

/// The tag of an operation in the queue.
class Completion {
 public:
  virtual void complete(bool ok) = 0;

 protected:
  ~Completion() = default;
};

class EventQueue {
 public:
  /// While it exists, a stop request ends a poll().
  class Interrupt {
   public:
    Interrupt(EventQueue& queue, const std::stop_token& stop);

   private:
    std::optional<grpc::Alarm> alarm_;
    std::stop_callback<std::function<void()>> on_stop_;
  };

  /// Every Rpc of the queue must have been destroyed.
  ~EventQueue();

  /// Completes one operation. False if none has ended by `until`.
  bool poll(Instant until);
  /// How many operations poll() has completed.
  std::uint64_t event_count() const { return event_count_; }
  grpc::CompletionQueue* get() { return &queue_; }

 private:
  grpc::CompletionQueue queue_;
  std::uint64_t event_count_ = 0;
};

}  // namespace pawl::client
