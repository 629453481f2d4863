#include "sim/run/performance.h"

#include <fmt/format.h>

namespace pawl::sim {
namespace {

std::string quantiles_line(const std::string& title, const Latencies& latencies) {
  if (latencies.counts.empty()) return {};
  const auto at = [&](std::uint64_t permille) { return latency_text(latencies.quantile_us(permille)); };
  return fmt::format("  {}: median {}, p95 {}, p99 {}, max {}\n", title, at(500), at(950), at(990),
                     at(1'000));
}

}  // namespace

void Latencies::add(Duration latency) {
  const std::int64_t us = latency.ns / 1'000;
  std::int64_t unit = 1;
  while (us / unit >= 1'000) unit *= 10;
  ++counts[(us + unit / 2) / unit * unit];
}

void Latencies::add(const Latencies& others) {
  for (const auto& [us, count] : others.counts) counts[us] += count;
}

std::uint64_t Latencies::count() const {
  std::uint64_t total = 0;
  for (const auto& [us, count] : counts) total += count;
  return total;
}

std::int64_t Latencies::quantile_us(std::uint64_t permille) const {
  const std::uint64_t wanted = count() * permille;
  std::uint64_t so_far = 0;
  for (const auto& [us, count] : counts)
    if ((so_far += count) * 1'000 >= wanted) return us;
  return 0;
}

void Performance::count_messages(const std::string& type, std::uint64_t count) {
  constexpr std::size_t kTypesMax = 64;
  messages[messages.size() < kTypesMax || messages.contains(type) ? type : "other"] += count;
}

std::uint64_t Performance::message_count() const {
  std::uint64_t total = 0;
  for (const auto& [type, count] : messages) total += count;
  return total;
}

void Performance::add(const Performance& other) {
  operations += other.operations;
  answers += other.answers;
  for (const auto& [type, count] : other.messages) count_messages(type, count);
  for (const auto& [function, of_function] : other.latencies) latencies[function].add(of_function);
  stable_latency.add(other.stable_latency);
}

std::string performance_text(const Performance& performance) {
  if (performance.is_empty()) return {};
  const auto per_operation = [&](std::uint64_t count) {
    return static_cast<double>(count) / static_cast<double>(performance.operations);
  };
  const std::uint64_t between_nodes = performance.message_count();
  std::string text = fmt::format(
      "  messages per operation: {:.2f} between nodes, {:.2f} with those of clients ({} operations)\n",
      per_operation(between_nodes),
      per_operation(between_nodes + performance.operations + performance.answers), performance.operations);
  for (const auto& [function, latencies] : performance.latencies)
    text += quantiles_line("latency of " + function, latencies);
  return text + quantiles_line("stable latency", performance.stable_latency);
}

std::string latency_text(std::int64_t latency_us) {
  return fmt::format("{} ms", static_cast<double>(latency_us) / 1e3);
}

}  // namespace pawl::sim
