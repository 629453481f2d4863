// Uses OpenSSL, takes one number over TLS and returns from main. Usage: cpp_tls_client ENDPOINT CA CERT KEY

#include "real/base/openssl_exit.h"
#include "real/clients/cpp/client.h"

namespace {

constexpr std::uint64_t kLoadErrorStrings = 2;
/// Earlier than anything in main().
const bool kHasUsedOpenssl =
    OPENSSL_init_crypto != nullptr && OPENSSL_init_crypto(kLoadErrorStrings, nullptr) == 1;

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return 64;
  if (!kHasUsedOpenssl) return 2;
  const auto client = pawl::Client::connect(
      {.endpoints = {argv[1]}, .tls = pawl::ClientTls{.ca = argv[2], .cert = argv[3], .key = argv[4]}});
  return client && client->next("orders") ? 0 : 1;
}
