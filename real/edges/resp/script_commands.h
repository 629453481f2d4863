#pragma once
// EVAL, EVALSHA and SCRIPT for one connection, and the EXEC of a MULTI that needs the script runner.

#include <functional>
#include <memory>
#include <vector>

#include "real/edges/resp/pipeline.h"
#include "real/edges/resp/script_queue.h"
#include "real/edges/resp/transaction.h"
#include "real/scripts/job.h"

namespace pawl::real::resp {

/// A command handler that returns false has done nothing: call it again later.
class ScriptCommands {
 public:
  ScriptCommands(Asks& asks, Responder& responder, Pipeline& pipeline)
      : asks_(asks), responder_(responder), pipeline_(pipeline) {}

  bool run(const Command& command, const CommandFacts& facts, TransactionCommands& transactions);
  /// Requires that nothing is pending.
  bool exec(TransactionQueue& queue, std::vector<machine::Condition> watched);
  /// While it has scripts, a command may begin only if may_follow() says so.
  ScriptQueue& queue() { return queue_; }
  const ScriptQueue& queue() const { return queue_; }
  bool may_follow(const Command& command) const;

 private:
  std::expected<scripts::Script, std::string> read_script(const Command& command, std::string_view name);
  bool load(std::string_view source);
  bool manage(const Command& command, std::string_view name);
  /// `failure_prefix` goes before the error of a failed script.
  bool start(scripts::Job job, const char* failure_prefix = "");

  Asks& asks_;
  Responder& responder_;
  Pipeline& pipeline_;
  ScriptQueue queue_{asks_, responder_};
  /// The queued jobs are plain scripts.
  bool is_shareable_ = false;
};

}  // namespace pawl::real::resp
