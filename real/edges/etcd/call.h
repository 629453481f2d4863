#pragma once
// One call of a method, whether it arrived as gRPC or as JSON.

#include <google/protobuf/message.h>

#include <string>

#include "real/api/stream_reply.h"
#include "real/base/task.h"
#include "real/edges/etcd/status.h"

namespace pawl::real::etcd {

using google::protobuf::Message;

struct Metadata {
  std::string token;
  std::string certificate_name;
  /// The client prefers an error to waiting for a leader.
  bool requires_leader = false;
  std::string client_address{};
};

class Call {
 public:
  enum class Input : std::uint8_t { Ready, Pending, End };

  virtual ~Call() = default;

  virtual const Metadata& metadata() const = 0;
  /// A malformed request finishes the call.
  virtual Input try_read(Message& request) = 0;
  /// These three do nothing unless the call is open.
  virtual void send(const Message& response) = 0;
  virtual void send_events(const api::StreamReply& response) = 0;
  virtual void finish(const Status& status) = 0;
  /// Neither finished nor canceled.
  virtual bool is_open() const = 0;
  /// A stream must wait before it sends more.
  virtual bool is_congested() const = 0;
  /// Notified when input arrives, congestion ends or the call closes.
  virtual Signal& changed() = 0;

  /// For a caller who has not logged in: a large request finishes the call without being parsed.
  virtual void refuse_large_requests() = 0;

  /// From now on the call's connection is not evicted. False if there is no room for that; the call is then
  /// finished.
  virtual bool begin_watch() { return true; }

  /// Also waits for congestion to end. False if no request follows.
  Task<bool> read(Message& request) {
    while (is_open()) {
      const Input input = is_congested() ? Input::Pending : try_read(request);
      if (input != Input::Pending) co_return input == Input::Ready;
      co_await changed().wait();
    }
    co_return false;
  }
};

}  // namespace pawl::real::etcd
