#pragma once
// MULTI, EXEC, DISCARD, WATCH and UNWATCH for one connection.

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "real/edges/resp/pipeline.h"
#include "real/edges/resp/script_commands.h"
#include "real/edges/resp/transaction.h"

namespace pawl::real::resp {

struct WatchedName {
  Database database;
  std::string name;
  auto operator<=>(const WatchedName&) const = default;
};

/// A command handler that returns false has done nothing: call it again later.
class TransactionCommands {
 public:
  TransactionCommands(Asks& asks, Responder& responder, Pipeline& pipeline, ScriptCommands& scripts)
      : asks_(asks), responder_(responder), pipeline_(pipeline), scripts_(scripts) {}

  bool run(const Command& command);
  /// These require is_open().
  bool queue(const Command& command);
  bool queue(KeyCommand command) { return confirm_queued(transaction_->add(std::move(command))); }
  bool queue(scripts::Script script) {
    transaction_->add(std::move(script));
    return confirm_queued({});
  }
  /// For a command that the session answers itself, by `runner`; `name` is its name in the table.
  bool queue_own(const Command& command, std::string_view name, const std::function<bool()>& runner);
  /// Replies with an error, which also aborts an open transaction.
  bool complain(std::string_view text);
  /// As complain(), for a command that may also be WATCH or EXEC.
  bool deny(std::string_view name, std::string_view text);

  /// Records the state of a watched name. Until then, EXEC fails.
  void watch(const WatchedName& name, const machine::StepAnswer& seen);
  /// A WATCH was refused, so the next EXEC must fail.
  void fail_watch() { watches_too_much_ = true; }
  /// Frees a large queue; its EXEC reports that.
  void drop_large_transaction();
  void reset() {
    transaction_.reset();
    forget_watched();
  }

  bool is_open() const { return transaction_ != nullptr; }
  /// -1 outside MULTI.
  std::int64_t queued_count() const {
    return is_open() ? static_cast<std::int64_t>(transaction_->size()) : -1;
  }
  std::size_t held_bytes() const { return name_bytes_ + (is_open() ? transaction_->held_bytes() : 0); }

 private:
  bool confirm_queued(std::expected<void, std::string> queued);
  bool exec();
  bool submit_prepared();
  std::vector<machine::Condition> take_watched();
  bool watch_names(const Command& command);
  bool read_watched(const std::vector<std::string>& names);
  void forget_watched();

  Asks& asks_;
  Responder& responder_;
  Pipeline& pipeline_;
  ScriptCommands& scripts_;
  std::unique_ptr<TransactionQueue> transaction_;
  /// An EXEC that waits for the pipeline.
  struct Prepared {
    node::Ask request;
    std::shared_ptr<Continuation> then;
  };
  std::unique_ptr<Prepared> prepared_;
  /// The conditions under which each name is unchanged; empty until its WATCH has been answered.
  std::map<WatchedName, std::vector<machine::Condition>> watched_;
  std::size_t name_bytes_ = 0;
  bool watches_too_much_ = false;
  /// A WATCH may still be pending.
  bool is_watching_ = false;
};

}  // namespace pawl::real::resp
