#pragma once
// A stream of answers about a lock that come when there is something to tell. It does one thing at a time:
// asks the node, writes, or pauses; whichever is done calls for the next. So no two threads are ever in it,
// but for the word that the client has gone.

#include <grpcpp/alarm.h>
#include <grpcpp/support/server_callback.h>

#include <atomic>
#include <optional>
#include <string>

#include "core/wire/pawl.pb.h"
#include "real/edges/grpc/entrance.h"

namespace pawl::real::api {

class LockStream : public grpc::ServerWriteReactor<v1::LockReply> {
 public:
  void OnWriteDone(bool /*ok*/) final { go_on(); }
  void OnCancel() final { is_cancelled_ = true; }
  void OnDone() final {
    entrance_.callers().end(caller_);
    delete this;
  }

 protected:
  LockStream(Entrance& entrance, const grpc::CallbackServerContext& context)
      : entrance_(entrance), caller_(entrance.callers().begin(context)) {}
  ~LockStream() override = default;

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
  void end() { Finish(grpc::Status::OK); }

 private:
  Entrance& entrance_;
  int caller_;
  std::atomic<bool> is_cancelled_ = false;
  grpc::Alarm alarm_;
  v1::LockReply reply_;
};

/// Stands in line for a lock on behalf of a client that listens, and tells it when it holds it.
class Campaign final : public LockStream {
 public:
  static Campaign* start(Entrance& entrance, const grpc::CallbackServerContext& context,
                         const v1::AcquireRequest& request);

 private:
  enum class Stage { InLine, IsTurn, Leaves, IsTold };

  Campaign(Entrance& entrance, const grpc::CallbackServerContext& context, machine::Request request);
  void go_on() override;
  void answered(const Answered& answered) override;
  void leave();

  machine::Request request_;
  const machine::LockAcquire& wanted_;
  std::uint64_t token_ = 0;
  Instant place_until_;
  /// When the renewal of the place was asked for that is under way.
  std::optional<Instant> renewed_at_;
  Stage stage_ = Stage::InLine;
};

/// Tells who holds a lock, and again whenever that changes.
class Observation final : public LockStream {
 public:
  static Observation* start(Entrance& entrance, const grpc::CallbackServerContext& context,
                            const v1::GetLockRequest& request);

 private:
  Observation(Entrance& entrance, const grpc::CallbackServerContext& context, std::string lock)
      : LockStream(entrance, context), look_{std::move(lock)} {}
  void go_on() override;
  void answered(const Answered& answered) override;

  machine::LockGet look_;
};

}  // namespace pawl::real::api
