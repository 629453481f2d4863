#include "real/edges/resp/script_queue.h"

#include <algorithm>
#include <utility>

#include "real/edges/resp/key_answer.h"

namespace pawl::real::resp {
namespace {

/// One batch runs while the next one is being read.
constexpr std::size_t kWaitingScriptsMax = 2 * scripts::kBatchJobsMax;
constexpr std::size_t kWaitingScriptBytesMax = 1U << 20U;

void add_job_result(std::string& out, const scripts::JobResult& result, const char* failure_prefix,
                    Protocol protocol) {
  if (result) {
    out += result->reply;
  } else if (result.error().code == ErrorCode::Conflict) {
    out += protocol == Protocol::Resp3 ? "_\r\n" : "*-1\r\n";
  } else if (result.error().code == ErrorCode::ScriptFailed) {
    add_error(out, failure_prefix + result.error().detail);
  } else {
    add_key_error(out, result.error());
  }
}

}  // namespace

bool ScriptQueue::has_room() const {
  return state_->waiting.size() < kWaitingScriptsMax && state_->bytes < kWaitingScriptBytesMax &&
         asks_.budget().has_room_for_request(state_->bytes);
}

void ScriptQueue::add(scripts::Job job, AnswerNumber answer, const char* failure_prefix) {
  state_->bytes += job.size_bytes;
  state_->waiting.push_back({std::make_shared<const scripts::Job>(std::move(job)), answer, failure_prefix});
}

void ScriptQueue::run() {
  while (!empty() && !state_->is_running && !responder_.is_closed()) {
    // Responses behind the scripts can be read only after them, so they must not keep them from running.
    if (!asks_.budget().has_room(responder_.buffered_bytes() - responder_.answers().waiting_bytes())) return;
    std::vector<scripts::JobPtr> jobs(std::min(state_->waiting.size(), scripts::kBatchJobsMax));
    for (std::size_t at = 0; at < jobs.size(); ++at) jobs[at] = state_->waiting[at].job;
    const api::CallContext context{.login = responder_.access().login(),
                                   .client_address = responder_.access().caller()->address,
                                   .command = jobs.front()->command};
    state_->is_running = true;
    asks_.node().run_scripts(
        context, std::move(jobs),
        [this, alive = std::weak_ptr(state_)](const std::vector<scripts::FinishedJob>& finished) {
          if (!alive.expired()) settle(finished);
        });
  }
}

void ScriptQueue::settle(const std::vector<scripts::FinishedJob>& finished) {
  state_->is_running = false;
  for (const scripts::FinishedJob& run : finished) {
    const Waiting done = std::move(state_->waiting.front());
    state_->waiting.pop_front();
    state_->bytes -= done.job->size_bytes;
    responder_.settle(done.answer, 1, [&](std::string& out) {
      add_job_result(out, run.result, done.failure_prefix, responder_.protocol());
    });
  }
}

}  // namespace pawl::real::resp
