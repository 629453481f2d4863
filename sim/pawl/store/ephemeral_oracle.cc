#include "sim/pawl/store/ephemeral_oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/work.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/cluster_state.h"
#include "sim/pawl/store/refusals.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {

bool EphemeralOracle::asked(ClientRef client, const node::Ask& ask) {
  if (!std::visit([](const auto& it) { return store::is_ephemeral(it); }, ask)) return false;
  Attempts& attempts = attempts_[to_text(ask)];
  ++attempts.count;
  attempts.first_asked = std::min(attempts.first_asked, findings_->now());
  const auto* request = std::get_if<machine::Request>(&ask);
  if (request != nullptr) locks_.asked(*request);
  const bool may_be_replayed = request != nullptr && request->key;
  Call call{ask, &attempts, attempts.executions.size(),
            may_be_replayed ? attempts.first_asked : findings_->now()};
  for (const auto& terms : terms_)
    call.newest_terms.push_back(terms.empty() ? Term{} : terms.rbegin()->first);
  calls_.insert_or_assign(client, std::move(call));
  return true;
}

void EphemeralOracle::stepped(GroupId id, const node::Group& group, Instant now) {
  if (!group.raft().is_leader()) return;
  const Term term = group.raft().term();
  leaderships_.try_emplace({id, term}, Leadership{now});
  for (const auto& [ask, outcome] : group.ephemeral_keys().trace()) {
    EphemeralModel& model = terms_[id.value].try_emplace(term, *options_).first->second;
    const auto* request = std::get_if<machine::Request>(&ask);
    const bool is_new_write = request != nullptr && !model.remembers(*request);
    std::string fault = model.execute(ask, outcome, now);
    if (fault.empty() && is_new_write) fault = check_admission(*request, outcome, model, group);
    if (fault.empty() && is_new_write)
      fault = check_lock(leaderships_.at({id, term}), *request, outcome, now);
    if (fault.empty()) fault = check_loss(id, term, ask, outcome);
    if (!fault.empty())
      return findings_->violated(oracle::kSerializable,
                                 fmt::format("the leader of term {} executed {} with the result {}; {}",
                                             term.value, to_text(ask), to_text(outcome), fault),
                                 "ephemeral result");
    Attempts& attempts = attempts_[to_text(ask)];
    attempts.executions.push_back({id, term, outcome});
    check_count(ask, attempts);
    check_revisions(id);
  }
}

std::string EphemeralOracle::check_admission(const machine::Request& request, const machine::Outcome& outcome,
                                             const EphemeralModel& model, const node::Group& group) const {
  // The overhead of one request's keys, which the limit does not foresee.
  constexpr std::uint64_t kRequestBytes = 700;
  constexpr std::uint64_t kSpacesBytes = 2048;
  if (model.bytes() > options_->ephemeral_bytes_max + kRequestBytes)
    return "the keys exceed their memory limit";
  if (outcome) {
    const auto& guard = request.guard;
    return guard && !group.machine().locks().is_holder({guard->lock, guard->token}) ? "its guard has ended"
                                                                                    : "";
  }
  if (outcome.error().code == ErrorCode::Fenced && !request.guard && !is_lock_request(request))
    return "it has no guard";
  const std::uint64_t lock_bytes = group.ephemeral_keys().bytes() - group.ephemeral_keys().usage().bytes;
  const bool may_be_full =
      2 * model.bytes() + lock_bytes + kSpacesBytes + kRequestBytes > group.limits().ephemeral_bytes;
  return outcome.error().code == ErrorCode::QuotaExceeded && !may_be_full ? "the limit allows this request"
                                                                          : "";
}

/// A lock may be refused only while a claim of this term, or a lease of an earlier leader, can be in force.
std::string EphemeralOracle::check_lock(Leadership& leadership, const machine::Request& request,
                                        const machine::Outcome& outcome, Instant now) const {
  if (!is_lock_request(request)) return {};
  const std::string name(machine::sequence_name(request.operation));
  auto& ends = leadership.claim_ends[name];
  auto& waiters = leadership.waiters[name];
  // A waiter's lease has begun, if at all, when the leader first sees that its wait is over.
  std::erase_if(waiters, [&](const auto& it) {
    const auto& [wait_ends, lease] = it.second;
    if (now >= wait_ends) ends[it.first] = std::max(ends[it.first], now + machine::with_drift(lease));
    return now >= wait_ends;
  });
  if (!outcome) {
    const Duration longest = machine::with_drift(options_->request_limits.ephemeral_lease_max + kLeaseMin);
    const bool may_be_held = now - leadership.began <= longest + milliseconds(1) || !waiters.empty() ||
                             std::ranges::any_of(ends, [&](const auto& it) { return now <= it.second; });
    return outcome.error().code == ErrorCode::LockHeld && !may_be_held ? "every lease has ended" : "";
  }
  const auto* acquire = std::get_if<machine::LockAcquire>(&request.operation);
  if (const auto* waiter = std::get_if<machine::InLine>(&*outcome); waiter != nullptr && acquire != nullptr)
    waiters[waiter->token] = {now + machine::with_drift(acquire->wait), acquire->lease};
  if (const auto* released = std::get_if<machine::Released>(&*outcome)) {
    ends.erase(released->token);
    waiters.erase(released->token);
  }
  if (const auto* locked = std::get_if<machine::Locked>(&*outcome)) {
    Instant& end = ends[locked->lock.token];
    end = std::max(end, now + machine::with_drift(locked->lock.lease));
  }
  return {};
}

std::string EphemeralOracle::check_loss(GroupId id, Term term, const node::Ask& ask,
                                        const machine::Outcome& outcome) const {
  const auto* query = std::get_if<machine::Query>(&ask);
  const auto* poll = query == nullptr ? nullptr : store::request_as<store::ReadEventsRequest>(*query);
  if (poll == nullptr || poll->revision == 0) return {};
  const auto* page = outcome ? store::reply_as<store::ReadEventsReply>(*outcome) : nullptr;
  if (page != nullptr && !page->events.empty() && page->events.front().lost) return {};
  for (const auto& [earlier, model] : terms_[id.value])
    if (earlier < term && model.last_revision() != 0 && poll->revision <= model.last_revision() + 1)
      return fmt::format("it does not report the loss of the keys of term {}", earlier.value);
  return {};
}

void EphemeralOracle::check_revisions(GroupId id) const {
  std::uint64_t highest = 0;
  for (const auto& [term, model] : terms_[id.value]) {
    if (model.first_revision() == 0) continue;
    PAWL_SOMETIMES("oracle.ephemeral-revisions-span-terms", highest != 0);
    if (model.first_revision() <= highest)
      findings_->violated(oracle::kSerializable,
                          fmt::format("term {} used the ephemeral revision {}, and an earlier term used {}",
                                      term.value, model.first_revision(), highest),
                          "ephemeral revision");
    highest = model.last_revision();
  }
}

void EphemeralOracle::check_count(const node::Ask& ask, const Attempts& attempts) const {
  if (std::holds_alternative<machine::Query>(ask) || attempts.executions.size() <= attempts.count) return;
  findings_->violated(oracle::kRefused,
                      fmt::format("{} ran {} times, but only {} attempts were sent and not refused",
                                  to_text(ask), attempts.executions.size(), attempts.count),
                      "ephemeral write");
}

bool EphemeralOracle::answered(const node::ClientReply& reply) {
  const auto found = calls_.extract(reply.client);
  if (!found) return false;
  const Call& call = found.mapped();
  if (!reply.outcome) {
    using enum ErrorCode;
    const ErrorCode code = reply.outcome.error().code;
    if (code == LeadershipLost || code == TimedOut) return true;
    if (code == NotLeader || code == Overloaded || code == ShuttingDown) {
      --call.attempts->count;
      check_count(call.ask, *call.attempts);
      return true;
    }
  }
  if (const auto* request = std::get_if<machine::Request>(&call.ask))
    locks_.answered(*request, call.lease_start, reply.outcome);
  if (!explains(call, reply.outcome))
    findings_->violated(
        oracle::kSerializable,
        fmt::format("the response to {} was {}, which no current leader gave after its arrival",
                    to_text(call.ask), to_text(reply.outcome)),
        "ephemeral response");
  return true;
}

bool EphemeralOracle::explains(const Call& call, const machine::Outcome& response) const {
  const auto has_execution = [&](const auto& matches) {
    return std::ranges::any_of(
        std::span(call.attempts->executions).subspan(call.earlier_executions),
        [&](const Execution& it) { return it.term >= call.newest_terms[it.group.value] && matches(it); });
  };
  const auto* query = std::get_if<machine::Query>(&call.ask);
  if (!response || query == nullptr || store::request_as<store::ScanKeysRequest>(*query) == nullptr ||
      !std::get<machine::StoreOperation>(*query).name.empty())
    return has_execution([&](const Execution& it) { return it.outcome == response; });
  PAWL_SOMETIMES("oracle.ephemeral-scan-spans-groups", terms_.size() > 1);
  for (GroupId group; group.value < terms_.size(); group = group.next()) {
    auto part = store::reply_as<store::ScanKeysReply>(*response)->entries;
    std::erase_if(part, [&](const auto& it) { return model::group_of_name(it.key, terms_.size()) != group; });
    const auto has_part = [&](const Execution& it) {
      if (it.group != group || !it.outcome) return false;
      store::ScanKeysReply page = *store::reply_as<store::ScanKeysReply>(*it.outcome);
      model::end_page_at(store::reply_as<store::ScanKeysReply>(*response)->next, page);
      return page.entries == part;
    };
    if (!has_execution(has_part)) return false;
  }
  return true;
}

}  // namespace pawl::sim
