#include "core/node/commit/transaction_driver.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/refuse.h"
#include "core/machine/requests/asked.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/responses.h"
#include "core/machine/roots.h"
#include "core/machine/slot.h"
#include "core/machine/store/operations.h"

namespace pawl::node {
namespace {

using ElseBranch = TransactionPlan::ElseBranch;

/// How often a transaction reads without holds before it takes them, which makes writers wait.
const tunable::Limit kReadAttemptsMax({"limit.reads-without-holds", 4, 0, 1});

bool has_turn(const machine::Request& request) {
  const store::Receipt* receipt = store::receipt_of(request.operation);
  return receipt != nullptr && receipt->pin_owner != 0;
}

bool took_else(const machine::Outcome& outcome) {
  const auto* done = outcome ? std::get_if<machine::Transacted>(&*outcome) : nullptr;
  return done != nullptr && done->branch == machine::Branch::Else;
}

/// Whatever became of a Prepare, a transaction that is never decided has no effect.
Error not_committed(const Error& cause) {
  if (certainty(cause.code) == Certainty::DidNotHappen) return cause;
  return {ErrorCode::NotLeader,
          "nothing was changed: a group of the transaction did not respond in time; try again"};
}

machine::Request without_barrier(const machine::Request& request) {
  const auto* barrier = commit::request_as<commit::Prepare>(request);
  return barrier == nullptr ? request : machine::Request{{}, *barrier->part};
}

}  // namespace

TransactionDriver::TransactionDriver(machine::Request request, const Options& options, std::uint64_t owner,
                                     const RangeCache& cache, TransactionPlan::Settings settings)
    : request_(std::move(request)),
      plan_(without_barrier(request_), options.groups, cache, settings),
      identity_{options.raft.self.value, options.life, owner},
      home_(group_of_slot(machine::slot_of_root(machine::record_root(request_)), options.groups)),
      record_bytes_max_(options.retention.answer_bytes_max),
      settings_(settings) {
  if (commit::request_as<commit::Prepare>(request_) != nullptr) plan_.hold_whole_groups();
  if (plan_.parts().empty()) return;
  if (!request_.key && !plan_.parts().contains(home_)) home_ = plan_.parts().begin()->first;
}

TransactionDriver::TransactionDriver(const commit::RangeTransfer& transfer, const Options& options,
                                     std::uint64_t owner)
    : request_{{}, machine::Transaction{}},
      plan_(transfer, options.groups, options.range_page_keys),
      identity_{options.raft.self.value, options.life, owner},
      home_(home_of_space(transfer.space, options.groups)),
      record_bytes_max_(0) {}

void TransactionDriver::start(TaskOutput& out) {
  if (ranges::is_direct_write(request_)) {
    PAWL_CHECK(plan_.parts().size() == 1);
    phase_ = Phase::Direct;
    out.requests.emplace_back(plan_.parts().begin()->first, request_);
  } else if (plan_.parts().empty()) {
    conclude_reading(out);
  } else if (plan_.can_probe() && settings_.else_branch != ElseBranch::NeedsHolds) {
    probe(Phase::Reading, out);
  } else if (settings_.checks_conditions_first && plan_.may_be_refused() && !has_turn(request_)) {
    probe(Phase::Checking, out);
  } else {
    prepare_missing(out);
  }
}

void TransactionDriver::probe(Phase phase, TaskOutput& out) {
  phase_ = phase;
  for (const auto& [group, part] : plan_.parts()) {
    commit::Probe message{.part = part.prepare.part, .boot_id = identity_.boot_id, .owner = identity_.owner};
    if (phase == Phase::Checking) {
      if (part.conditions.empty()) continue;
      message.part = machine::Transaction{part.prepare.part->conditions, {}};
    } else if (phase == Phase::Rereading) {
      message.since = votes_.at(group).timestamp;
      message.counters = votes_.at(group).number;
    }
    out.requests.emplace_back(group, commit::request(group, {std::move(message)}));
    ++outstanding_;
  }
}

/// If no group has changed between its two reads, all results were true at once between the rounds.
void TransactionDriver::on_probes(TaskOutput& out) {
  if (std::exchange(busy_, std::nullopt) || phase_ == Phase::Checking) {
    votes_.clear();
    if (phase_ == Phase::Rereading && !kReadAttemptsMax.is_reached_by(read_attempts_++))
      return probe(Phase::Reading, out);
    if (settings_.else_branch == ElseBranch::Certain) {
      TransactionPlan::Settings settings = settings_;
      settings.else_branch = ElseBranch::NeedsHolds;
      return run_again(settings, out);
    }
    PAWL_SOMETIMES("commit.read-only-transaction-needs-holds", phase_ != Phase::Checking);
    phase_ = Phase::Preparing;
    return prepare_missing(out);
  }
  if (phase_ == Phase::Reading && votes_.size() > 1) return probe(Phase::Rereading, out);
  conclude_reading(out);
}

void TransactionDriver::conclude_reading(TaskOutput& out) {
  PAWL_SOMETIMES("commit.read-only-transaction-needs-no-hold");
  read_timestamp_ = commit_timestamp();
  machine::Outcome outcome = plan_.outcome(votes_, read_timestamp_);
  votes_.clear();
  if (request_.key) return decide(std::move(outcome), true, out);
  out.response = std::move(outcome);
}

void TransactionDriver::prepare(GroupId group, bool wait, TaskOutput& out) {
  PAWL_CHECK(!wait || votes_.lower_bound(group) == votes_.end());
  commit::Prepare message = plan_.parts().at(group).prepare;
  message.node = identity_.node;
  message.boot_id = identity_.boot_id;
  message.owner = identity_.owner;
  message.home = home_.value;
  message.wait = wait;
  if (const auto earlier = votes_.find(group); earlier != votes_.end())
    message.replaces = earlier->second.number;
  message.may_refuse = plan_.may_be_refused() && message.replaces == 0 && !message.part->conditions.empty();
  engaged_.insert(group);
  if (const store::Receipt* receipt = store::receipt_of(request_.operation))
    message.pin_owner = receipt->pin_owner;
  out.requests.emplace_back(group, commit::request(group, {std::move(message)}));
  ++outstanding_;
}

/// A transaction waits in a group only while it holds nothing in a higher one, so there is no deadlock.
void TransactionDriver::prepare_missing(TaskOutput& out) {
  if (const auto busy = std::exchange(busy_, std::nullopt)) {
    PAWL_SOMETIMES("commit.transaction-waits-its-turn");
    for (auto it = votes_.lower_bound(*busy); it != votes_.end(); it = votes_.erase(it))
      out.deliveries.push_back(
          {it->first, {commit::Finish{.group = it->first.value, .number = it->second.number}}});
    return prepare(*busy, true, out);
  }
  const bool is_last = votes_.size() + 1 == plan_.parts().size();
  for (const auto& [group, part] : plan_.parts())
    if (!votes_.contains(group)) prepare(group, is_last, out);
}

void TransactionDriver::on_deadline() {
  if (!failure_)
    failure_ = Error{ErrorCode::Overloaded,
                     "nothing was changed: the deadline passed while the transaction was waiting"};
}

void TransactionDriver::on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out) {
  if (phase_ == Phase::Direct) {
    out.response = std::move(outcome);
    return;
  }
  if (proposed_) return on_decision(std::move(outcome), out);
  PAWL_CHECK(outstanding_ > 0);
  const auto* vote = outcome ? commit::reply_as<commit::Vote>(*outcome) : nullptr;
  // A part that replaces another cannot wait, so it is aborted if its new key is busy.
  const bool is_new_key_busy = !outcome && outcome.error().code == ErrorCode::Overloaded &&
                               phase_ == Phase::PreparingAgain && !settings_.reserves_all_groups;
  if (!outcome && !is_new_key_busy) {
    const ErrorCode code = outcome.error().code;
    const bool is_final = code == ErrorCode::Conflict || code == ErrorCode::Exhausted;
    if (is_final && !votes_.contains(group)) engaged_.erase(group);
    failure_ = is_final ? outcome.error() : not_committed(outcome.error());
  } else if (is_new_key_busy || (vote != nullptr && vote->busy)) {
    busy_ = std::min(busy_.value_or(group), group);
  } else if (vote != nullptr) {
    votes_[group] = *vote;
  }
  if (--outstanding_ == 0) on_votes(out);
}

/// An earlier attempt may be what filled the quota or changed a key, and then its stored response is due.
void TransactionDriver::refuse(TaskOutput& out) {
  const ErrorCode code = failure_->code;
  const bool may_be_done = code == ErrorCode::QuotaExceeded || code == ErrorCode::Overloaded ||
                           code == ErrorCode::Conflict || code == ErrorCode::Exhausted;
  is_doomed_ = code == ErrorCode::Conflict;
  if (is_doomed_ && plan_.has_else_branch()) {
    PAWL_SOMETIMES("commit.doomed-transaction-reads-its-else-branch");
    TransactionPlan::Settings settings = settings_;
    settings.else_branch = ElseBranch::Certain;
    return run_again(settings, out);
  }
  PAWL_SOMETIMES("commit.doomed-transaction-is-refused", is_doomed_);
  PAWL_SOMETIMES("commit.doomed-transaction-takes-no-hold", is_doomed_ && phase_ == Phase::Checking);
  abandon(std::unexpected(*failure_), out);
  if (!may_be_done || !request_.key) return;
  votes_.clear();
  decide(*std::exchange(out.response, std::nullopt), false, out);
}

void TransactionDriver::run_again(TransactionPlan::Settings settings, TaskOutput& out) {
  if (settings != settings_) next_attempt_ = settings;
  abandon(machine::refuse(ErrorCode::Overloaded, "nothing was changed: a key is busy; try again"), out);
}

void TransactionDriver::on_votes(TaskOutput& out) {
  if (failure_) return refuse(out);
  if (phase_ != Phase::Preparing && phase_ != Phase::PreparingAgain) return on_probes(out);
  // Waiting now could deadlock, and releasing the other holds could change the number.
  if (busy_ && phase_ == Phase::PreparingAgain) {
    PAWL_SOMETIMES("commit.group-of-a-numbered-key-is-busy");
    TransactionPlan::Settings settings = settings_;
    settings.reserves_all_groups = true;
    return run_again(settings, out);
  }
  if (busy_ || votes_.size() < plan_.parts().size()) return prepare_missing(out);
  for (const GroupId group : plan_.resolve(votes_)) {
    phase_ = Phase::PreparingAgain;
    prepare(group, false, out);
  }
  if (outstanding_ > 0) return;
  const bool has_guard_ended =
      std::ranges::any_of(votes_, [](const auto& it) { return it.second.guard_ended; });
  decide(plan_.outcome(votes_, commit_timestamp()), !has_guard_ended, out);
}

std::uint64_t TransactionDriver::commit_timestamp() const {
  std::uint64_t timestamp = 0;
  for (const auto& [group, vote] : votes_) timestamp = std::max(timestamp, vote.timestamp);
  return timestamp;
}

/// A refusal is decided too: only the home group knows that no hold was released while the votes were
/// collected.
void TransactionDriver::decide(machine::Outcome outcome, bool may_record, TaskOutput& out) {
  PAWL_CHECK(!proposed_ && outstanding_ == 0);
  commit::Decide message{
      .home = home_.value, .timestamp = outcome ? commit_timestamp() : 0, .took_else = took_else(outcome)};
  const std::uint64_t revision = std::max(message.timestamp, read_timestamp_);
  for (const auto& [group, vote] : votes_) {
    if (group == home_)
      message.number = vote.number;
    else
      message.others.push_back({group.value, vote.number});
  }
  if (request_.key) {
    message.request_key = request_.key;
    message.root = machine::record_root(request_);
    message.fingerprint = machine::asked_by(request_).fingerprint;
    if (may_record) message.record = machine::outcome_to_record(request_, outcome);
    if (message.record && machine::RequestTable::bytes_of(*message.record) > record_bytes_max_)
      message.record = machine::shortened(outcome, machine::key_revision_in(outcome).value_or(revision));
  }
  PAWL_FAULT_POINT("commit.votes-are-collected", !votes_.empty());
  proposed_ = std::move(outcome);
  out.requests.emplace_back(home_, commit::request(home_, {std::move(message)}));
}

void TransactionDriver::on_decision(machine::Outcome outcome, TaskOutput& out) {
  is_replay_ = outcome && commit::reply_as<commit::Decided>(*outcome)->instead;
  // Without a hold or a record, the Decide was only a question.
  if (!outcome && failure_ && votes_.empty()) outcome = std::unexpected(not_committed(outcome.error()));
  if (!outcome && certainty(outcome.error().code) == Certainty::DidNotHappen)
    return abandon(std::move(outcome), out);
  if (!outcome) {
    PAWL_SOMETIMES("commit.decision-is-unknown");
    for (const auto& [group, vote] : votes_)
      out.deliveries.push_back({home_, {commit::Resolve{group.value, vote.number}}});
    out.response = std::move(outcome);
    return;
  }
  if (const auto& instead = commit::reply_as<commit::Decided>(*outcome)->instead) {
    if (!instead->has_value() || machine::fits(request_, **instead)) return abandon(*instead, out);
    return abandon(machine::refuse(ErrorCode::KeyReused, "the idempotency key was used for another request"),
                   out);
  }
  if (!proposed_->has_value() || votes_.empty()) return abandon(*std::move(proposed_), out);
  PAWL_FAULT_POINT("commit.transaction-commits");
  PAWL_CHECK(votes_.size() == plan_.parts().size());
  const std::uint64_t timestamp = commit_timestamp();
  for (const auto& [group, vote] : votes_)
    if (group != home_)
      out.deliveries.push_back(
          {group, {commit::Finish{group.value, vote.number, timestamp, took_else(*proposed_)}}, home_});
  out.response = std::move(proposed_);
}

void TransactionDriver::abandon(machine::Outcome response, TaskOutput& out) {
  for (const GroupId group : std::exchange(engaged_, {})) out.deliveries.push_back({group, {identity_}});
  out.response = std::move(response);
}

}  // namespace pawl::node
