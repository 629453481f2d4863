#pragma once
// The calls of an interactive transaction. The client carries the transaction from call to call, so each call
// has an object of its own, which its pending callback keeps alive.

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/transactions/optimistic.h"
#include "core/transactions/prefetch.h"
#include "core/transactions/ticket.h"

namespace pawl::transactions {

struct OpenTransaction {
  Optimistic work;
  /// For a commit without the caller's own.
  std::string idempotency_key;
  Ticket ticket;
};

/// The node as one call may use it. Callbacks may run before the call returns.
class Port {
 public:
  struct Response {
    machine::Outcome outcome;
    std::uint64_t group_count = 1;
  };

  virtual ~Port() = default;
  virtual void submit(Ask ask, std::function<void(const Response&)> done) = 0;
  /// Without waiting for the response.
  virtual void post(machine::Request request) = 0;
  /// Lets other calls run first.
  virtual void yield(std::function<void()> next) = 0;
  virtual bool is_past_deadline() = 0;
  virtual WallTime wall() = 0;
  virtual FeatureLevel feature_level() const { return kSupportedLevel; }
  virtual std::uint64_t fresh_id() = 0;
  virtual std::string fresh_key() = 0;
};

class InteractiveCall : public std::enable_shared_from_this<InteractiveCall> {
 public:
  /// gRPC's default message limit.
  static constexpr std::size_t kResultBytesMax = 4U << 20U;
  /// After a success the call holds the results.
  using Done = std::function<void(const std::expected<void, Error>&, InteractiveCall&)>;

  InteractiveCall(std::shared_ptr<Port> port, OpenTransaction transaction, Done done)
      : port_(std::move(port)), transaction_(std::move(transaction)), done_(std::move(done)) {}

  // Call one of these, once.
  void begin();
  /// begin() and execute() in one.
  void begin_with(std::vector<machine::Step> steps);
  /// Begins the next attempt of a transaction that has conflicted.
  void retry();
  void execute(std::vector<machine::Step> steps);
  void commit(std::optional<std::string> callers_key, std::optional<machine::Guard> guard);
  void rollback();

  const OpenTransaction& transaction() const { return transaction_; }
  /// After the call has ended.
  OpenTransaction take_transaction() { return std::move(transaction_); }
  const machine::Transacted& results() const { return results_; }
  /// Of the snapshot or the commit.
  std::uint64_t timestamp() const { return timestamp_; }

 private:
  void submit(Ask ask, std::function<void(const Port::Response&)> next);
  /// Sets timestamp_ to cover every acknowledged write, and group_count_.
  void read_clock(std::function<void()> next);
  void request_turn(std::size_t next);
  void end_turn();
  void start_steps();
  void run_steps();
  /// Continues with the same step.
  void read(const machine::Query& query);
  /// Continues with the next step, unless the key that this one found missing is a sequence.
  void check_for_sequence(std::size_t step);
  void finish_commit(const machine::Outcome& outcome);
  void finish(const std::expected<void, Error>& status = {}) { done_(status, *this); }

  std::shared_ptr<Port> port_;
  OpenTransaction transaction_;
  Done done_;
  /// Known after the node's first response.
  std::uint64_t group_count_ = 0;
  std::uint64_t timestamp_ = 0;
  std::vector<machine::Request> pins_;
  std::vector<machine::Step> steps_;
  SnapshotPrefetch prefetch_;
  machine::Transacted results_;
  std::size_t result_bytes_ = 0;
};

}  // namespace pawl::transactions
