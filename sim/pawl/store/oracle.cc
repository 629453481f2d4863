#include "sim/pawl/store/oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/commit/operations.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/audit/entry_forecast.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/refusals.h"
#include "sim/pawl/store/replays.h"

namespace pawl::sim {
namespace {

/// Such an error says nothing about the data.
bool is_unavailable(const machine::Outcome& response) {
  if (response) return false;
  using enum ErrorCode;
  const ErrorCode code = response.error().code;
  return code == NotLeader || code == Overloaded || code == ShuttingDown || code == LeadershipLost ||
         code == TimedOut;
}

/// The description of a stream that spans groups runs as a transaction of one step.
std::optional<machine::Request> transaction_behind(const node::Ask& ask, std::uint64_t groups) {
  const auto* query = std::get_if<machine::Query>(&ask);
  const auto* describe = query == nullptr ? nullptr : store::request_as<store::DescribeStreamRequest>(*query);
  if (describe == nullptr || describe->partition || groups == 1) return std::nullopt;
  return machine::Request{{}, std::get<machine::StoreOperation>(*query)};
}

}  // namespace

void StoreOracle::booted(NodeId node) {
  uncoordinated_.erase(node);
  std::erase_if(calls_, [&](const auto& it) { return it.second.node == node; });
}

void StoreOracle::asked(NodeId node, ClientRef client, const node::Ask& ask, node::WhenNotLeader way) {
  if (const auto* request = std::get_if<machine::Request>(&ask)) {
    key_ages_.asked(client, *request);
    leases_.asked(client, *request);
  }
  if (ephemeral_.asked(client, ask)) return;
  Call call{node, ask, findings_->now(), {order_.state().serial()}};
  if (!is_well_formed(ask, *plan_)) {
    call.is_valid = false;
  } else if (const auto* request = std::get_if<machine::Request>(&ask)) {
    call.earlier_results = writes_.received(*request, order_.state().serial());
    if (!commit::group_of(*request, plan_->options.groups)) uncoordinated_[node].push_back(*request);
  } else if (way == node::WhenNotLeader::ReadStale) {
    // Its response must have been true at some time.
    call.start = {0, ClusterTime{-seconds(3600).ns}};
  } else {
    call.start = start_of(std::get<machine::Query>(ask));
    if (auto transaction = transaction_behind(ask, plan_->options.groups)) {
      writes_.received(*transaction, order_.state().serial());
      uncoordinated_[node].push_back(*std::move(transaction));
    }
  }
  calls_.insert_or_assign(client, std::move(call));
}

ReadStart StoreOracle::start_of(const machine::Query& query) const {
  ReadStart start{order_.state().serial()};
  const auto group = commit::group_of(query, plan_->options.groups);
  // A key that moves has no single cluster time. Transactions and arrivals check its time to live.
  if (!group) return {start.serial, ClusterTime{-seconds(3600).ns}};
  const GroupReplay& replay = order_.replay(*group);
  start.time = replay.context().now;
  if (const auto* poll = store::request_as<store::ReadEventsRequest>(query)) {
    const machine::Outcome position =
        replay.machine().query(store::operation({store::ReadEventsRequest{poll->space}}));
    // It fails during an import.
    if (position) start.event_revision = store::reply_as<store::ReadEventsReply>(*position)->revision;
  }
  return start;
}

/// A coordinator numbers its transactions in their order of arrival.
void StoreOracle::stepped(NodeId node, WallTime wall, std::span<const GroupStep> groups) {
  key_ages_.clock_shows(wall);
  std::set<SerialOrder::AttemptId> attempts;
  for (const GroupStep& group : groups) {
    for (const node::FromClient& input : group.asked) {
      const auto* request = std::get_if<machine::Request>(&input.content);
      const auto* prepare = request == nullptr ? nullptr : commit::request_as<commit::Prepare>(*request);
      if (const auto* probe = request == nullptr ? nullptr : commit::request_as<commit::Probe>(*request))
        attempts.insert(SerialOrder::attempt_of(*probe));
      // It needs no attempt: the owner's log shows the request itself.
      if (request != nullptr && ranges::is_direct_write(*request)) std::erase(uncoordinated_[node], *request);
      if (prepare != nullptr && !prepare->transfer) attempts.insert(SerialOrder::attempt_of(*prepare));
    }
  }
  for (const SerialOrder::AttemptId& attempt : attempts) {
    if (order_.knows(attempt)) continue;
    std::deque<machine::Request>& waiting = uncoordinated_[node];
    if (waiting.empty())
      return findings_->violated(oracle::kRefused, "a node coordinates a request that no client sent",
                                 "unknown attempt");
    order_.coordinates(attempt, std::move(waiting.front()));
    waiting.pop_front();
  }
}

void StoreOracle::committed(GroupId group, const LogBook& logs, const node::Status& status,
                            const SerialOrder::LockObserver& observe) {
  const GroupReplay& replay = order_.replay(group);
  if (replay.context().index == logs.committed_last()) return;
  while (replay.context().index < logs.committed_last()) {
    const Command* command = logs.committed_command(replay.context().index.next());
    const EntryForecast forecast(replay.machine(), command);
    order_.apply(group, command, observe);
    forecast.check(replay.context().index, *findings_);
    peak_bytes_[group.value] = std::max(peak_bytes_[group.value], replay.machine().sequence_bytes());
  }
  if (status.applied == logs.committed_last() && !status.is_hollow &&
      status.digest != replay.machine().digest())
    findings_->violated(oracle::kDigest, fmt::format("the state at index {} differs from a replay of the log",
                                                     status.applied.value));
}

void StoreOracle::answered(NodeId node, const node::ClientReply& reply) {
  ++responses_checked_;
  key_ages_.answered(reply);
  leases_.answered(reply);
  // A request for a turn is part of a client's call, which goes on without one.
  const auto pending = calls_.find(reply.client);
  const auto* asked = pending == calls_.end() ? nullptr : std::get_if<machine::Request>(&pending->second.ask);
  const bool is_for_a_turn = asked != nullptr && commit::request_as<commit::Pin>(*asked) != nullptr;
  if (const std::string fault = check_refusal(reply.outcome); !fault.empty() && !is_for_a_turn)
    findings_->violated(oracle::kRefused, fmt::format("{}, but {}", to_text(reply.outcome), fault),
                        "no cause");
  if (ephemeral_.answered(reply)) return;
  const auto found = calls_.extract(reply.client);
  if (!found || found.mapped().node != node)
    return findings_->violated(oracle::kSerializable, "a response matches no pending request");
  const Call& call = found.mapped();
  check_latency(call);
  if (const auto* page = reply.outcome ? store::reply_as<store::ReadEventsReply>(*reply.outcome) : nullptr)
    events_checked_ += page->events.size();
  const auto* query = std::get_if<machine::Query>(&call.ask);
  const std::string fault = check(call, reply.outcome);
  if (fault.empty()) return;
  findings_->violated(oracle::kSerializable,
                      fmt::format("node {} responded to {} with {}; {}", call.node.value, to_text(call.ask),
                                  to_text(reply.outcome), fault),
                      query != nullptr ? "response to a read" : "response to a write");
}

std::string StoreOracle::check(const Call& call, const machine::Outcome& response) {
  if (!call.is_valid) {
    const bool is_refused = !response && response.error().code == ErrorCode::InvalidArgument;
    return is_refused || is_unavailable(response) ? "" : "the request is malformed";
  }
  const auto* query = std::get_if<machine::Query>(&call.ask);
  if (query == nullptr) return check_write(call, response);
  if (const auto transaction = transaction_behind(call.ask, plan_->options.groups);
      transaction && exceeds_a_limit(order_.state(), call.start.serial, *transaction, response))
    return {};
  return is_unavailable(response) ? "" : check_read(order_.state(), *query, call.start, response);
}

std::string StoreOracle::check_write(const Call& call, const machine::Outcome& response) {
  const auto& request = std::get<machine::Request>(call.ask);
  // A turn has no visible effect.
  if (std::holds_alternative<machine::CommitOperation>(request.operation)) return {};
  const bool is_over_quota = !response && response.error().code == ErrorCode::QuotaExceeded;
  if (is_over_quota && !may_exceed_quota(request)) return "the quota allows this request";
  if (is_over_quota || is_unavailable(response)) {
    if (certainty(response.error().code) == Certainty::DidNotHappen) writes_.count_end(request);
    return {};
  }
  const auto* transaction = request.guard ? nullptr : std::get_if<machine::Transaction>(&request.operation);
  const auto is_true_read = [&] {
    const std::uint64_t first = request.key ? writes_.first_serial(request) : call.start.serial;
    // Without a record, a copy of a request that could have written might still do so.
    return transaction != nullptr && was_true_since(order_.state(), *transaction, first, response,
                                                    !request.key || writes_.is_replay(request, response));
  };
  // Any other response to a request with an idempotency key comes from an entry since its arrival.
  const bool needs_no_entry =
      std::holds_alternative<machine::Transaction>(request.operation) ||
      !commit::group_of(request, plan_->options.groups) ||
      (plan_->disk_quota_bytes != 0 && !response && response.error().code == ErrorCode::KeysFull);
  if (needs_no_entry && writes_.is_replay(request, response)) {
    if (model::has_false_mark(request.operation, response, order_.state().objects.back().sequences))
      return "that incarnation has not ended";
    // The record of a transaction without holds has not been compared with the model yet.
    const bool is_unchecked = transaction != nullptr && response && writes_.last_result(request) == nullptr &&
                              store::receipt_of(request.operation) == nullptr;
    return is_unchecked && !is_true_read() ? "that was never true during the request" : "";
  }
  if (writes_.take_result(request, call.earlier_results, response)) return {};
  // Reads and doomed writes need no entry.
  if (is_true_read() && (response || !writes_.has_own_record(request))) {
    if (!response) writes_.count_end(request);
    return {};
  }
  if (exceeds_a_limit(order_.state(), call.start.serial, request, response)) return {};
  // A leader may renew a lease without an entry.
  if (const auto* renew = std::get_if<machine::LockRenew>(&request.operation);
      renew != nullptr && !request.key && !renew->owner)
    return check_read(order_.state(), machine::LockAwait{renew->name, renew->token}, call.start, response);
  const machine::Outcome* expected = writes_.last_result(request);
  return expected == nullptr ? "the model has no such result" : "the model's result is " + to_text(*expected);
}

bool StoreOracle::may_exceed_quota(const machine::Request& request) const {
  if (store::request_as<store::DeleteKeyRequest>(request.operation) != nullptr ||
      store::request_as<store::DeleteRangeRequest>(request.operation) != nullptr)
    return false;
  const auto* reserve = std::get_if<machine::SequenceReserve>(&request.operation);
  const bool may_add_to_key = reserve != nullptr &&
                              reserve->on_missing == machine::OnMissing::CreateOrAddToKey &&
                              order_.state().keys.logs().contains({"", reserve->name});
  const bool may_write_keys = may_add_to_key ||
                              std::holds_alternative<machine::StoreOperation>(request.operation) ||
                              std::holds_alternative<machine::Transaction>(request.operation);
  if (may_write_keys && plan_->disk_quota_bytes != 0 &&
      std::accumulate(peak_bytes_.begin(), peak_bytes_.end(), std::uint64_t{0}) >= plan_->disk_quota_bytes)
    return true;
  const node::Options& options = plan_->options;
  return std::ranges::max(peak_bytes_) + machine::size_bytes(request) >
         (options.group_minimum ? options.group_minimum->sequence_bytes : options.quota.sequence_bytes);
}

std::string StoreOracle::check_refusal(const machine::Outcome& response) const {
  if (response) return {};
  const ErrorCode code = response.error().code;
  // Only these runs are known to stay far from every limit.
  const auto is_shrunk = [](const tunable::Definition& it) { return tunable::is_shrunk(it.name); };
  const bool is_quiet = plan_->service.store_response != Duration{} && plan_->faults.empty() &&
                        std::ranges::none_of(tunable::definitions(), is_shrunk);
  return code == ErrorCode::Overloaded && is_quiet ? "no limit has been reached" : "";
}

void StoreOracle::check_latency(const Call& call) const {
  if (plan_->service.store_response == Duration{}) return;
  const auto* query = std::get_if<machine::Query>(&call.ask);
  const bool is_long_poll = query != nullptr && machine::may_wait(*query);
  const Duration limit =
      plan_->service.store_response + (is_long_poll ? plan_->options.await_max : Duration{});
  const Duration taken = findings_->now() - std::max(call.received, SimTime{} + plan_->span.warmup);
  if (taken <= limit) return;
  findings_->violated(oracle::kService,
                      fmt::format("{} took {} ms; the limit is {} ms", to_text(call.ask),
                                  taken.ns / 1'000'000, limit.ns / 1'000'000),
                      "slow response");
}

}  // namespace pawl::sim
