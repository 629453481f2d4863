#include "sim/programs/cli/workload_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "sim/programs/cli/consistency_models.h"
#include "sim/programs/cli/shared_fields.h"
#include "sim/programs/clients/shipped_clients.h"
#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

/// 20 MiB begin a new log file in most servers, and 70 make the others compact or take a snapshot.
constexpr std::array<std::uint32_t, 16> kUsualBulkMib{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 20, 70};
constexpr std::uint32_t kBulkMibMax = 1'024;
constexpr std::uint32_t kDriverTimeMsMax = 60'000;

void check_numbers(const proto::Driver& driver) {
  const auto is_time = [](std::uint32_t ms) { return ms >= 1 && ms <= kDriverTimeMsMax; };
  require_input(is_time(driver.timeout_ms()) && is_time(driver.interval_ms()),
                fmt::format("timeout_ms and interval_ms must be between 1 and {}", kDriverTimeMsMax));
  for (const std::uint32_t size : driver.bulk_mb())
    require_input(size <= kBulkMibMax, fmt::format("bulk_mb must be at most {}", kBulkMibMax));
  require_input(!driver.has_final_timeout_ms() || driver.final_timeout_ms() != 0,
                "final_timeout_ms must be at least 1");
  require_input(driver.count() != 0, "a workload needs a count of at least 1");
}

std::string model_of_driver(const proto::Driver& driver, const WorkloadKind& kind) {
  const bool has_levels = kind.has_transactions();
  require_input(!driver.has_level() || (has_levels && !driver.has_model()),
                "level applies only to list-append, and not beside a model");
  require_input(!driver.has_model() || !kind.checker_model.empty(),
                fmt::format("the {} workload takes no model", kind.name));
  if (driver.has_model()) return driver.model();
  if (!has_levels) return std::string(kind.checker_model);
  const auto level = require_valid(strongest_level({driver.has_level() ? driver.level() : "serializable"}));
  require_input(level.unchecked_model.empty(),
                fmt::format("the checker has no level {}; the nearest below it is {}", level.unchecked_model,
                            level.name));
  return fmt::format("{} --level {}", kind.checker_model, level.name);
}

void use_shipped_client(const ShippedClient& client, const proto::Driver& driver, WorkloadBlock& block) {
  require_input(std::ranges::count(client.workloads, block.workload.kind->name) > 0,
                fmt::format("the {} client has no workload {}; it has: {}", client.name, driver.workload(),
                            fmt::join(client.workloads, ", ")));
  std::vector<std::string> own_files;
  for (const auto* paths : {&driver.files(), &driver.templates()})
    for (const std::string& path : *paths) own_files.push_back(path.substr(path.rfind('/') + 1));
  ClientProgram program = program_for(client, own_files);
  block.command = program.command + driver.client().substr(client.name.size());
  block.files = std::move(program.files);
}

void add_replicas(const proto::Driver& driver, DriverWorkload& workload) {
  if (driver.replicas().empty()) return;
  require_input(workload.kind->can_read_replicas(),
                fmt::format("the {} workload takes no replicas", workload.kind->name));
  for (const std::string& name : driver.replicas()) std::erase(workload.servers, name);
  require_input(!workload.servers.empty(), "replicas: no server is left for the writes");
  workload.servers.insert(workload.servers.end(), driver.replicas().begin(), driver.replicas().end());
  workload.replica_count = static_cast<std::uint32_t>(driver.replicas_size());
}

}  // namespace

bool has_workload_fields(const proto::Driver& driver) {
  return driver.has_workload() || driver.has_client() || driver.has_level() || !driver.servers().empty() ||
         !driver.replicas().empty() || driver.has_interval_ms() || !driver.bulk_mb().empty() ||
         driver.has_final_timeout_ms();
}

WorkloadBlock read_workload_block(const proto::Driver& driver,
                                  const std::vector<std::string>& first_servers) {
  require_input(
      !driver.has_command(),
      "workload, client, level, servers, replicas, interval_ms, bulk_mb and final_timeout_ms do not "
      "apply beside a command");
  require_input(!driver.has_endless(), "endless applies only to a command");
  const WorkloadKind* kind =
      require_valid(find_workload_kind(driver.workload(), WorkloadKind::Programs::Servers));
  require_input(!driver.client().empty(),
                "a workload needs a client: a command, or one of " + shipped_client_names());
  check_numbers(driver);
  WorkloadBlock block{.workload = {.kind = kind,
                                   .servers = {driver.servers().begin(), driver.servers().end()},
                                   .timeout = milliseconds(driver.timeout_ms()),
                                   .interval = milliseconds(driver.interval_ms()),
                                   .bulk_mib = {driver.bulk_mb().begin(), driver.bulk_mb().end()}},
                      .model = model_of_driver(driver, *kind),
                      .command = driver.client(),
                      .files = {}};
  if (driver.has_final_timeout_ms()) block.workload.final_timeout = milliseconds(driver.final_timeout_ms());
  if (driver.servers().empty()) block.workload.servers = first_servers;
  add_replicas(driver, block.workload);
  const std::optional<ShippedClient> shipped = shipped_client_of(driver.client());
  if (shipped) use_shipped_client(*shipped, driver, block);
  block.workload.has_fixed_interval = driver.has_interval_ms();
  block.workload.has_shipped_client = shipped.has_value();
  // Bulk data is written to registers. The HTTP client has only the operations that it has templates for.
  const bool has_registers = kind->name.ends_with("register") || (shipped && shipped->name != "http");
  if (driver.bulk_mb().empty())
    block.workload.bulk_mib.assign(kUsualBulkMib.begin(),
                                   kUsualBulkMib.begin() + (has_registers ? kUsualBulkMib.size() : 1));
  return block;
}

}  // namespace pawl::sim::external
