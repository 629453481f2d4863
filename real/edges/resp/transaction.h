#pragma once
// A transaction of one connection: what MULTI queues, as one request of the state machine, and how its one
// outcome becomes the answers of its commands.

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/machine/operation.h"
#include "real/edges/resp/continuation.h"
#include "real/redis/key_command.h"
#include "real/redis/sequence_command.h"
#include "real/scripts/lua/interpreter.h"

namespace pawl::real::resp {

class TransactionCommands;

/// How the answers of some steps become the answer of one command.
struct PlannedAnswer {
  Shape shape = Shape::LastNumber;
  Join join = Join::Each;
  std::size_t steps = 0;
  /// Of a command without steps: what it answers.
  std::string text;
  /// Of a key command; replaces `shape` and `join`.
  ReplyWriter reply{};
  Precondition precondition{};
  /// Of EVAL, which has no steps.
  std::shared_ptr<const scripts::Script> script{};
};

class TransactionQueue {
 public:
  /// Queues the command, unless it cannot stand in a transaction. The error is a whole error answer.
  std::expected<void, std::string> add(SequenceCommand command);
  std::expected<void, std::string> add(KeyCommand command);
  void add(scripts::Script script);
  /// Queues a command whose answer is known.
  void add(std::string text);
  /// Something could not be queued: nothing of it may be done.
  void spoil(std::string_view why = "previous errors");

  /// Whether it has a script or a precondition, whose steps depend on the commands before it. It then runs as
  /// an optimistic transaction.
  bool needs_script_runner() const { return needs_script_runner_; }
  bool has_key() const { return key_.has_value(); }
  bool is_spoilt() const { return !why_spoilt_.empty(); }
  std::string_view why_spoilt() const { return why_spoilt_; }
  std::size_t size() const { return plan_.size(); }
  std::size_t held_bytes() const { return held_bytes_; }

  machine::Transaction take_transaction() { return std::move(transaction_); }
  /// What some command said of itself is so for all of them: they are one entry.
  std::optional<std::string> take_key() { return std::move(key_); }
  std::optional<machine::Guard> take_guard() { return std::move(guard_); }
  std::vector<PlannedAnswer> take_plan() { return std::move(plan_); }

 private:
  bool take_options(node::Ask& ask);

  machine::Transaction transaction_;
  std::optional<std::string> key_;
  std::optional<machine::Guard> guard_;
  std::vector<PlannedAnswer> plan_;
  std::size_t held_bytes_ = 0;
  std::size_t slow_count_ = 0;
  bool needs_script_runner_ = false;
  std::string_view why_spoilt_;
};

/// Appends the answers of `plan` in order, each behind the other.
void add_planned(std::string& out, const std::vector<PlannedAnswer>& plan, const machine::Transacted& done,
                 Protocol protocol);

/// EXEC: an array of the answers; nil if what was watched has changed; EXECABORT if a step was refused.
class ExecAnswer final : public Continuation {
 public:
  explicit ExecAnswer(std::vector<PlannedAnswer> plan) : plan_(std::move(plan)) {}
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;

 private:
  std::vector<PlannedAnswer> plan_;
};

/// One command of several steps: its answer alone.
class StepsAnswer final : public Continuation {
 public:
  explicit StepsAnswer(PlannedAnswer plan) : plan_{std::move(plan)} {}
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;

 private:
  std::vector<PlannedAnswer> plan_;
};

/// WATCH: the session remembers how the names stand.
class WatchAnswer final : public Continuation {
 public:
  WatchAnswer(TransactionCommands& owner, Database database, std::vector<std::string> names)
      : owner_(owner), database_(database), names_(std::move(names)) {}
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) override;

 private:
  TransactionCommands& owner_;
  Database database_;
  std::vector<std::string> names_;
};

}  // namespace pawl::real::resp
