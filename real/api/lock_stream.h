#pragma once
// A stream of answers about a lock that come when there is something to tell. It does one thing at a time:
// asks the node, writes, or pauses; whichever is done calls for the next. So no two threads are ever in it,
// but for the word that the client has gone.

#include <atomic>
#include <optional>
#include <string>

#include "core/client/lock_wait.h"
#include "real/api/gateway.h"

namespace pawl::real::api {

/// Kept alive by its pending step.
class LockStream : public std::enable_shared_from_this<LockStream> {
 public:
  virtual ~LockStream() = default;

 protected:
  LockStream(Gateway& gateway, const CallContext& context, std::shared_ptr<ReplySink> sink)
      : gateway_(gateway), context_(with_login(context)), sink_(std::move(sink)) {}

  Cancel canceller();

  /// Called after each thing that was done: does the next one, or ends.
  virtual void go_on() = 0;
  virtual void answered(const Answered& answered) = 0;

  /// answered() follows.
  void ask(node::Ask content);
  /// go_on() follows: in a moment, or when the client has taken it.
  void pause(Duration duration);
  void tell(const machine::Answer& answer);
  void tell_that_nobody_holds_it();

  /// The client has gone: whatever is written reaches nobody.
  bool is_cancelled() const { return is_cancelled_; }
  /// Whether the same may be asked again in a moment; if not, the stream has ended with that error.
  bool goes_on_after(const Answered& refusal);
  /// Checks the caller's current rights, which may have changed since a request was admitted.
  auth::Denial check_rights(const node::Ask& content) const;
  /// Regardless of the caller's rights. The stream then ends with `error`.
  void release_and_fail(machine::LockRelease release, Error error);
  void end() { sink_->finish(std::nullopt); }
  void fail(const Answered& refusal) { sink_->finish(error_of(refusal)); }

 private:
  std::function<void()> next_step();

  Gateway& gateway_;
  CallContext context_;
  std::shared_ptr<ReplySink> sink_;
  std::atomic<bool> is_cancelled_ = false;
};

/// Stands in line for a lock on behalf of a client that listens, and tells it when it holds it.
class Campaign final : public LockStream {
 public:
  static Cancel start(Gateway& gateway, const CallContext& context, const Message& request,
                      std::shared_ptr<ReplySink> sink);

 private:
  enum class Stage : std::uint8_t { Waits, Leaves, IsTold };

  Campaign(Gateway& gateway, const CallContext& context, std::shared_ptr<ReplySink> sink,
           machine::Request request);
  void go_on() override;
  void answered(const Answered& answered) override;
  void leave();

  machine::Request request_;
  client::LockWait wait_;
  Instant place_until_;
  /// When the renewal of the place was asked for that is under way.
  std::optional<Instant> renewed_at_;
  Stage stage_ = Stage::Waits;
};

/// Tells who holds a lock, and again whenever that changes.
class Observation final : public LockStream {
 public:
  static Cancel start(Gateway& gateway, const CallContext& context, const Message& request,
                      std::shared_ptr<ReplySink> sink);

 private:
  Observation(Gateway& gateway, const CallContext& context, std::shared_ptr<ReplySink> sink,
              machine::LockGet look)
      : LockStream(gateway, context, std::move(sink)), look_(std::move(look)) {}
  void go_on() override;
  void answered(const Answered& answered) override;

  machine::LockGet look_;
};

}  // namespace pawl::real::api
