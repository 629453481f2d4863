// With LD_PRELOAD, uses OpenSSL after a program's exit handlers have run, as a thread of gRPC may, and prints
// the result.

#include <dlfcn.h>

#include <cstdint>
#include <cstdio>

namespace {

[[gnu::destructor]] void use_openssl() {
  using Init = int (*)(std::uint64_t, const void*);
  const auto init = reinterpret_cast<Init>(::dlsym(RTLD_DEFAULT, "OPENSSL_init_crypto"));
  if (init != nullptr) std::fputs(init(0, nullptr) == 1 ? "OpenSSL works\n" : "OpenSSL is gone\n", stderr);
}

}  // namespace
