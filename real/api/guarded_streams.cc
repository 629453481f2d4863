#include "real/api/guarded_streams.h"

#include <utility>

namespace pawl::real::api {

/// Belongs to the gateway's thread, except for the functions of ReplySink.
class GuardedStreams::Guarded final : public ReplySink, public std::enable_shared_from_this<Guarded> {
 public:
  Guarded(GuardedStreams& owner, const CallContext& context, Gateway::Rule rule,
          std::shared_ptr<ReplySink> sink, Gateway::StartStream start)
      : owner_(owner),
        gateway_(owner.gateway_),
        context_(with_login(context)),
        rule_(std::move(rule)),
        sink_(std::move(sink)),
        start_(std::move(start)) {}

  void check() {
    gateway_.require(context_, rule_,
                     [self = shared_from_this(),
                      generation = gateway_.access().generation()](const auth::Identity& identity) {
                       if (!identity) self->is_denied_ = true;
                       self->gateway_.run_after({}, [self, identity, generation] {
                         identity ? self->proceed(generation) : self->stop(identity.error());
                       });
                     });
  }

  void stop(const std::optional<Error>& error) {
    if (std::exchange(is_stopped_, true)) return;
    if (error) denial_ = wire::ApiError{*error, {}};
    cancel_ ? cancel_() : finish(std::nullopt);
  }

  void write(StreamReplyPtr reply, std::function<void()> written) override {
    if (is_denied_) return gateway_.run_after({}, std::move(written));
    sink_->write(std::move(reply), std::move(written));
  }

  void finish(std::optional<wire::ApiError> error) override {
    gateway_.run_after({}, [self = shared_from_this(), error = std::move(error)] {
      self->is_stopped_ = true;
      self->cancel_ = nullptr;
      self->owner_.running_.erase(self);
      // A stream that dropped messages must not end as a success.
      if (self->is_denied_ && !self->denial_) self->denial_ = wire::ApiError{auth::policy_not_current(), {}};
      std::exchange(self->sink_, nullptr)->finish(self->denial_ ? self->denial_ : error);
    });
  }

 private:
  void proceed(std::uint64_t checked_generation) {
    if (is_stopped_ || cancel_) return;
    if (checked_generation != gateway_.access().generation()) return check();
    owner_.running_.insert(shared_from_this());
    cancel_ = std::exchange(start_, nullptr)(shared_from_this());
  }

  GuardedStreams& owner_;
  Gateway& gateway_;
  CallContext context_;
  Gateway::Rule rule_;
  std::shared_ptr<ReplySink> sink_;
  Gateway::StartStream start_;
  /// Set while the handler runs.
  Cancel cancel_;
  std::optional<wire::ApiError> denial_;
  std::atomic<bool> is_denied_ = false;
  bool is_stopped_ = false;
};

Cancel GuardedStreams::start(const CallContext& context, Gateway::Rule rule, std::shared_ptr<ReplySink> sink,
                             Gateway::StartStream start) {
  const auto stream =
      std::make_shared<Guarded>(*this, context, std::move(rule), std::move(sink), std::move(start));
  stream->check();
  return [this, weak = std::weak_ptr(stream)] {
    if (const auto alive = weak.lock()) gateway_.run_after({}, [alive] { alive->stop(std::nullopt); });
  };
}

void GuardedStreams::recheck() {
  gateway_.run_after({}, [this] {
    const bool is_current = gateway_.access().is_current();
    for (const auto& stream : running_)
      is_current ? stream->check() : stream->stop(auth::policy_not_current());
  });
}

}  // namespace pawl::real::api
