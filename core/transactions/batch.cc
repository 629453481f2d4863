#include "core/transactions/batch.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/transactions/optimistic.h"

namespace pawl::transactions {
namespace {

/// Each script runs on a copy of the transaction, and one conflict repeats them all.
constexpr std::size_t kBatchItemsMax = 256;

bool has_room(const machine::Transaction& work) {
  return work.conditions.size() + work.steps.size() < kBatchItemsMax;
}

/// `after` continues `before`.
bool rewrites_a_key(const Optimistic& before, const Optimistic& after) {
  const auto& earlier = before.state().work.steps;
  std::set<Name> written;
  for (const machine::Step& step : earlier) written.insert(name_of(step));
  return std::ranges::any_of(
      std::span(after.state().work.steps).subspan(earlier.size()), [&](const machine::Step& step) {
        const Name name = name_of(step);
        return written.contains(name) && !(before.holds_sequence(name) && after.holds_sequence(name));
      });
}

/// Stops before the first script that cannot share the commit. `replies` gets those of the later scripts.
Draft run_together(std::span<const BatchedScript> scripts, std::vector<std::string>& replies) {
  replies.clear();
  Optimistic work;
  Draft whole = scripts.front()(work);
  if (!whole.reply || whole.guard) return whole;
  for (const BatchedScript& script : scripts.subspan(1)) {
    if (!has_room(whole.transaction)) break;
    Optimistic trial = work;
    Draft next = script(trial);
    if (!next.reply || next.guard || rewrites_a_key(work, trial)) break;
    whole.has_several_reads = whole.has_several_reads || next.has_several_reads ||
                              next.transaction.conditions.size() > whole.transaction.conditions.size();
    whole.transaction = std::move(next.transaction);
    replies.push_back(*std::move(next.reply));
    work = std::move(trial);
  }
  return whole;
}

}  // namespace

std::vector<std::expected<Committed, Error>> run_batch(Rerun job, std::span<const BatchedScript> scripts,
                                                       Backend& backend) {
  PAWL_CHECK(scripts.size() == 1 || (scripts.size() > 1 && !job.idempotency_key && job.watched.empty()));
  std::vector<std::string> replies;
  job.run = [&] { return run_together(scripts, replies); };
  auto first = run_until_committed(job, backend);
  if (!first && !replies.empty() && certainty(first.error().code) == Certainty::DidNotHappen) {
    // The refusal may be due to another script. The new run must not reuse the IDs of the earlier turns.
    scripts = scripts.first(1);
    job.id = ~job.id >> 2U;
    first = run_until_committed(job, backend);
  }
  PAWL_SOMETIMES("transaction.scripts-share-a-commit", first.has_value() && !replies.empty());
  std::vector<std::expected<Committed, Error>> results(1 + replies.size(), first);
  if (first)
    for (std::size_t at = 0; at < replies.size(); ++at) results[at + 1]->reply = std::move(replies[at]);
  return results;
}

}  // namespace pawl::transactions
