#pragma once
// The scripts that one connection has sent and that have not finished. They run in order, and as many as can
// share a commit (core/transactions/batch.h). Belongs to the loop's thread.

#include <deque>
#include <memory>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/responder.h"
#include "real/scripts/job.h"

namespace pawl::real::resp {

class ScriptQueue {
 public:
  ScriptQueue(Asks& asks, Responder& responder) : asks_(asks), responder_(responder) {}

  bool empty() const { return state_->waiting.empty(); }
  /// Whether another script may follow the waiting ones now.
  bool has_room() const;
  std::size_t held_bytes() const { return state_->bytes; }

  /// `answer` is expected and pending. `failure_prefix` is static, and goes before the error of a failed
  /// script.
  void add(scripts::Job job, AnswerNumber answer, const char* failure_prefix);
  /// Starts the next scripts, unless some run or the client has to read first. Call it after each touch.
  void run();

 private:
  struct Waiting {
    scripts::JobPtr job;
    AnswerNumber answer = 0;
    const char* failure_prefix = "";
  };
  /// Callbacks refer to it weakly, so that they do nothing once the session is gone.
  struct State {
    std::deque<Waiting> waiting;
    std::size_t bytes = 0;
    bool is_running = false;
  };

  void settle(const std::vector<scripts::FinishedJob>& finished);

  Asks& asks_;
  Responder& responder_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace pawl::real::resp
