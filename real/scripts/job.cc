#include "real/scripts/job.h"

#include <algorithm>
#include <utility>

#include "core/transactions/batch.h"
#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/scripts/attempt.h"

namespace pawl::real::scripts {
namespace {

transactions::Draft run_once(const Job& job, Backend& backend, Controls& controls,
                             transactions::Optimistic& work, std::function<bool()> may_become_heavy) {
  Budget budget(controls, backend.deadline(), std::move(may_become_heavy));
  Attempt attempt(job, backend, budget, work);
  Reply reply = budget.charge_instructions(0) ? job.body(attempt) : Reply();
  const std::optional<Error>& stop_reason = budget.stop_reason();
  if (stop_reason) reply = std::unexpected(*stop_reason);
  return {.reply = std::move(reply),
          .transaction = attempt.transaction(),
          .guard = attempt.guard(),
          .has_exceeded_limit = stop_reason && stop_reason->code == ErrorCode::ScriptFailed,
          .was_killed = budget.was_killed(),
          .has_several_reads = attempt.read_count() > 1};
}

bool updates(const machine::Transaction& work, const std::string& key) {
  const auto names_key = [&](const auto& item) { return transactions::name_of(item).key == key; };
  return std::ranges::any_of(work.conditions, names_key) && std::ranges::any_of(work.steps, names_key);
}

}  // namespace

void Job::declare(const Script& script) {
  if (first_key.empty() && !script.keys.empty()) first_key = script.keys.front();
  size_bytes += script.size_bytes();
  fingerprint.add(script.source.view()).add(std::uint64_t{script.is_read_only});
  for (const auto* list : {&script.keys, &script.arguments}) {
    fingerprint.add(std::uint64_t{list->size()});
    for (const std::string_view item : *list) fingerprint.add(item);
  }
}

Job job_for(Script script) {
  Job job;
  job.declare(script);
  job.body = [script = std::move(script)](Attempt& attempt) { return attempt.run(script); };
  return job;
}

BatchResult run_jobs(std::span<const JobRun> runs, Controls& controls,
                     const std::function<void()>& turns_heavy) {
  const Job& job = runs.front().job;
  BatchResult batch;
  bool is_heavy = false;
  const auto become_heavy = [&] {
    if (!std::exchange(is_heavy, true)) turns_heavy();
    return true;
  };
  std::vector<transactions::BatchedScript> scripts;
  for (const JobRun& run : runs) {
    scripts.emplace_back(
        [&, is_first = scripts.empty()](transactions::Optimistic& work) -> transactions::Draft {
          if (!is_first && is_heavy)
            return {std::unexpected(Error{ErrorCode::Overloaded, "it has left the batch"})};
          transactions::Draft draft =
              run_once(run.job, run.backend, controls, work, [&] { return is_first && become_heavy(); });
          batch.updates_first_key = batch.updates_first_key || updates(draft.transaction, job.first_key);
          return draft;
        });
  }
  batch.results = transactions::run_batch({.run = {},
                                           .watched = job.watched,
                                           .idempotency_key = job.idempotency_key,
                                           .first_key = job.first_key,
                                           .fingerprint = job.fingerprint.finish().low,
                                           .began = read_wall(),
                                           .id = RandomChoices::fresh(),
                                           .scope = job.scope},
                                          scripts, runs.front().backend);
  return batch;
}

}  // namespace pawl::real::scripts
