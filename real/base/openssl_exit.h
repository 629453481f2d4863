#pragma once
// OpenSSL 3 frees its locks in an exit handler. A thread of gRPC that is still connecting then crashes the
// process.

#include <cstdint>

// Weak, so that users of the client library need neither OpenSSL's headers nor another linker flag.
// NOLINTBEGIN(readability-identifier-naming,readability-redundant-declaration)
struct ossl_init_settings_st;
extern "C" [[gnu::weak]] int OPENSSL_init_crypto(std::uint64_t opts, const ossl_init_settings_st* settings);
// NOLINTEND(readability-identifier-naming,readability-redundant-declaration)

namespace pawl::real {

/// Has no effect once the process has used OpenSSL.
inline void keep_openssl_at_exit() {
  constexpr std::uint64_t kInitNoAtExit = 0x80000;
  if (OPENSSL_init_crypto != nullptr) OPENSSL_init_crypto(kInitNoAtExit, nullptr);
}

}  // namespace pawl::real
