#pragma once
// One run of a job: executes Redis commands on an optimistic transaction.

#include <span>

#include "core/transactions/optimistic.h"
#include "real/redis/commands.h"
#include "real/redis/key_command.h"
#include "real/scripts/job.h"

namespace pawl::real::scripts {

class Attempt {
 public:
  Attempt(const Job& job, transactions::Backend& backend, Budget& budget, transactions::Optimistic& work)
      : job_(job), backend_(backend), budget_(budget), optimistic_(work), guard_(job.guard) {}

  Reply run(const Script& script);
  /// The steps of one command. A failed read also stops the budget, so that a script cannot catch it.
  std::expected<std::vector<machine::StepAnswer>, Error> execute(std::span<const machine::Step> steps);
  /// The same if the precondition allows it; otherwise there are no answers.
  std::expected<std::vector<machine::StepAnswer>, Error> execute(const resp::Precondition& precondition,
                                                                 std::span<const machine::Step> steps);

  Budget& budget() { return budget_; }
  /// A condition for each read, and the writes.
  const machine::Transaction& transaction() const { return optimistic_.state().work; }
  const std::optional<machine::Guard>& guard() const { return guard_; }
  std::size_t read_count() const { return read_count_; }

 private:
  // These append the command's RESP2 reply.
  void call(const resp::Command& command, bool is_read_only, std::string& out);
  void call_on_keys(const resp::Command& command, const resp::CommandFacts& facts, std::string& out);
  void call_on_sequences(const resp::Command& command, std::string& out);
  /// Appends an error if it returns false.
  bool adopt_options(bool has_idempotency_key, const std::optional<machine::Guard>& guard, std::string& out);
  machine::Outcome read(machine::Query query);

  const Job& job_;
  transactions::Backend& backend_;
  Budget& budget_;
  transactions::Optimistic& optimistic_;
  std::optional<machine::Guard> guard_;
  /// A command failed after some of its writes. The script must fail even if it caught the error.
  std::optional<Error> partial_failure_;
  std::size_t read_count_ = 0;
};

}  // namespace pawl::real::scripts
