#include "real/scripts/job.h"

#include <utility>

#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/scripts/attempt.h"

namespace pawl::real::scripts {
namespace {

transactions::Draft run_once(const Job& job, Backend& backend, Controls& controls) {
  Budget budget(controls, backend.deadline());
  Attempt attempt(job, backend, budget);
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

JobResult run_job(const Job& job, Backend& backend, Controls& controls) {
  return transactions::run_until_committed({.run = [&] { return run_once(job, backend, controls); },
                                            .watched = job.watched,
                                            .idempotency_key = job.idempotency_key,
                                            .first_key = job.first_key,
                                            .fingerprint = job.fingerprint.finish().low,
                                            .began = read_wall(),
                                            .id = RandomChoices::fresh(),
                                            .scope = job.scope},
                                           backend);
}

}  // namespace pawl::real::scripts
