// store_load: runs one workload against pawl or etcd and prints one line of JSON.

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>

#include "bench/store_load/workloads.h"
#include "real/grpc/client_tls.h"
#include "real/grpc/credentials.h"
#include "real/grpc/plain_mutexes.h"

void pawl::bench::abort_load(const std::string& reason) {
  fmt::print(stderr, "store_load: {}\n", reason);
  std::_Exit(1);
}

int main(int argc, char** argv) try {
  using namespace pawl::bench;
  Workload workload;
  std::string system;
  bool ephemeral = false;
  std::vector<std::string> endpoints;
  CLI::App app("The gRPC load program of bench/report, whose --help describes the workloads.");
  app.add_option("system", system)->required()->check(CLI::IsMember({"etcd", "pawl-unary", "pawl-exchange"}));
  app.add_option("workload", workload.name)
      ->required()
      ->check(CLI::IsMember({"fill", "put", "get", "watch", "open-accounts", "transfer", "move", "audit",
                             "sequential", "append"}));
  app.add_option("--endpoints", endpoints, "comma-separated HOST:PORT")->required()->delimiter(',');
  app.add_flag("--ephemeral", ephemeral, "put and get ephemeral keys; only for pawl");
  app.add_option("--prefix", workload.prefix, "start of every key");
  app.add_option("--keys", workload.keys, "number of keys or accounts")->check(CLI::PositiveNumber);
  app.add_option("--clients", workload.clients, "operations in flight, or watchers")
      ->check(CLI::PositiveNumber);
  app.add_option("--value-bytes", workload.value_bytes, "size of a value")->check(CLI::PositiveNumber);
  app.add_option("--batch", workload.batch, "records in an append")->check(CLI::PositiveNumber);
  app.add_option("--across-groups", workload.across_groups, "each transfer spans two of this many groups")
      ->check(CLI::PositiveNumber);
  app.add_option("--seconds", workload.seconds, "length of the measurement")->check(CLI::Range(0.01, 1e6));
  CLI11_PARSE(app, argc, argv);

  pawl::real::api::use_plain_mutexes();
  if (system != "etcd")
    if (const auto secured = pawl::real::api::configure_client_tls({}); !secured) abort_load(secured.error());
  if (const auto safe = pawl::real::api::check_login(endpoints); !safe) abort_load(safe.error());
  const auto client = system == "etcd" ? make_etcd_client(endpoints)
                                       : make_pawl_client(endpoints, system == "pawl-exchange", ephemeral);
  const Measurement result = run_workload(*client, workload);
  const auto ms = [](pawl::Duration duration) { return static_cast<double>(duration.ns) / 1e6; };
  const auto count = static_cast<double>(result.latency.count());
  fmt::print(
      "{{\"per_second\":{},\"p50_ms\":{},\"p99_ms\":{},\"conflicts\":{},\"fewest\":{},\"retries\":{}}}\n",
      count > 0 ? count * 1e3 / ms(result.elapsed) : 0, ms(result.latency.percentile(0.5)),
      ms(result.latency.percentile(0.99)), result.conflicts, result.fewest, client->retries());
  // Watch streams are still open, so the completion queue cannot be destroyed.
  std::_Exit(std::fflush(stdout) == 0 ? 0 : 1);
} catch (const std::exception& error) {
  pawl::bench::abort_load(error.what());
}
