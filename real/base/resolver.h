#pragma once
// Makes gRPC resolve host names with the C library. Its own resolver asks DNS for IPv6 addresses even if
// /etc/hosts has the name, and so fails or takes seconds while the DNS server is down.

#include <cstdlib>

namespace pawl::real {

/// gRPC takes its resolver only from the environment.
class ResolverChoice {
 public:
  /// Before any thread starts. A user's own choice stays.
  static void use_c_library() {
    is_ours_ = std::getenv(kVariable) == nullptr;
    if (is_ours_) ::setenv(kVariable, "native", 0);
  }

  /// Before a user's command starts. gRPC must have made a channel, because it then keeps its resolver.
  static void hide_from_children() {
    if (is_ours_) ::unsetenv(kVariable);
  }

 private:
  static constexpr const char* kVariable = "GRPC_DNS_RESOLVER";
  static inline bool is_ours_ = false;
};

}  // namespace pawl::real
