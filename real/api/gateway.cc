#include "real/api/gateway.h"

#include <thread>
#include <utility>

#include "core/machine/store/operations.h"
#include "real/api/cluster.h"
#include "real/api/guarded_streams.h"
#include "real/api/queued_locks.h"
#include "real/api/scripts.h"
#include "real/api/spaces.h"
#include "real/api/streams.h"
#include "real/api/watches.h"
#include "real/base/asio_loop.h"

namespace pawl::real::api {

Error still_starting() { return {ErrorCode::NotLeader, "this node is still starting; try again"}; }

struct Gateway::Worker {
  explicit Worker(Gateway& gateway) : watches(gateway, loop), streams(gateway), queued_locks(gateway) {}

  AsioLoop loop;
  Watches watches;
  GuardedStreams streams;
  QueuedLocks queued_locks;
  std::thread thread{[this] { loop.run(); }};
};

Gateway::Gateway() : worker_(std::make_unique<Worker>(*this)) {
  access_.on_change([this] {
    worker_->streams.recheck();
    worker_->queued_locks.recheck();
  });
}

Gateway::~Gateway() { stop(); }

void Gateway::change(const Settings& settings) {
  worker_->watches.change(
      {.total_bytes = settings.watch_bytes_max, .unread_timeout = settings.unread_timeout});
}

void Gateway::retire() {
  access_.retire();
  worker_->watches.retire();
  script_runner_.retire();
}

void Gateway::stop() {
  access_.passwords().stop();
  worker_->loop.stop();
  if (worker_->thread.joinable()) worker_->thread.join();
}

auth::Identified Gateway::checked_by(const CallContext& context, Rule rule, auth::Identified done) const {
  return [this, address = context.client_address, rule = std::move(rule),
          done = std::move(done)](const auth::Identity& identity) {
    const auth::Denial denial = identity ? rule(identity->get()) : identity.error();
    if (!denial) return done(identity);
    access_.audit().denial(*denial, address);
    done(std::unexpected(*denial));
  };
}

void Gateway::require(const CallContext& context, Rule rule, auth::Identified done) const {
  if (edge() == nullptr) return done(std::unexpected(still_starting()));
  access_.identify(login_of(context), checked_by(context, std::move(rule), std::move(done)));
}

Cancel Gateway::guard(const CallContext& context, Rule rule, std::shared_ptr<ReplySink> sink,
                      StartStream start) {
  return worker_->streams.start(context, std::move(rule), std::move(sink), std::move(start));
}

void Gateway::submit_unchecked(wire::ApiAsk ask, std::function<void(Answered)> done, Instant deadline,
                               CallerPtr caller) const {
  if (Edge* node = edge())
    return node->submit(std::move(ask.content), ask.when_not_leader, deadline, std::move(caller),
                        std::move(done));
  done({std::unexpected(still_starting()), kNobody, {}});
}

void Gateway::submit(const CallContext& context, wire::ApiAsk ask, std::function<void(Answered)> done) const {
  if (edge() == nullptr) return done({std::unexpected(still_starting()), kNobody, {}});
  const bool may_wait =
      ask.when_not_leader == node::WhenNotLeader::Forward || access_.holding() == auth::Holding::All;
  const auto for_stream =
      needs_stream_handling(ask.content) ? std::make_shared<CallContext>(context) : nullptr;
  const bool is_open = access_.is_open() && !(context.login && context.login->is_busy());
  const auth::LoginPtr login = is_open ? nullptr : login_of(context);
  auto proceed = [this, for_stream, login, ask = std::move(ask), done = std::move(done),
                  deadline = context.deadline,
                  caller = Caller{context.client_address, "", context.pipeline, context.command}](
                     const auth::Identity& identity) mutable {
    if (identity && lists_spaces(ask.content))
      return list_spaces(*this, *identity, deadline, ask.content, std::move(done));
    if (auto denial = access_.authorize(identity, ask.content, caller.address))
      return done({.outcome = std::unexpected(*std::move(denial)),
                   .leader = kNobody,
                   .leader_addresses = {},
                   .is_denial = true});
    if (*identity) caller.user = (*identity)->name;
    CallerPtr shared = std::make_shared<const Caller>(std::move(caller));
    if (for_stream)
      return submit_stream_request(*this, *for_stream, std::move(shared), std::move(ask), std::move(done));
    if (*identity) done = worker_->queued_locks.observe(login, ask.content, std::move(done));
    submit_unchecked(std::move(ask), std::move(done), deadline, std::move(shared));
  };
  if (is_open) return proceed(nullptr);
  if (!may_wait && !access_.is_current()) return proceed(std::unexpected(auth::policy_not_current()));
  access_.identify(login, std::move(proceed));
}

void Gateway::status(const CallContext& /*context*/,
                     std::function<void(std::expected<NodeStatus, Error>)> done) const {
  if (Edge* node = edge()) return node->status(std::move(done));
  done(std::unexpected(still_starting()));
}

void Gateway::order(const CallContext& context, Order order, std::function<void(Ordered)> done) const {
  const bool is_init = std::holds_alternative<Initialize>(order);
  auto pass_on = [this, address = context.client_address, order = std::move(order),
                  done = std::move(done)](const auth::Identity& identity) {
    if (!identity) return done({identity.error(), kNobody, {}});
    edge()->order(order,
                  [this, address, user = *identity, action = describe_order(order), done](Ordered ordered) {
                    if (ordered.refusal && ordered.refusal->code == ErrorCode::PermissionDenied)
                      access_.audit().denial(*ordered.refusal, address);
                    if (user) access_.audit().action(user.get(), action, ordered.refusal);
                    done(std::move(ordered));
                  });
  };
  if (!is_init || edge() == nullptr) return require(context, auth::require_admin, std::move(pass_on));
  // A node that waits for this order cannot confirm its policy.
  access_.identify_locally(login_of(context), checked_by(context, auth::require_admin, std::move(pass_on)));
}

Cancel Gateway::watch(const CallContext& context, client::WatchSpec spec, std::shared_ptr<ReplySink> sink) {
  const Rule may_read = [spec](const auth::User* user) {
    return auth::decide(user, auth::Right::Read, {spec.space, spec.key, spec.prefix, spec.start, spec.end});
  };
  return guard(context, may_read, std::move(sink), watch_starter(std::move(spec)));
}

Cancel Gateway::watch_as_any_user(const CallContext& context, client::WatchSpec spec,
                                  std::shared_ptr<ReplySink> sink) {
  return guard(context, auth::require_user, std::move(sink), watch_starter(std::move(spec)));
}

Gateway::StartStream Gateway::watch_starter(client::WatchSpec spec) {
  return [this, spec = std::move(spec)](std::shared_ptr<ReplySink> guarded) {
    return worker_->watches.start(spec, std::move(guarded));
  };
}

void Gateway::run_scripts(const CallContext& context, std::vector<scripts::JobPtr> jobs,
                          scripts::Runner::Done done) {
  // Its requests are authenticated once, and the slow log learns the user from that.
  const CallContext shared = with_login(context);
  auto report = [this, shared, jobs, done = std::move(done)](std::vector<scripts::FinishedJob> finished) {
    log_slow_scripts(*this, shared, jobs, finished);
    done(std::move(finished));
  };
  script_runner_.submit({std::move(jobs), script_backend(*this, shared), std::move(report)});
}

void Gateway::run_after(Duration delay, std::function<void()> task) {
  worker_->loop.post_after(delay, std::move(task));
}

}  // namespace pawl::real::api
