#pragma once
// Which connections have a call under way or a stream open. Their sockets cannot tell: who waits for an
// answer says as little as who wants none. Safe in any thread.

#include <grpcpp/server_context.h>

#include <atomic>
#include <charconv>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "real/tls/options.h"

namespace pawl::real::api {

/// Request metadata of a relayed call: the certificate name of the original caller. Trusted only from a node.
inline constexpr const char* kRelayedCertificateHeader = "pawl-certificate-bin";

class Callers {
 public:
  /// A call begins. Returns the descriptor of its connection, with which end() follows.
  int begin(const grpc::CallbackServerContext& context) {
    const int descriptor = descriptor_of(context);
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

  /// Call for every connection before gRPC gets its descriptor.
  void connected(int descriptor, tls::Identity identity) {
    const std::lock_guard lock(mutex_);
    if (identity.is_node || !identity.common_name.empty()) has_certificates_ = true;
    identities_[descriptor] = std::move(identity);
  }

  /// The common name of the caller's verified certificate, if any.
  std::string certificate_name(const grpc::CallbackServerContext& context) const {
    if (!has_certificates_) return {};
    const tls::Identity identity = identity_of(descriptor_of(context));
    // The descriptor of a closed connection may belong to another client by now.
    if (context.IsCancelled()) return {};
    if (!identity.is_node) return identity.common_name;
    const auto relayed = context.client_metadata().find(kRelayedCertificateHeader);
    if (relayed == context.client_metadata().end()) return identity.common_name;
    return {relayed->second.begin(), relayed->second.end()};
  }

 private:
  static int descriptor_of(const grpc::CallbackServerContext& context) {
    // So gRPC calls a connection that it was handed.
    constexpr std::string_view kPrefix = "fd:";
    const std::string peer = context.peer();
    int descriptor = -1;
    if (peer.starts_with(kPrefix))
      std::from_chars(peer.data() + kPrefix.size(), peer.data() + peer.size(), descriptor);
    return descriptor;
  }

  tls::Identity identity_of(int descriptor) const {
    const std::lock_guard lock(mutex_);
    const auto found = identities_.find(descriptor);
    return found == identities_.end() ? tls::Identity{} : found->second;
  }

  mutable std::mutex mutex_;
  /// Nothing is erased: descriptors are few, and used again.
  std::unordered_map<int, int> counts_;
  std::unordered_map<int, tls::Identity> identities_;
  std::atomic<bool> has_certificates_ = false;
};

}  // namespace pawl::real::api
