#pragma once
// What a protocol front end and the handler of an API method pass to each other.

#include <google/protobuf/message.h>

#include <expected>
#include <functional>
#include <memory>
#include <optional>

#include "core/wire/api.h"
#include "real/api/stream_reply.h"
#include "real/auth/access.h"
#include "real/host/edge.h"

namespace pawl::real::api {

using google::protobuf::Message;
using MessagePtr = std::unique_ptr<Message>;

/// What the front end knows about a call apart from its request.
struct CallContext {
  Instant deadline = kNever;
  /// The common name of a verified client certificate.
  std::string certificate_name{};
  /// The header of that name: "Basic ..." or "Bearer ...".
  std::string authorization{};
  /// If set, it stands for the credentials above.
  auth::LoginPtr login{};
  /// As in Caller.
  std::string client_address{};
  node::ConnectionId pipeline = node::kNoPipeline;
  std::string_view command{};
};

inline auth::LoginPtr login_of(const CallContext& context) {
  if (context.login) return context.login;
  return std::make_shared<auth::Login>(
      auth::read_credentials(context.authorization, context.certificate_name));
}

/// For a call with several requests: they are authenticated once, and keep their order.
inline CallContext with_login(CallContext context) {
  context.login = login_of(context);
  return context;
}

using Response = std::expected<MessagePtr, wire::ApiError>;
/// Called exactly once, on any thread. It must not block.
using Respond = std::function<void(Response)>;

/// The responses of a streaming call. Usable from any thread, by one at a time.
class ReplySink {
 public:
  virtual ~ReplySink() = default;
  /// `written` runs later, even if the client has gone; only then may another write follow.
  virtual void write(StreamReplyPtr reply, std::function<void()> written) = 0;
  /// Must be called exactly once, also after a cancellation. If a write is pending, the stream is aborted.
  virtual void finish(std::optional<wire::ApiError> error) = 0;
};

/// Tells a streaming handler that its client has gone. Safe on any thread, and after the stream has finished.
using Cancel = std::function<void()>;

inline wire::LeaderHint hint_of(const Answered& answered) {
  return {.node = answered.leader, .address = answered.leader_addresses.grpc, .groups = answered.groups};
}

inline wire::ApiError error_of(const Answered& answered) {
  return {answered.outcome.error(), hint_of(answered)};
}

}  // namespace pawl::real::api
