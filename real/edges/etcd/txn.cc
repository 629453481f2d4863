#include "real/edges/etcd/txn.h"

#include <algorithm>

#include "core/transactions/ticket.h"
#include "real/edges/etcd/compare.h"
#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/range.h"
#include "real/edges/etcd/replay.h"
#include "real/edges/etcd/validation.h"

namespace pawl::real::etcd {
namespace {

/// Deletes nothing, and returns the revision before the transaction. Of a large response, the store remembers
/// only the revision of the first write step, from which replay() rebuilds the rest.
machine::StoreOperation revision_marker() {
  static const auto marker =
      store::operation({store::DeleteRangeRequest{.space = kSpace, .end = std::string(1, '\0')}});
  return marker;
}

/// The marker of a transaction that cannot write, which then needs no log entry.
machine::StoreOperation reading_marker() {
  static const auto marker = store::operation(
      {store::GetKeyRequest{.space = kSpace, .key = std::string(1, '\0'), .omit_value = true}});
  return marker;
}

bool cannot_write(const pb::TxnRequest& request) {
  return only_reads(request.success()) && only_reads(request.failure());
}

/// A put always takes the next revision, so it can stand in for the marker.
bool needs_marker(const Operations& branch) { return branch.empty() || !branch[0].has_request_put(); }

machine::StoreOperation store_step(const pb::RequestOp& operation, bool with_previous) {
  if (operation.has_request_range()) return first_read(operation.request_range(), 0);
  if (operation.has_request_put()) {
    store::SetKeyRequest set = set_request(operation.request_put());
    set.return_previous = with_previous && set.return_previous;
    return store::operation({std::move(set)});
  }
  auto deletion = request_for<store::DeleteRangeRequest>(key_range(operation.request_delete_range()));
  deletion.return_previous = with_previous && operation.request_delete_range().prev_kv();
  return store::operation({std::move(deletion)});
}

bool add_direct_steps(const Operations& branch, const machine::StoreOperation& marker,
                      std::vector<machine::Step>& steps) {
  if (needs_marker(branch)) steps.emplace_back(marker);
  for (const pb::RequestOp& operation : branch) {
    // etcd checks these options against the state before the transaction.
    if (operation.has_request_txn() || operation.request_range().revision() > 0 ||
        operation.request_put().ignore_value() || operation.request_put().ignore_lease())
      return false;
    steps.emplace_back(store_step(operation, true));
  }
  return true;
}

std::optional<machine::Transaction> direct_transaction(const pb::TxnRequest& request) {
  machine::Transaction transaction;
  for (const pb::Compare& compare : request.compare()) {
    auto condition = store_compare(compare);
    if (!condition) return std::nullopt;
    transaction.conditions.emplace_back(store::condition(*std::move(condition)));
  }
  const machine::StoreOperation marker = cannot_write(request) ? reading_marker() : revision_marker();
  if (!add_direct_steps(request.success(), marker, transaction.steps)) return std::nullopt;
  if (!request.compare().empty() &&
      !add_direct_steps(request.failure(), marker, transaction.else_steps.emplace()))
    return std::nullopt;
  return transaction;
}

std::uint64_t revision_in(const machine::StepAnswer& answer) {
  if (const auto* write = store::reply_as<store::WriteReply>(answer)) return write->revision;
  if (const auto* get = store::reply_as<store::GetKeyReply>(answer)) return get->revision;
  if (const auto* scan = store::reply_as<store::ScanKeysReply>(answer)) return scan->revision;
  return reply_in<store::DeleteRangeReply>(answer).revision;
}

bool was_executed(const machine::Outcome& outcome) {
  return outcome || failed_with(outcome, ErrorCode::AlreadyDone);
}

std::uint64_t first_step_revision(const machine::Outcome& outcome) {
  return outcome ? revision_in(std::get<machine::Transacted>(*outcome).answers.front())
                 : outcome.error().revision;
}

/// Further pages of a scan would show the writes of later steps, so only the last step may have them.
bool is_complete(const machine::Transacted& done) {
  return std::none_of(done.answers.begin(), done.answers.end() - 1, [](const machine::StepAnswer& answer) {
    const auto* scan = store::reply_as<store::ScanKeysReply>(answer);
    return scan != nullptr && !scan->next.empty();
  });
}

void translate_write(const machine::StoreResult& result, pb::ResponseOp& response) {
  if (const auto* write = store::reply_as<store::WriteReply>(result)) {
    pb::PutResponse& put = *response.mutable_response_put();
    set_revision(put, write->revision);
    if (write->previous) *put.mutable_prev_kv() = key_value(*write->previous);
    return;
  }
  const auto& reply = reply_in<store::DeleteRangeReply>(result);
  pb::DeleteRangeResponse& deletion = *response.mutable_response_delete_range();
  set_revision(deletion, reply.revision);
  deletion.set_deleted(as_signed(reply.deleted));
  for (const store::KeyValue& entry : reply.previous) *deletion.add_prev_kvs() = key_value(entry);
}

Task<Status> translate_outcome(Context& context, const pb::TxnRequest& request,
                               const machine::Outcome& outcome, pb::TxnResponse& response) {
  const auto* done = outcome ? &std::get<machine::Transacted>(*outcome) : nullptr;
  response.set_succeeded(done != nullptr ? done->branch == machine::Branch::Then
                                         : !outcome.error().took_else);
  const Operations& branch = branch_of(request, response.succeeded());
  if (done == nullptr || !is_complete(*done)) {
    std::vector<PlannedOperation> operations;
    for (const pb::RequestOp& operation : branch)
      operations.push_back({&operation, response.add_responses()});
    const std::uint64_t base = first_step_revision(outcome) - (needs_marker(branch) ? 0 : 1);
    co_return co_await replay(context, operations, base, *response.mutable_header());
  }
  set_revision(response, revision_in(done->answers.back()));
  auto answer = done->answers.end() - branch.size();
  for (const pb::RequestOp& operation : branch) {
    const auto& result = std::get<machine::StoreResult>(*answer++);
    if (!operation.has_request_range()) {
      translate_write(result, *response.add_responses());
      continue;
    }
    pb::RangeResponse& keys = *response.add_responses()->mutable_response_range();
    if (Status status = co_await finish_read(context, operation.request_range(), result, keys); !status.ok())
      co_return status;
  }
  co_return kOk;
}

/// One optimistic attempt.
class TxnAttempt {
 public:
  TxnAttempt(Context& context, std::uint64_t turn_owner) : context_(context), turn_owner_(turn_owner) {}

  const std::vector<machine::Condition>& reads() const { return commit_.conditions; }

  /// Returns nothing if a concurrent write or compaction requires another attempt.
  Task<std::optional<Status>> run(const pb::TxnRequest& request, pb::TxnResponse& response) {
    Status status = co_await context_.read_space(snapshot_);
    if (status.ok()) status = co_await choose_branch(request, response);
    if (status.ok()) status = co_await check_puts();
    if (!status.ok()) co_return unless_compacted(status);
    if (status = check_revisions(); !status.ok()) co_return status;

    if (commit_.steps.empty()) {
      status = co_await replay(context_, operations_, snapshot_.revision, *response.mutable_header());
      co_return unless_compacted(status);
    }
    commit_.steps.emplace(commit_.steps.begin(), revision_marker());
    if (turn_owner_ != 0)
      commit_.steps.emplace(
          commit_.steps.begin(),
          store::operation({store::Receipt{.space = kSpace, .key = "txn", .pin_owner = turn_owner_}}));
    const machine::Outcome outcome = co_await context_.write(commit_);
    if (failed_with(outcome, ErrorCode::Conflict)) co_return std::nullopt;
    if (!was_executed(outcome)) co_return status_of(outcome);
    std::uint64_t base = 0;
    status = co_await find_base_revision(outcome, base);
    if (status.ok()) status = co_await replay(context_, operations_, base, *response.mutable_header());
    co_return status.ok() ? kOk : kTimedOut;
  }

 private:
  /// The revision before the commit. Of a commit with a receipt, the store remembers only the timestamp.
  Task<Status> find_base_revision(const machine::Outcome& outcome, std::uint64_t& base) {
    if (turn_owner_ == 0) {
      base = first_step_revision(outcome);
      co_return kOk;
    }
    const auto* done = outcome ? &std::get<machine::Transacted>(*outcome) : nullptr;
    if (done != nullptr && done->answers.size() > 1) {
      base = revision_in(done->answers[1]);
      co_return kOk;
    }
    const std::uint64_t timestamp = done != nullptr
                                        ? reply_in<store::ReceiptReply>(done->answers[0]).timestamp
                                        : outcome.error().revision;
    const store::GetKeyRequest before{
        .space = kSpace, .key = "txn", .as_of = timestamp - 1, .omit_value = true};
    const machine::Outcome read = co_await context_.run(before);
    if (read) base = reply_in<store::GetKeyReply>(*read).revision;
    co_return status_of(read);
  }

  static std::optional<Status> unless_compacted(const Status& status) {
    return status == kCompacted ? std::nullopt : std::optional(status);
  }

  /// Nested comparisons, too, see the state before the transaction.
  Task<Status> choose_branch(const pb::TxnRequest& request, pb::TxnResponse& response) {
    bool holds = true;
    for (const pb::Compare& compare : request.compare()) {
      if (Status status = co_await test(compare, holds); !status.ok()) co_return status;
      if (!holds) break;
    }
    response.mutable_header();
    response.set_succeeded(holds);
    for (const pb::RequestOp& operation : branch_of(request, holds)) {
      pb::ResponseOp* result = response.add_responses();
      if (operation.has_request_txn()) {
        const Status status =
            co_await choose_branch(operation.request_txn(), *result->mutable_response_txn());
        if (!status.ok()) co_return status;
        continue;
      }
      operations_.push_back({&operation, result});
      if (!operation.has_request_range()) commit_.steps.emplace_back(store_step(operation, false));
    }
    co_return kOk;
  }

  /// Makes the commit depend on the result.
  Task<Status> test(const pb::Compare& compare, bool& holds) {
    const Status status = co_await evaluate(context_, compare, snapshot_.revision, holds);
    std::optional<store::KeyCompare> condition = store_compare(compare);
    if (!holds || !condition) {
      condition = request_for<store::KeyCompare>(key_range(compare));
      condition->target = store::Target::UnchangedSince;
      condition->number = as_signed(snapshot_.timestamp);
    }
    commit_.conditions.emplace_back(store::condition(*std::move(condition)));
    co_return status;
  }

  Task<Status> check_puts() {
    for (const PlannedOperation& operation : operations_) {
      const pb::PutRequest& put = operation.request->request_put();
      if (put.ignore_value() || put.ignore_lease()) {
        pb::Compare has_version;
        has_version.set_key(put.key());
        has_version.set_result(pb::Compare::GREATER);
        bool exists = false;
        if (Status status = co_await test(has_version, exists); !status.ok()) co_return status;
        if (!exists) co_return kKeyNotFound;
      }
      if (put.lease() == 0) continue;
      Lease lease;
      if (Status status = co_await find_lease(context_, put.lease(), lease); !status.ok()) co_return status;
    }
    co_return kOk;
  }

  Status check_revisions() const {
    for (const PlannedOperation& operation : operations_) {
      const std::int64_t revision = operation.request->request_range().revision();
      if (revision > as_signed(snapshot_.revision)) return kFutureRevision;
      if (revision > 0 && revision < as_signed(snapshot_.first_revision)) return kCompacted;
    }
    return kOk;
  }

  Context& context_;
  std::uint64_t turn_owner_;
  store::SpaceReply snapshot_;
  std::vector<PlannedOperation> operations_;
  machine::Transaction commit_;
};

/// After a conflict, the next attempt has a turn on everything that the earlier ones read, in which no other
/// request can change it.
Task<Status> run_optimistically(Context& context, const pb::TxnRequest& request, pb::TxnResponse& response) {
  const Instant start = context.backend.loop.monotonic();
  transactions::Ticket ticket{.age = transactions::age_at(context.backend.loop.wall()), .conflicts = 1};
  std::vector<machine::Condition> reads;
  // One stall of the cluster can use up the time before the transaction has had its turn.
  constexpr int kAttemptsMin = 3;
  for (int attempts = 1;; ++attempts) {
    response.Clear();
    context.memory.set(0);
    TxnAttempt attempt(context, ticket.owner);
    const std::optional<Status> status = co_await attempt.run(request, response);
    for (machine::Request& end : ticket.end_turn(context.group_count))
      context.backend.gateway.submit_unchecked({std::move(end), node::WhenNotLeader::Forward},
                                               [](const Answered&) {});
    if (status) co_return *status;
    if (attempts >= kAttemptsMin && context.backend.loop.monotonic() - start >= context.timeout)
      co_return kTooManyRequests;
    for (const machine::Condition& read : attempt.reads()) {
      store::KeyCompare keys = *std::get<machine::StoreCondition>(read).compare;
      keys.target = store::Target::UnchangedSince;
      keys.number = 0;
      keys.value = {};
      const machine::Condition it = store::condition(std::move(keys));
      if (std::ranges::find(reads, it) == reads.end()) reads.push_back(it);
    }
    for (machine::Request& pin : ticket.next_turn(reads, context.group_count,
                                                  context.backend.choices.choose("turn-owner", UINT64_MAX))) {
      ticket.requested(pin);
      std::ignore = co_await context.write_repeatable(std::move(pin.operation));
    }
  }
}

Task<machine::Outcome> submit_direct(Context& context, const pb::TxnRequest& request,
                                     machine::Transaction& direct) {
  if (cannot_write(request)) return context.write_repeatable(std::move(direct));
  return context.write(std::move(direct));
}

}  // namespace

Task<Status> txn(Context& context, const pb::TxnRequest& request, pb::TxnResponse& response) {
  if (Status status = admit(context, request); !status.ok()) co_return status;
  std::optional<machine::Transaction> direct = direct_transaction(request);
  if (direct) {
    const machine::Outcome outcome = co_await submit_direct(context, request, *direct);
    if (was_executed(outcome)) {
      const Status status = co_await translate_outcome(context, request, outcome, response);
      // After a write, any other error would tell the client that nothing changed.
      if (!only_reads(branch_of(request, response.succeeded()))) co_return status.ok() ? kOk : kTimedOut;
      if (!context.memory.fits()) co_return kTooManyRequests;
      if (status != kCompacted) co_return status;
    } else if (!failed_with(outcome, ErrorCode::Exhausted)) {
      co_return status_of(outcome);
    }
  }
  co_return co_await run_optimistically(context, request, response);
}

}  // namespace pawl::real::etcd
