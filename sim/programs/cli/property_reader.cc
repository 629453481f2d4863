#include "sim/programs/cli/property_reader.h"

#include <fmt/format.h>

#include <set>

#include "sim/base/strings.h"
#include "sim/oracle/property_counts.h"
#include "sim/programs/base/embedded_files.h"
#include "sim/programs/clients/shipped_clients.h"
#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kRunnerFile = "property_runner.py";

/// The name of the shipped client that needs the same library; empty if the URL is of no known kind.
std::string client_for_database(const std::string& url) {
  if (url.starts_with("postgresql://") || url.starts_with("postgres://")) return "postgres";
  return url.starts_with("mysql://") || url.starts_with("mariadb://") ? "mysql" : "";
}

std::string test_complaint(const proto::PropertyTest& test, const StatedProperty& property) {
  if ((property.command + property.query).empty() || (property.command + property.query).contains('\0'))
    return "give it a `command` or an `sql` query";
  if (!property.command.empty()) return test.has_database() ? "database applies only to `sql`" : "";
  if (!test.env().empty() || !test.files().empty() || !test.templates().empty())
    return "env, files and templates apply only to a command";
  if (!client_for_database(property.database).empty()) return {};
  return "its query needs a database, such as \"postgresql://USER@HOST/NAME\" or \"mysql://USER@HOST/NAME\"";
}

}  // namespace

const proto::PropertyTest* test_of(const proto::Property& property) {
  return property.has_always()       ? &property.always()
         : property.has_eventually() ? &property.eventually()
         : property.has_sometimes()  ? &property.sometimes()
                                     : nullptr;
}

proto::PropertyTest* test_of(proto::Property& property) {
  return property.has_always()       ? property.mutable_always()
         : property.has_eventually() ? property.mutable_eventually()
         : property.has_sometimes()  ? property.mutable_sometimes()
                                     : nullptr;
}

std::expected<std::vector<StatedProperty>, std::string> read_properties(
    const proto::PlainScenario& scenario) {
  std::vector<StatedProperty> properties;
  std::set<std::string> oracles;
  for (const proto::Property& block : scenario.property()) {
    const auto refuse = [&](std::string_view why) {
      return std::unexpected(fmt::format("property {:?}: {}", block.name(), why));
    };
    if (block.name().empty() || single_line(block.name()) != block.name())
      return refuse("its name must be one line of text");
    if (!oracles.insert(property_oracle(block.name())).second) return refuse("two properties have this name");
    const proto::PropertyTest* const test = test_of(block);
    if (test == nullptr && !block.known_failure())
      return refuse("give it `always`, `eventually` or `sometimes`, or mark it with `known_failure: true`");
    if (test == nullptr) continue;
    if (scenario.server().empty() && scenario.compose().empty())
      return refuse("it needs a server block; without one, use `check` or assertions");
    if (block.has_sometimes() && block.known_failure())
      return refuse("`sometimes` never fails, so known_failure does not apply");
    using enum StatedProperty::Kind;
    StatedProperty& property = properties.emplace_back(
        StatedProperty{.name = block.name(),
                       .kind = block.has_always()       ? Always
                               : block.has_eventually() ? Eventually
                                                        : Sometimes,
                       .command = test->command(),
                       .query = test->sql(),
                       .database = test->has_database() ? test->database() : scenario.database(),
                       .environment = {test->env().begin(), test->env().end()},
                       .interval = milliseconds(test->every_ms())});
    if (test->has_within_ms()) property.time_limit = milliseconds(test->within_ms());
    if (const std::string complaint = test_complaint(*test, property); !complaint.empty())
      return refuse(complaint);
  }
  return properties;
}

PropertyRunner property_runner_for(const std::vector<StatedProperty>& properties) {
  ShippedClient needs;
  needs.name = "property";
  for (const StatedProperty& property : properties) {
    const auto client =
        shipped_client_of(property.query.empty() ? "" : client_for_database(property.database));
    if (!client || needs.module.contains(client->module)) continue;
    needs.remedy += (needs.module.empty() ? "" : ", and ") + client->remedy;
    needs.module += (needs.module.empty() ? "" : ", ") + client->module;
  }
  return PropertyRunner{fmt::format("exec {}{} {}", shell_word(python_for(needs)),
                                    needs.module.empty() ? " -S" : "", kRunnerFile),
                        {std::string(kRunnerFile), std::string(find_example(kRunnerFile)->text), 0644}};
}

}  // namespace pawl::sim::external
