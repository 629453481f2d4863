// A lock with a lease and fencing tokens. No client sees a lease end, so the checker's models do not apply,
// and the workload checks the grants itself.

#include <fmt/format.h>

#include <algorithm>

#include "sim/programs/workloads/client_workload.h"

namespace pawl::sim::external {
namespace {

class LockWorkload final : public ClientWorkload {
 public:
  using ClientWorkload::ClientWorkload;

  bool perform(Connection& connection, std::uint32_t node) override {
    const auto own = grants_.find(connection.client_number());
    if (own == grants_.end()) return acquire(connection, node);
    // Sometimes the lock is held for longer, so that the others meet it.
    return pick(connection, "workload.op", 3) == 0 || release(connection, node, own->second);
  }

  /// A node that has just restarted is the likeliest to repeat a token.
  void finish(Connection& connection) override {
    require_answers(connection, [&](std::uint32_t node) {
      if (const auto own = grants_.find(connection.client_number()); own != grants_.end())
        release(connection, node, own->second);
      if (!grants_.contains(connection.client_number())) acquire(connection, node);
    });
  }

 private:
  static constexpr std::int64_t kLeaseMs = 3'000;
  /// Counted from the request. The rest is for clocks that drift or round.
  static constexpr Duration kCertainLease = milliseconds(kLeaseMs * 4 / 5);

  struct Grant {
    std::string owner;
    std::int64_t token = 0;
    SimTime certain_until;
    bool is_releasing = false;
  };

  bool acquire(Connection& connection, std::uint32_t node) {
    Grant grant{.owner = fmt::format("c{}-{}", connection.client_number(), ++request_count_),
                .certain_until = connection.client_time() + kCertainLease};
    const std::optional<std::int64_t> highest_before = highest_token_;
    const std::size_t call = connection.begin_operation({"acquire", grant.owner});
    Response response = request(
        connection, node, {{"type", "acquire"}, {"owner", grant.owner}, {"ttl_ms", kLeaseMs}}, {"value"});
    const std::optional<std::int64_t> token = integer_of(member(response.body, "value"));
    if (response.is_ok() && !token)
      response.completion = {.end = CallEnd::Refused, .error = "it is held", .is_condition_refused = true};
    if (response.is_ok()) response.completion.value = fmt::format("token {}", *token);
    connection.end_operation(call, response.completion);
    if (!response.is_ok()) return false;
    grant.token = *token;
    if (const auto fault = fault_of(grant, highest_before, connection.client_time()))
      connection.reject(*fault);
    tokens_.insert(grant.token);
    highest_token_ = *tokens_.rbegin();
    grants_.emplace(connection.client_number(), std::move(grant));
    return true;
  }

  /// Returns nothing if the new grant breaks no rule.
  std::optional<Rejection> fault_of(const Grant& grant, std::optional<std::int64_t> highest_before,
                                    SimTime now) const {
    if (tokens_.contains(grant.token))
      return Rejection{"a fencing token is repeated",
                       fmt::format("{} got {}, as an earlier holder did", grant.owner, grant.token)};
    if (highest_before > grant.token)
      return Rejection{"a fencing token goes back", fmt::format("{} got {} after {} was granted", grant.owner,
                                                                grant.token, *highest_before)};
    if (settings().may_clocks_jump || now >= grant.certain_until) return {};
    for (const auto& [client, other] : grants_)
      if (!other.is_releasing && now < other.certain_until)
        return Rejection{"the lock has two holders",
                         fmt::format("{} got it within the lease of {}, who had not released it", grant.owner,
                                     other.owner)};
    return {};
  }

  bool release(Connection& connection, std::uint32_t node, Grant& grant) {
    grant.is_releasing = true;
    const Json body{{"type", "release"}, {"owner", grant.owner}, {"token", grant.token}};
    if (!record(connection, node, {"release", grant.owner}, body).is_ok()) return false;
    grants_.erase(connection.client_number());
    return true;
  }

  /// By client, until its release has succeeded.
  std::map<std::uint32_t, Grant> grants_;
  std::set<std::int64_t> tokens_;
  std::optional<std::int64_t> highest_token_;
  std::uint64_t request_count_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_lock(const WorkloadSettings& settings) {
  return std::make_unique<LockWorkload>(settings);
}

}  // namespace pawl::sim::external
