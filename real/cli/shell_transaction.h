#pragma once
// The shell's open transaction, between `begin` and `commit` or `rollback`. It lives in this process, so it
// survives the failure of any node.

#include <expected>
#include <functional>
#include <optional>

#include "core/client/client.h"
#include "core/transactions/optimistic.h"
#include "real/cli/command.h"

namespace pawl::real::cli {

class ShellTransaction {
 public:
  using Send = std::function<machine::Outcome(client::Content)>;

  ShellTransaction(Send send, std::string idempotency_key);

  /// Returns the timestamp of the snapshot.
  std::expected<std::uint64_t, Error> begin();
  /// Fails if the command cannot be a part of a transaction.
  std::expected<void, Error> admit(const Command& command);
  /// Responds as the cluster would.
  machine::Outcome execute(client::Content content);
  /// Returns the commit timestamp.
  std::expected<std::uint64_t, Error> commit(const Command& command);

  /// Makes all later commands fail, so that a script which keeps going cannot commit half of its work.
  void abort() { is_aborted_ = true; }
  /// A commit has been sent, and its outcome is unknown. Another commit() repeats it.
  bool is_in_doubt() const { return commit_in_doubt_.has_value(); }

 private:
  std::unexpected<Error> abort_with(Error error);

  Send send_;
  std::string idempotency_key_;
  transactions::Optimistic work_;
  bool is_aborted_ = false;
  std::optional<machine::Request> commit_in_doubt_;
};

}  // namespace pawl::real::cli
