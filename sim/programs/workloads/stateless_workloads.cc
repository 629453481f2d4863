// echo and unique-ids.

#include <fmt/format.h>

#include "sim/linux/base/text.h"
#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

class EchoWorkload final : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

  bool perform(Connection& connection, std::uint32_t node) override {
    const Json text = fmt::format("Please echo {}", ++count_);
    const Response response =
        record(connection, node, {"echo", edn_of(text)}, {{"type", "echo"}, {"echo", text}}, {"echo"});
    if (response.is_ok() && member(response.body, "echo") != text)
      connection.reject({"wrong echo", fmt::format("sent {} and got {}", text.dump(),
                                                   excerpt(response.completion.value, 200))});
    return response.is_ok();
  }

  void finish(Connection& connection) override {
    for (std::uint32_t node = 0; node < settings().node_count; ++node)
      insist(connection, node, [&] { return perform(connection, node); });
  }

 private:
  std::uint64_t count_ = 0;
};

class UniqueIdsWorkload final : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

  bool perform(Connection& connection, std::uint32_t node) override {
    const RequiredField id{"id", [](const Json& value) { return !value.is_null(); },
                           "a value other than null"};
    return record(connection, node, {"generate"}, {{"type", "generate"}}, id).is_ok();
  }

  /// A node that has just restarted is the likeliest to repeat an ID.
  void finish(Connection& connection) override {
    require_answers(connection, [&](std::uint32_t node) { perform(connection, node); });
  }
};

}  // namespace

std::unique_ptr<Workload> make_echo(const WorkloadSettings& settings) {
  return std::make_unique<EchoWorkload>(settings);
}

std::unique_ptr<Workload> make_unique_ids(const WorkloadSettings& settings) {
  return std::make_unique<UniqueIdsWorkload>(settings);
}

}  // namespace pawl::sim::external
