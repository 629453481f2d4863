#include "real/api/scripts.h"

#include <algorithm>
#include <future>
#include <utility>

#include "core/machine/store/validate.h"
#include "core/wire/transactions.pb.h"
#include "core/wire/utf8.h"
#include "real/base/clock.h"
#include "real/scripts/reply_reader.h"

namespace pawl::real::api {
namespace {

class GatewayBackend final : public scripts::Backend {
 public:
  GatewayBackend(const Gateway& gateway, const CallContext& context)
      : gateway_(gateway),
        context_(context),
        deadline_(std::min(context.deadline, read_monotonic() + scripts::kRequestTimeMax)) {}

  machine::Outcome submit(node::Ask ask) override {
    const auto promise = std::make_shared<std::promise<Answered>>();
    std::future<Answered> future = promise->get_future();
    gateway_.submit(context_, {std::move(ask), node::WhenNotLeader::Forward},
                    [promise](Answered answered) { promise->set_value(std::move(answered)); });
    Answered answered = future.get();
    group_count_ = std::max(group_count_, answered.groups);
    return std::move(answered.outcome);
  }
  std::uint64_t group_count() const override { return group_count_; }
  Instant deadline() const override { return deadline_; }

 private:
  const Gateway& gateway_;
  CallContext context_;
  Instant deadline_;
  std::uint64_t group_count_ = 1;
};

/// False if the bytes are malformed, which a stored receipt can be.
bool read_script_value(std::string_view& bytes, v1::ScriptValue& value, int depth = 0) {
  using Kind = scripts::ReplyToken::Kind;
  const auto token = scripts::take_token(bytes);
  if (!token || depth > scripts::kReplyDepthMax) return false;
  switch (token->kind) {
    case Kind::Nil: return true;
    case Kind::Integer: value.set_integer(token->number); return true;
    case Kind::String: value.set_text(std::string(token->text)); return true;
    case Kind::Status: value.set_status(wire::to_utf8(token->text)); return true;
    case Kind::Error: value.set_error(wire::to_utf8(token->text)); return true;
    case Kind::Array: break;
  }
  v1::ScriptList& list = *value.mutable_list();
  while (list.values_size() < token->number)
    if (!read_script_value(bytes, *list.add_values(), depth + 1)) return false;
  return true;
}

Response script_response(const scripts::JobResult& result) {
  if (!result) return std::unexpected(wire::ApiError{result.error(), {}});
  auto reply = std::make_unique<v1::RunScriptReply>();
  reply->set_timestamp(result->timestamp);
  std::string_view bytes = result->reply;
  if (read_script_value(bytes, *reply->mutable_value())) return reply;
  return std::unexpected(
      wire::ApiError{{ErrorCode::KeyReused, "the idempotency key was not used for a script"}, {}});
}

}  // namespace

std::unique_ptr<scripts::Backend> script_backend(const Gateway& gateway, const CallContext& context) {
  return std::make_unique<GatewayBackend>(gateway, context);
}

void serve_script(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond) {
  const auto& request = static_cast<const v1::RunScriptRequest&>(*message);
  scripts::Job job = scripts::job_for({.source = Bytes(request.source()),
                                       .keys = {request.keys().begin(), request.keys().end()},
                                       .arguments = {request.args().begin(), request.args().end()}});
  if (auto valid = machine::validate_space(request.space()); !valid)
    return respond(std::unexpected(wire::ApiError{valid.error(), {}}));
  job.scope = {request.space(), request.ephemeral()};
  if (request.has_idempotency_key()) job.idempotency_key = request.idempotency_key();
  if (request.options().has_guard())
    job.guard = machine::Guard{request.options().guard().lock(), request.options().guard().token()};
  gateway.run_script(
      context, std::move(job),
      [respond = std::move(respond)](const scripts::JobResult& result) { respond(script_response(result)); });
}

}  // namespace pawl::real::api
