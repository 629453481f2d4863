#include "real/scripts/job.h"

#include <algorithm>
#include <utility>

#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/scripts/attempt.h"

namespace pawl::real::scripts {
namespace {

/// The jobs of one batch, and what their runs have shown so far.
class JobBatch {
 public:
  JobBatch(std::span<const JobRun> runs, Controls& controls, const std::function<void()>& turns_heavy)
      : runs_(runs), controls_(controls), turns_heavy_(turns_heavy), finished_(runs.size()) {}

  BatchResult run(Backend& backend) {
    level_ = backend.feature_level();
    const Instant began_at = read_monotonic();
    const Job& job = runs_.front().job;
    std::vector<transactions::BatchedScript> scripts;
    scripts.reserve(runs_.size());
    for (std::size_t at = 0; at < runs_.size(); ++at) {
      scripts.push_back({std::bind_front(&JobBatch::run_one, this, at), runs_[at].job.declared_keys});
      finished_[at].name = runs_[at].job.first_key;
      finished_[at].began_at = began_at;
    }
    std::vector<JobResult> results = transactions::run_batch({.run = {},
                                                              .watched = job.watched,
                                                              .idempotency_key = job.idempotency_key,
                                                              .first_key = job.first_key,
                                                              .fingerprint = job.fingerprint.finish().low,
                                                              .began = read_wall(),
                                                              .id = RandomChoices::fresh(),
                                                              .scope = job.scope},
                                                             scripts, job.groups, backend);
    finished_.resize(results.size());
    for (std::size_t at = 0; at < results.size(); ++at) finished_[at].result = std::move(results[at]);
    return {std::move(finished_), reads_first_key_ && writes_first_key_};
  }

 private:
  transactions::Draft run_one(std::size_t at, transactions::Optimistic& work, transactions::Backend& backend,
                              bool is_first) {
    if (at > 0 && (is_heavy_ || (!is_first && read_monotonic() > closes_at_)))
      return {std::unexpected(Error{ErrorCode::Overloaded, "it has left the batch"})};
    const machine::Transaction& all = work.state().work;
    const std::size_t earlier_reads = all.conditions.size();
    const std::size_t earlier_writes = all.steps.size();

    Budget budget(controls_, runs_[at].deadline, [&] { return at == 0 && become_heavy(); });
    work.set_level(level_);
    Attempt attempt(runs_[at].job, backend, budget, work);
    Reply reply = budget.charge_instructions(0) ? runs_[at].job.body(attempt) : Reply();
    const std::optional<Error>& stop_reason = budget.stop_reason();
    if (stop_reason) reply = std::unexpected(*stop_reason);

    FinishedJob& finished = finished_[at];
    finished.cpu_time = finished.cpu_time + budget.cpu_time();
    note_names(std::span(all.conditions).subspan(earlier_reads), finished, reads_first_key_);
    note_names(std::span(all.steps).subspan(earlier_writes), finished, writes_first_key_);
    if (is_first) closes_at_ = read_monotonic() + kBatchTimeMax;
    return {.reply = std::move(reply),
            .guard = attempt.guard(),
            .has_exceeded_limit = stop_reason && stop_reason->code == ErrorCode::ScriptFailed,
            .was_killed = budget.was_killed(),
            .has_several_reads = attempt.read_count() > 1};
  }

  void note_names(const auto& items, FinishedJob& finished, bool& has_first_key) const {
    if (finished.name.empty() && !items.empty()) finished.name = transactions::name_of(items.front()).key;
    has_first_key = has_first_key || std::ranges::any_of(items, [&](const auto& item) {
                      return transactions::name_of(item).key == runs_.front().job.first_key;
                    });
  }

  bool become_heavy() {
    if (!std::exchange(is_heavy_, true)) turns_heavy_();
    return true;
  }

  std::span<const JobRun> runs_;
  Controls& controls_;
  const std::function<void()>& turns_heavy_;
  std::vector<FinishedJob> finished_;
  Instant closes_at_ = kNever;
  bool is_heavy_ = false;
  FeatureLevel level_ = kSupportedLevel;
  bool reads_first_key_ = false;
  bool writes_first_key_ = false;
};

}  // namespace

void Job::declare(const Script& script) {
  if (first_key.empty() && !script.keys.empty()) first_key = script.keys.front();
  if (declared_keys.empty()) declared_keys = script.keys;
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

BatchResult run_jobs(std::span<const JobRun> runs, Backend& backend, Controls& controls,
                     const std::function<void()>& turns_heavy) {
  return JobBatch(runs, controls, turns_heavy).run(backend);
}

}  // namespace pawl::real::scripts
