#pragma once
// Runs commands one after another against the cluster and prints what came of them.

#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "real/cli/command.h"
#include "real/cli/flags.h"
#include "real/cli/shell_transaction.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli {

class Runner {
 public:
  explicit Runner(const Flags& flags);

  /// Prints the answer to stdout or the error to stderr (as JSON: both to stdout), and returns the exit code.
  int run(const Command& command);

  /// Names that begin with `prefix`, a few of them, for completion; none if the cluster is slow to answer.
  std::vector<std::string> names(const std::string& prefix);

  bool in_transaction() const { return transaction_.has_value(); }
  /// Reports a line that is no valid command, and aborts an open transaction. Returns the exit code.
  int refuse_line(const std::string& error);
  /// When the shell ends: reports a transaction that is still open, and returns the shell's exit code.
  int finish(int code);

 private:
  int dispatch(const Command& command);
  machine::Outcome send(client::Content content);
  /// In the open transaction, if there is one.
  machine::Outcome execute(client::Content content);
  int run_transaction_command(const Command& command);
  int run_status();
  int run_survey(const Command& command);
  int run_groups();
  int run_members(const Command& command);
  int run_list_locks(const Command& command);
  /// Tells who holds the lock whenever that changes.
  int run_watch(const Command& command);
  int run_list(const Command& command);
  int run_inspect(const Command& command) const;
  int run_lock(Command command);
  int print(const Command& command, const machine::Outcome& outcome);

  Flags flags_;
  api::Session session_;
  std::optional<ShellTransaction> transaction_;
  /// Of the locks that were taken here, by name and by whether they are in memory.
  std::map<std::pair<std::string, bool>, std::vector<std::uint64_t>> tokens_;
};

}  // namespace pawl::real::cli
