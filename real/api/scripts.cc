#include "real/api/scripts.h"

#include <algorithm>
#include <future>
#include <utility>

#include "core/machine/store/validate.h"
#include "core/wire/transactions.pb.h"
#include "core/wire/utf8.h"
#include "real/base/clock.h"
#include "real/host/activity.h"
#include "real/scripts/reply_reader.h"

namespace pawl::real::api {
namespace {

class GatewayBackend final : public scripts::Backend {
 public:
  GatewayBackend(const Gateway& gateway, const CallContext& context)
      : gateway_(gateway),
        context_(context),
        deadline_(std::min(context.deadline, read_monotonic() + scripts::kRequestTimeMax)) {}

  machine::Outcome submit(node::Ask ask) override { return outcome_of(start(std::move(ask)).get()); }
  std::vector<machine::Outcome> submit_all(std::vector<node::Ask> asks) override {
    std::vector<std::future<Answered>> futures;
    futures.reserve(asks.size());
    for (node::Ask& ask : asks) futures.push_back(start(std::move(ask)));
    std::vector<machine::Outcome> outcomes;
    outcomes.reserve(asks.size());
    for (std::future<Answered>& future : futures) outcomes.push_back(outcome_of(future.get()));
    return outcomes;
  }
  std::uint64_t group_count() const override { return group_count_; }
  Instant deadline() const override { return deadline_; }
  FeatureLevel feature_level() const override { return gateway_.feature_level(); }

 private:
  std::future<Answered> start(node::Ask ask) {
    const auto promise = std::make_shared<std::promise<Answered>>();
    std::future<Answered> future = promise->get_future();
    gateway_.submit(context_, {std::move(ask), node::WhenNotLeader::Forward},
                    [promise](Answered answered) { promise->set_value(std::move(answered)); });
    return future;
  }

  machine::Outcome outcome_of(Answered answered) {
    group_count_ = std::max(group_count_, answered.groups);
    return std::move(answered.outcome);
  }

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

void log_slow_scripts(const Gateway& gateway, const CallContext& context,
                      std::span<const scripts::JobPtr> jobs, std::span<const scripts::FinishedJob> finished) {
  if (gateway.edge() == nullptr) return;
  Activity& activity = gateway.edge()->activity();
  const Instant now = read_monotonic();
  for (std::size_t at = 0; at < finished.size(); ++at) {
    const scripts::Job& job = *jobs[at];
    const scripts::FinishedJob& run = finished[at];
    if (!activity.is_slow(now - job.received_at)) continue;
    const auth::UserPtr user =
        gateway.access().is_open() ? nullptr : gateway.access().recall(*context.login).value_or(nullptr);
    const Instant began_at = std::min(run.began_at, now);
    const Duration computing = std::min(run.cpu_time, now - began_at);
    activity.add_slow_request({.answered_at = read_wall(),
                               .label = {.caller = std::make_shared<const Caller>(
                                             Caller{context.client_address, user ? user->name : ""}),
                                         .operation = "script",
                                         .space = job.scope.space,
                                         .name = run.name.substr(0, RequestLabel::kNameBytesMax),
                                         .command = job.command,
                                         .is_large = computing >= scripts::kHeavyCpuTime},
                               .outcome = run.result ? "ok" : name(run.result.error().code),
                               .times = {.queued = began_at - job.received_at,
                                         .computing = computing,
                                         .disk = {},
                                         .waiting = now - began_at - computing}});
  }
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
  gateway.run_scripts(context, {std::make_shared<const scripts::Job>(std::move(job))},
                      [respond = std::move(respond)](const std::vector<scripts::FinishedJob>& finished) {
                        respond(script_response(finished.front().result));
                      });
}

}  // namespace pawl::real::api
