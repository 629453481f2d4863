// Measures the block allocator on one thread. It advances the sequence `allocator-rate`.

#include <ctime>
#include <iostream>

#include "real/clients/cpp/client.h"

int main(int argc, char** argv) try {
  constexpr int kIds = 200'000'000;
  constexpr int kBlockSize = 10'000'000;
  const auto client = pawl::Client::connect({.endpoints = {argv + 1, argv + argc}}).value();
  client.create_sequence("allocator-rate").value();
  pawl::BlockAllocator allocator(client, "allocator-rate", kBlockSize);
  const std::clock_t start = std::clock();
  std::int64_t last = 0;
  for (int i = 0; i < kIds; ++i) last = allocator.next().value();
  const double cpu_seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  std::cout << kIds / cpu_seconds / 1e6 << " million IDs per CPU second, up to " << last << '\n';
} catch (const std::bad_expected_access<pawl::ClientError>& failure) {
  std::cerr << failure.error().message << "\nusage: pawl-allocator-rate HOST:PORT...\n";
  return 1;
}
