#include "core/transactions/batch.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/transactions/optimistic.h"
#include "core/transactions/prefetch.h"

namespace pawl::transactions {
namespace {

/// Conditions and steps. One conflict repeats all scripts of a batch.
const tunable::Limit kBatchItemsMax({"limit.items-of-a-batch-of-scripts", 1024, 4, 12});
/// Of what it writes, and of its replies.
const tunable::Limit kBatchBytesMax({"limit.bytes-of-a-batch-of-scripts", 1U << 20U, 40, 160});

using ScriptReply = std::expected<std::string, Error>;

/// A script's own error is a result like any other: the commit validates the reads that led to it.
bool can_share_commit(const Draft& draft) {
  if (draft.guard || draft.has_exceeded_limit || draft.was_killed) return false;
  return draft.reply || draft.reply.error().code == ErrorCode::ScriptFailed;
}

std::set<std::string> declared_keys(std::span<const BatchedScript> scripts) {
  std::set<std::string> keys;
  for (const BatchedScript& script : scripts)
    for (const std::string& key : script.keys)
      if (scripts.size() == 1 || keys.size() < kBatchItemsMax.value()) keys.insert(key);
  return keys;
}

/// One attempt to run as many scripts as can share a commit.
class BatchRun {
 public:
  BatchRun(const Scope& scope, std::uint64_t groups, Backend& backend)
      : scope_(scope), groups_(groups), backend_(backend), can_separate_(!scope.ephemeral) {}

  /// `replies` stays empty if the first script commits alone. The draft then has its reply.
  Draft run(std::span<const BatchedScript> scripts, std::vector<ScriptReply>& replies) {
    replies.clear();
    for (const BatchedScript& script : scripts) {
      const bool is_first = replies.empty();
      if (!is_first && (is_full() || is_likely_to_clash(script))) break;
      work_.set_savepoint();
      Draft draft = script.run(work_, backend_, is_first);
      if (is_first && (scripts.size() == 1 || !can_share_commit(draft) || work_.has_overflowed())) {
        draft.transaction = work_.state().work;
        return draft;
      }
      if (!can_share_commit(draft) || work_.has_overflowed()) break;
      if (work_.is_affected_by_earlier_parts()) {
        PAWL_SOMETIMES("transaction.script-leaves-a-batch-that-affects-it");
        break;
      }
      PAWL_SOMETIMES("transaction.failed-script-stays-in-its-batch", !draft.reply);
      if (!draft.reply) work_.roll_back();
      if (!accept(draft)) break;
      replies.push_back(std::move(draft.reply));
    }
    return {.reply = std::string(), .transaction = transaction(), .has_several_reads = has_several_reads_};
  }

 private:
  bool is_full() const {
    return kBatchItemsMax.is_reached_by(condition_count_ + step_count_) ||
           kBatchBytesMax.is_reached_by(bytes_);
  }

  /// Saves running a script that accept() would probably refuse.
  bool is_likely_to_clash(const BatchedScript& script) const {
    if (script.keys.empty()) return false;
    const Name name{scope_.space, script.keys.front()};
    if (!can_separate_) return written_.contains(name) && !work_.holds_sequence(name);
    const std::string routed_by = store::routing_name({name.space, name.key});
    return has_rewrite_ && commit::group_of_name(routed_by, groups_) != group_;
  }

  /// What the latest script has added to the transaction.
  machine::Transaction addition() const { return work_.since({condition_count_, step_count_}).work; }

  bool rewrites_a_key(const machine::Step& step) const {
    const Name name = name_of(step);
    return written_keys_.contains(name) || (written_.contains(name) && !work_.holds_sequence(name));
  }

  /// Makes the latest script a part of the batch, unless it would share a revision of a key with another.
  bool accept(const Draft& draft) {
    const machine::Request request{{}, addition()};
    const auto& added = std::get<machine::Transaction>(request.operation);
    bytes_ += draft.reply ? draft.reply->size() : 0;
    if (added.conditions.empty() && added.steps.empty()) return true;

    const std::optional<GroupId> group = commit::group_of(request, groups_);
    const bool can_separate = can_separate_ && group && group_.value_or(*group) == *group;
    const bool has_rewrite =
        has_rewrite_ || std::ranges::any_of(added.steps, [&](const auto& it) { return rewrites_a_key(it); });
    if (has_rewrite && !can_separate) return false;
    can_separate_ = can_separate;
    has_rewrite_ = has_rewrite;
    group_ = group;

    has_several_reads_ =
        has_several_reads_ || draft.has_several_reads || (condition_count_ > 0 && !added.conditions.empty());
    if (!added.steps.empty() && step_count_ > 0) revision_starts_.insert(step_count_);
    for (const machine::Step& step : added.steps) {
      Name name = name_of(step);
      // The key is in a condition, a receipt and the step.
      bytes_ += 3 * name.key.size() + work_.value_size(name);
      if (!work_.holds_sequence(name)) written_keys_.insert(name);
      written_.insert(std::move(name));
    }
    condition_count_ += added.conditions.size();
    step_count_ += added.steps.size();
    return true;
  }

  /// Of the accepted scripts.
  machine::Transaction transaction() const {
    const machine::Transaction& all = work_.state().work;
    const auto conditions = std::span(all.conditions).first(condition_count_);
    machine::Transaction accepted{{conditions.begin(), conditions.end()}, {}};
    // Sequences have no revisions to keep apart.
    const bool separates = can_separate_ && !written_keys_.empty();
    for (std::size_t at = 0; at < step_count_; ++at) {
      if (separates && revision_starts_.contains(at)) {
        Name name = name_of(all.steps[at]);
        accepted.steps.emplace_back(store::operation({store::Receipt{
            .space = std::move(name.space), .key = std::move(name.key), .next_revision = true}}));
      }
      accepted.steps.push_back(all.steps[at]);
    }
    PAWL_SOMETIMES("transaction.scripts-of-a-batch-write-one-key", has_rewrite_);
    return accepted;
  }

  const Scope& scope_;
  std::uint64_t groups_;
  Backend& backend_;
  Optimistic work_;
  // The rest describes the accepted scripts.
  std::size_t condition_count_ = 0;
  std::size_t step_count_ = 0;
  std::size_t bytes_ = 0;
  std::set<Name> written_;
  /// Those of `written_` that a script did not leave as a sequence.
  std::set<Name> written_keys_;
  /// The position of each script's first step, except for position 0.
  std::set<std::size_t> revision_starts_;
  /// Each script can get a revision of its own, because all names are in `group_`.
  bool can_separate_;
  std::optional<GroupId> group_;
  /// Two scripts write one key.
  bool has_rewrite_ = false;
  bool has_several_reads_ = false;
};

struct SharedCommit {
  /// One for each script that took part.
  std::vector<std::expected<Committed, Error>> results;
  /// Why none of them has taken effect.
  std::optional<ErrorCode> refusal;
};

SharedCommit commit_together(Rerun& job, std::span<const BatchedScript> scripts, std::uint64_t groups,
                             Backend& backend) {
  std::vector<ScriptReply> replies;
  job.run = [&] {
    Prefetch reads(backend, groups, job.scope, declared_keys(scripts));
    Draft draft = BatchRun(job.scope, groups, reads).run(scripts, replies);
    draft.has_several_reads = draft.has_several_reads && reads.request_count() > 1;
    return draft;
  };
  const auto outcome = run_until_committed(job, backend);
  job.run = {};
  // The next commit must not reuse the IDs of these turns.
  job.id = Hasher().add(job.id).finish().low >> 2U;
  PAWL_SOMETIMES("transaction.scripts-share-a-commit", outcome.has_value() && replies.size() > 1);
  SharedCommit commit;
  commit.results.assign(std::max<std::size_t>(replies.size(), 1), outcome);
  if (!outcome && certainty(outcome.error().code) == Certainty::DidNotHappen)
    commit.refusal = outcome.error().code;
  for (std::size_t at = 0; outcome && at < replies.size(); ++at) {
    if (replies[at])
      commit.results[at]->reply = *std::move(replies[at]);
    else
      commit.results[at] = std::unexpected(std::move(replies[at].error()));
  }
  return commit;
}

bool is_refused(const SharedCommit& commit) {
  return commit.refusal && commit.refusal != ErrorCode::ScriptFailed;
}

}  // namespace

std::vector<std::expected<Committed, Error>> run_batch(Rerun job, std::span<const BatchedScript> scripts,
                                                       std::uint64_t groups, Backend& backend) {
  PAWL_CHECK(scripts.size() == 1 || (scripts.size() > 1 && !job.idempotency_key && job.watched.empty()));
  SharedCommit commit = commit_together(job, scripts, groups, backend);
  if (!commit.refusal || commit.results.size() == 1) return std::move(commit.results);

  // The first runs alone, because often all are refused, as when the quota is full. Each refusal that leaves
  // the rest to the next batch would cost a run of that whole batch, so scripts go on alone for as long as
  // they are refused.
  const std::span<const BatchedScript> batch = scripts.first(commit.results.size());
  std::vector<std::expected<Committed, Error>> results;
  bool has_found_one = false;
  for (std::size_t suspects = batch.size(), count = 1; results.size() < batch.size();) {
    commit = commit_together(job, batch.subspan(results.size(), count), groups, backend);
    if (commit.refusal && commit.results.size() > 1) {
      suspects = commit.results.size();
    } else {
      PAWL_SOMETIMES("transaction.refused-script-is-singled-out", is_refused(commit) && !results.empty());
      results.insert(results.end(), commit.results.begin(), commit.results.end());
      suspects -= std::min(suspects, commit.results.size());
      has_found_one = has_found_one || is_refused(commit);
      // Without a leader each attempt would wait for one.
      if (commit.refusal == ErrorCode::NotLeader || commit.refusal == ErrorCode::ShuttingDown) break;
      if (has_found_one ? !is_refused(commit) : suspects == 0) break;
    }
    count = has_found_one ? 1 : (suspects + 1) / 2;
  }
  return results;
}

}  // namespace pawl::transactions
