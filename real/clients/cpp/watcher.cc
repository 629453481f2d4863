#include "real/clients/cpp/watcher.h"

#include "core/wire/store_messages.h"
#include "real/clients/cpp/internal/transport.h"

namespace pawl {

class Watcher::Stream {
 public:
  Stream(std::shared_ptr<client::Transport> transport, const store::WatchRequest& request)
      : transport_(std::move(transport)) {
    wire::to_proto(request, request_);
  }

  const std::string& cursor() const { return request_.cursor(); }

  /// Receives the confirmation, which has no events.
  ClientResult<void> open(const client::RetryPolicy& policy) {
    return transport_->retry(request_, policy, [&](const client::Connection& connection, Instant until) {
      rpc_.emplace(transport_->endpoints(), connection, "/pawl.v1.Store/Watch", request_, reply_);
      auto status = rpc_->read(until, policy.deadline, policy.stop);
      if (!status) {
        rpc_.reset();
        return status;
      }
      connection_ = connection;
      note_progress();
      return status;
    });
  }

  ClientResult<std::vector<store::Event>> next(const CallOptions& options) {
    client::RetryPolicy policy = transport_->policy(options);
    if (!options.timeout) policy.deadline = kNever;
    while (!policy.stop.stop_requested()) {
      if (const auto opened = rpc_ ? ClientResult<void>() : open(policy); !opened)
        return std::unexpected(opened.error());
      const auto status = policy.deadline < silent_at_ ? rpc_->poll(policy.deadline, policy.stop)
                                                       : rpc_->read(silent_at_, kNever, policy.stop);
      if (!status) return client::expired();
      if (*status) {
        note_progress();
        store::WatchReply reply;
        if (!wire::from_proto(reply_, reply))
          return client::failure({ErrorCode::Unsupported, "the node's response cannot be decoded"});
        if (!reply.events.empty()) return std::move(reply.events);
        continue;
      }
      rpc_.reset();
      // A channel that is kept would reconnect by itself.
      const client::Connection ended = std::exchange(connection_, {});
      const ErrorCode code = status->error().code;
      if (code == ErrorCode::Unauthenticated && transport_->endpoints().reload(ended)) continue;
      if (!client::is_transient(code)) return std::unexpected(status->error());
      if (!policy.stop.stop_requested()) transport_->endpoints().leave(ended);
      client::sleep_until(client::now() + kResumePause, policy.stop);
    }
    return client::cancelled();
  }

 private:
  /// A node reports progress every five seconds.
  static constexpr Duration kSilenceMax = seconds(8);
  static constexpr Duration kResumePause = milliseconds(10);

  void note_progress() {
    request_.clear_from_revision();
    request_.set_cursor(reply_.cursor());
    silent_at_ = client::now() + kSilenceMax;
  }

  std::shared_ptr<client::Transport> transport_;
  v1::WatchRequest request_;
  v1::WatchReply reply_;
  client::Connection connection_;
  std::optional<client::Rpc> rpc_;
  Instant silent_at_;
};

Watcher::Watcher(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {}
Watcher::Watcher(Watcher&&) noexcept = default;
Watcher& Watcher::operator=(Watcher&&) noexcept = default;
Watcher::~Watcher() = default;

ClientResult<std::vector<store::Event>> Watcher::next(const CallOptions& options) {
  return stream_->next(options);
}

std::string Watcher::cursor() const { return stream_->cursor(); }

ClientResult<Watcher> Client::watch(const store::WatchRequest& request, const CallOptions& options) const {
  auto stream = std::make_unique<Watcher::Stream>(transport_, request);
  if (const auto opened = stream->open(transport_->policy(options)); !opened)
    return std::unexpected(opened.error());
  return Watcher(std::move(stream));
}

}  // namespace pawl
