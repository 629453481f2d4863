#pragma once
// Which connections have a call under way or a stream open. Their sockets cannot tell: who waits for an
// answer says as little as who wants none. Safe in any thread.

#include <grpcpp/server_context.h>

#include <charconv>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace pawl::real::api {

class Callers {
 public:
  /// A call begins. Returns the descriptor of its connection, with which end() follows.
  int begin(const grpc::CallbackServerContext& context) {
    // So gRPC calls a connection that it was handed.
    constexpr std::string_view kPrefix = "fd:";
    const std::string peer = context.peer();
    int descriptor = -1;
    if (peer.starts_with(kPrefix))
      std::from_chars(peer.data() + kPrefix.size(), peer.data() + peer.size(), descriptor);
    const std::lock_guard lock(mutex_);
    ++counts_[descriptor];
    return descriptor;
  }
  void end(int descriptor) {
    const std::lock_guard lock(mutex_);
    --counts_[descriptor];
  }
  /// For a moment also of a new connection that has the number of one whose calls are just ending.
  bool has_calls(int descriptor) const {
    const std::lock_guard lock(mutex_);
    const auto found = counts_.find(descriptor);
    return found != counts_.end() && found->second > 0;
  }

 private:
  mutable std::mutex mutex_;
  /// Nothing is erased: descriptors are few, and used again.
  std::unordered_map<int, int> counts_;
};

}  // namespace pawl::real::api
