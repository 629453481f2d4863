// Transfers between accounts: every read shows the same total, and no negative balance.

#include <fmt/format.h>

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

class BankWorkload final : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

  bool perform(Connection& connection, std::uint32_t node) override {
    if (!is_open_) return open_accounts(connection, node);
    return pick(connection, "workload.op", 2) == 0 ? read(connection, node) : transfer(connection, node);
  }

  void finish(Connection& connection) override {
    top_up(connection);
    if (is_open_ && !try_nodes(connection, 0, [&](std::uint32_t node) { return read(connection, node); }))
      connection.reject(failed_final_reads("a read of the accounts"));
  }

 private:
  static constexpr std::uint64_t kAccounts = 5;
  static constexpr std::uint64_t kFirstBalance = 20;

  bool open_accounts(Connection& connection, std::uint32_t node) {
    const Json body{{"type", "open"}, {"accounts", kAccounts}, {"value", kFirstBalance}};
    if (!record(connection, node, {.function = "open", .is_for_checker = false}, body).is_ok()) return false;
    is_open_ = true;
    return true;
  }

  bool transfer(Connection& connection, std::uint32_t node) {
    const std::uint64_t from = pick(connection, "workload.key", kAccounts);
    const std::uint64_t to = (from + 1 + pick(connection, "workload.other_key", kAccounts - 1)) % kAccounts;
    const std::uint64_t amount = 1 + pick(connection, "workload.delta", kFirstBalance);
    const Json body{{"type", "transfer"}, {"from", from}, {"to", to}, {"value", amount}};
    const std::string value = fmt::format("{{:from {}, :to {}, :amount {}}}", from, to, amount);
    return record(connection, node, {"transfer", value}, body).is_ok();
  }

  bool read(Connection& connection, std::uint32_t node) {
    const std::size_t call = connection.begin_operation({"read"});
    const RequiredField list{"value", [](const Json& value) { return value.is_array(); }, "a list"};
    Response response = request(connection, node, {{"type", "read"}, {"accounts", kAccounts}}, list);
    if (response.is_ok()) {
      const Json& balances = member(response.body, "value");
      std::string text;
      for (std::size_t account = 0; account < std::max<std::size_t>(kAccounts, balances.size()); ++account)
        text += fmt::format("{}{} {}", account == 0 ? "" : ", ", account,
                            account < balances.size() ? edn_of(balances[account]) : "nil");
      response.completion.value = '{' + text + '}';
    }
    connection.end_operation(call, response.completion);
    return response.is_ok();
  }

  bool is_open_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_bank(const WorkloadSettings& settings) {
  return std::make_unique<BankWorkload>(settings);
}

}  // namespace pawl::sim::external
