// Takes one number over TLS and returns from main. Usage: cpp_tls_client ENDPOINT CA CERT KEY

#include "real/clients/cpp/client.h"

int main(int argc, char** argv) {
  if (argc != 5) return 64;
  const auto client = pawl::Client::connect(
      {.endpoints = {argv[1]}, .tls = pawl::ClientTls{.ca = argv[2], .cert = argv[3], .key = argv[4]}});
  return client && client->next("orders") ? 0 : 1;
}
