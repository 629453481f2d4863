#include "bench/load/options.h"

#include <CLI/CLI.hpp>
#include <charconv>
#include <map>
#include <sstream>

#include "checker/cli/decimal_options.h"
#include "core/base/limits.h"
#include "core/base/version.h"
#include "real/base/defaults.h"
#include "real/grpc/client_tls.h"
#include "real/grpc/credentials.h"

namespace pawl::bench {
namespace {

std::uint64_t* weight_of(Mix& mix, std::string_view name) {
  if (name == "next") return &mix.next;
  if (name == "reserve") return &mix.reserve;
  if (name == "read") return &mix.read;
  return nullptr;
}

const std::map<std::string, Locks> kLocksByName{
    {"apart", Locks::Apart}, {"one", Locks::One}, {"renew", Locks::Renew}};

void add_lock_options(CLI::App& app, LoadOptions& options) {
  CLI::Option* locks =
      app.add_option_function<std::string>(
             "--locks", [&options](const std::string& name) { options.locks = kLocksByName.at(name); },
             "benchmark locks instead of sequences; apart: each client acquires and releases its own lock; "
             "one: all clients contend for one lock; renew: clients renew many leases")
          ->check(CLI::IsMember(kLocksByName));
  for (const char* other : {"--ops", "--rate", "--history", "--sequence", "--mix", "--reserve-count"}) {
    locks->excludes(app.get_option(other));
  }
  app.add_option("--leases", options.leases, "number of locks to hold with --locks renew")
      ->needs(locks)
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
}

}  // namespace

std::expected<Mix, std::string> parse_mix(const std::string& text) {
  Mix mix{.next = 0, .reserve = 0, .read = 0};
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ',');) {
    const std::size_t equals = part.find('=');
    std::uint64_t* weight = weight_of(mix, std::string_view(part).substr(0, equals));
    if (weight == nullptr || equals == std::string::npos) {
      return std::unexpected("'" + part + "' is not next=N, reserve=N or read=N");
    }
    const char* begin = part.data() + equals + 1;
    const char* end = part.data() + part.size();
    const auto [stop, error] = std::from_chars(begin, end, *weight);
    if (error != std::errc{} || stop != end || *weight > 1000) {
      return std::unexpected("the weight in '" + part + "' is not a number from 0 to 1000");
    }
  }
  if (mix.sum() == 0) return std::unexpected("all weights are 0: set at least one, as in next=1");
  return mix;
}

std::expected<LoadOptions, LoadStop> read_load_options(int argc, const char* const* argv) {
  LoadOptions options;
  double time_s = 10;
  double deadline_s = 10;
  std::string mix = "next=1";
  std::string keys = "on";
  CLI::App app("Generates load on a pawl cluster and measures throughput and latency.", "pawl-load");
  app.set_version_flag("--version", std::string("pawl-load ") + program_version());
  std::string endpoints = real::kDefaultGrpcAddress;
  app.add_option("--endpoints", endpoints, "comma-separated gRPC addresses (HOST:PORT)")
      ->capture_default_str();
  app.add_option("--clients", options.clients, "number of clients, each with one request in flight")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  app.add_option("--seconds", time_s, "duration of the run in seconds")
      ->check(CLI::Range(0.01, 1e6))
      ->capture_default_str();
  app.add_option("--ops", options.ops, "stop after this many requests [no limit]");
  app.add_option("--rate", options.rate,
                 "open loop: requests per second, sent without waiting for responses; latency counts from "
                 "the scheduled send time [closed loop]")
      ->check(CLI::Range(0, 10'000'000));
  app.add_option("--history", options.history,
                 "write the operation history (EDN) to this file, for pawl-check");
  app.add_option("--sequence", options.sequence, "name of the sequence; created if it does not exist")
      ->capture_default_str();
  app.add_option("--mix", mix, "weights of the request types, as in next=8,reserve=1,read=1")
      ->capture_default_str();
  app.add_option("--reserve-count", options.reserve_count, "number of values per reserve request")
      ->check(CLI::Range(std::int64_t{1}, kReserveCountMax))
      ->capture_default_str();
  app.add_option("--keys", keys, "on: requests carry idempotency keys and are retried safely; off: no keys")
      ->check(CLI::IsMember({"on", "off"}))
      ->capture_default_str();
  app.add_option("--timeout", deadline_s, "timeout per request in seconds, including retries")
      ->check(CLI::Range(0.01, 1e6))
      ->capture_default_str();
  app.add_flag("--json", options.json, "print the result as one JSON object");
  add_lock_options(app, options);
  real::tls::Files tls;
  bool is_insecure = false;
  real::api::declare_tls_flags(app, tls, is_insecure);
  checker::read_integers_as_decimal(app);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(LoadStop{.exit_code = 0, .text = app.help()});
  } catch (const CLI::CallForVersion& version) {
    return std::unexpected(LoadStop{.exit_code = 0, .text = version.what()});
  } catch (const CLI::ParseError& error) {
    return std::unexpected(LoadStop{.exit_code = 64, .text = error.what()});
  }
  if (const auto secured = real::api::configure_client_tls(tls); !secured)
    return std::unexpected(LoadStop{.exit_code = 64, .text = secured.error()});
  auto parsed = parse_mix(mix);
  if (!parsed) return std::unexpected(LoadStop{.exit_code = 64, .text = "--mix: " + parsed.error()});
  std::istringstream parts(endpoints);
  for (std::string endpoint; std::getline(parts, endpoint, ',');) options.endpoints.push_back(endpoint);
  if (options.endpoints.empty())
    return std::unexpected(LoadStop{.exit_code = 64, .text = "--endpoints is empty"});
  if (is_insecure) real::api::allow_cleartext();
  if (const auto safe = real::api::check_login(options.endpoints); !safe)
    return std::unexpected(LoadStop{.exit_code = 64, .text = safe.error()});
  options.mix = *parsed;
  options.keys = keys == "on" ? Keys::On : Keys::Off;
  options.time = {static_cast<std::int64_t>(time_s * 1e9)};
  options.deadline = {static_cast<std::int64_t>(deadline_s * 1e9)};
  return options;
}

}  // namespace pawl::bench
