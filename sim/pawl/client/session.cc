#include "sim/pawl/client/session.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/client/request_key.h"
#include "sim/client/clients.h"
#include "sim/pawl/store/roots.h"
#include "sim/world/clock.h"

namespace pawl::sim {
namespace {

client::Options options_of(const Plan& run, Stream& choices) {
  client::Options options;
  for (std::uint64_t n = 1; n <= run.hosts; ++n) options.endpoints.push_back(NodeId{n});
  options.attempt_timeout = choices.millis("client.attempt", {100, 800}, Quiet::Most);
  options.backoff_min = milliseconds(5);
  options.backoff_max = milliseconds(200);
  return options;
}

bool is_for_its_time(const machine::Outcome& outcome) {
  return !outcome &&
         (outcome.error().code == ErrorCode::KeyExpired || outcome.error().code == ErrorCode::KeyFromFuture ||
          outcome.error().code == ErrorCode::KeysFull);
}

}  // namespace

PawlSession::PawlSession(const Setup& setup, const ClientPlan& plan, Clients<Pawl>& clients, Body body)
    : Session(setup),
      plan_(plan),
      clients_(&clients),
      options_(options_of(clients.plan(), setup.choices)),
      client_(options_),
      process_(clients.history().fresh_process()),
      wall_off_(choices().millis("client.wall", plan.wall_off_ms, Quiet::Nearest0)) {
  // Two keys must not be equal, however quiet the run is.
  choices().vary_quiet("client-key");
  set_script([this, script = std::move(body)] { script(*this); });
}

const Plan& PawlSession::run() const { return clients_->plan(); }

Guarded& PawlSession::guarded() const { return clients_->history().guarded(); }

FeatureLevel PawlSession::level() const {
  return clients_->oracles().groups().front().logs().committed_members().level;
}

Term PawlSession::newest_term(const std::string& name) const {
  return clients_->oracles().groups()[model::group_of_name(name, run().options.groups).value].newest_term();
}

const std::optional<machine::Outcome>& PawlSession::outcome_of(std::int64_t call) const {
  return clients_->history().chronicle().calls()[static_cast<std::size_t>(call)].outcome;
}

const StoreOracle& PawlSession::store_oracle() const { return clients_->oracles().store(); }

const PawlOracles& PawlSession::oracles() const { return clients_->oracles(); }

const Chronicle& PawlSession::chronicle() const { return clients_->history().chronicle(); }

void PawlSession::blame(const std::string& what) { clients_->blame(number(), what); }

Now PawlSession::clock() const {
  return {Instant{now().ns + 1}, WallTime{kWallBegin.ns + now().ns + wall_off_.ns}};
}

std::string PawlSession::fresh_key() { return key_at(nanoseconds(0)); }

std::string PawlSession::key_at(Duration ahead) {
  return client::make_request_key(clock().wall + ahead, choices());
}

machine::Outcome PawlSession::ask(node::Ask ask, Duration deadline) {
  PAWL_CHECK(!call_.has_value());
  const std::size_t record = clients_->history().begin(process_, ask, now());
  begins_call(record);
  if (has_groups() && !run().uses_store()) ways_.begin(model::group_of(ask, run().options.groups));
  retries_ = RetryAudit(options_, clock().monotonic + deadline);
  call_ = client_.begin(clock(), {std::move(ask), deadline}, choices());
  if (choices().chance("client.dies", goes_on() ? plan_.death_ppm : 0))
    dies_at_ = now() + choices().millis("client.dies_after", {0, 1'000}, Quiet::Most);
  pump();
  while (!done_ && dies_at_ > now()) wait();
  dies_at_ = kSimNever;
  if (!done_) return die(record);
  client::Done done = std::move(*done_);
  done_.reset();
  call_.reset();
  if (done.outcome && done.attempt_count == 1) ways_.served_at_once();
  end_call(record, done.outcome, done.attempt_count);
  if (plan_.is_never_too_old && is_for_its_time(done.outcome))
    blame(
        "a new idempotency key was refused as expired, too new or over capacity, although the client's clock "
        "is correct");
  return std::move(done.outcome);
}

/// What was under way goes on without it; nobody waits for what comes of it.
machine::Outcome PawlSession::die(std::size_t record) {
  PAWL_SOMETIMES("client.dies-while-it-waits", !attempts_.empty());
  const bool is_seen = choices().chance("client.death_is_seen", 500'000);
  for (const auto& [request, attempt] : attempts_)
    if (is_seen) clients_->give_up(request);
  attempts_.clear();
  call_.reset();
  options_ = options_of(run(), choices());
  client_ = client::Client(options_);
  ways_ = {};
  machine::Outcome outcome = std::unexpected(Error{ErrorCode::TimedOut, "the client died"});
  end_call(record, outcome, 1);
  sleep(choices().millis("client.down", {1, 2'000}, Quiet::Least));
  return outcome;
}

void PawlSession::end_call(std::size_t record, const machine::Outcome& outcome, std::uint32_t attempts) {
  clients_->history().end(record, outcome, attempts, now());
  const CallRecord& call = clients_->history().chronicle().calls()[record];
  // Jepsen's rule: a process whose call may still take effect never appears again.
  if (!call.is_ok() && !call.is_failed()) process_ = clients_->history().fresh_process();
}

machine::Outcome PawlSession::create(const std::string& name, const machine::SequenceParameters& parameters) {
  return ask(machine::Request{fresh_key(), machine::SequenceCreate{name, parameters}}, seconds(3));
}

machine::Outcome PawlSession::reserve(const std::string& name, std::int64_t count) {
  return reserve_with(fresh_key(), name, count);
}

machine::Outcome PawlSession::reserve_with(const std::string& key, const std::string& name,
                                           std::int64_t count) {
  return ask(machine::Request{key, machine::SequenceReserve{name, count, machine::OnMissing::Refuse}},
             seconds(3));
}

machine::Outcome PawlSession::reserve_without_key(const std::string& name, std::int64_t count) {
  return ask(
      machine::Request{std::nullopt, machine::SequenceReserve{name, count, machine::OnMissing::Refuse}},
      choices().millis("client.deadline", {100, 2'000}, Quiet::Most));
}

machine::Outcome PawlSession::get(const std::string& name) {
  return ask(machine::Query{machine::SequenceGet{name}}, seconds(2));
}

/// Of who asks without the client library, as Redis's clients do: some are sent on by MOVED.
node::WhenNotLeader PawlSession::choose_way() {
  if (choices().chance("client.forward", plan_.forward_ppm)) return node::WhenNotLeader::Forward;
  const bool is_redirected = choices().chance("client.redirect", plan_.forward_ppm / 2);
  PAWL_SOMETIMES("client.wants-to-be-told-of-a-leader", is_redirected);
  return is_redirected ? node::WhenNotLeader::Redirect : node::WhenNotLeader::Refuse;
}

machine::Outcome PawlSession::ask_directly(node::Ask ask, Duration deadline) {
  const std::size_t record = clients_->history().begin(process_, ask, now());
  begins_call(record);
  const HostId host{1 + choices().choose("client.direct", run().hosts)};
  direct_ = clients_->send(number(), host, {std::move(ask), choose_way()});
  direct_until_ = now() + deadline;
  plan_timer();
  while (!direct_outcome_) wait();
  machine::Outcome outcome = std::move(*direct_outcome_);
  direct_outcome_.reset();
  end_call(record, outcome, 1);
  return outcome;
}

void PawlSession::ask_and_go_on(node::Ask ask) {
  const std::size_t record = begin_unawaited(ask);
  const HostId host{1 + choices().choose("client.direct", run().hosts)};
  send_unawaited(record, host, {std::move(ask), choose_way()});
}

void PawlSession::pipe(HostId host, node::Ask ask, node::WhenNotLeader way, node::ConnectionId kind) {
  const std::size_t record = begin_unawaited(ask);
  const auto connection = static_cast<node::ConnectionId>(node::kNoPipeline + 1 + number());
  send_unawaited(record, host, {std::move(ask), way, connection | kind});
}

std::size_t PawlSession::begin_unawaited(const node::Ask& ask) {
  // One process asks one thing at a time: each of these has its own.
  const std::size_t record = clients_->history().begin(clients_->history().fresh_process(), ask, now());
  begins_call(record);
  return record;
}

void PawlSession::send_unawaited(std::size_t record, HostId host, PawlRequest&& content) {
  constexpr Duration kLongest = seconds(2);
  const RequestId request = clients_->send(number(), host, std::move(content));
  PAWL_SOMETIMES("client.asks-on-before-it-is-answered", !unawaited_.empty());
  unawaited_.emplace(request, Unawaited{record, now() + kLongest});
  plan_timer();
}

void PawlSession::await_all() {
  plan_timer();
  while (!unawaited_.empty()) wait();
}

/// False: somebody waits for this one, or nobody any more.
bool PawlSession::end_unawaited(RequestId request, machine::Outcome&& outcome) {
  const auto call = unawaited_.extract(request);
  if (call.empty()) return false;
  clients_->history().end(call.mapped().record, std::move(outcome), 1, now());
  if (unawaited_.empty() && !goes_on()) go_on();
  return true;
}

void PawlSession::end_late_ones() {
  while (!unawaited_.empty() && unawaited_.begin()->second.until <= now())
    end_unawaited(unawaited_.begin()->first,
                  std::unexpected(Error{ErrorCode::TimedOut, "the request timed out"}));
}

void PawlSession::end_direct(machine::Outcome outcome) {
  direct_.reset();
  direct_until_ = kSimNever;
  direct_outcome_ = std::move(outcome);
  go_on();
}

void PawlSession::received(RequestId request, node::ClientReply&& reply, bool) {
  if (request == direct_) return end_direct(std::move(reply.outcome));
  if (end_unawaited(request, std::move(reply.outcome))) return;
  const auto attempt = attempts_.extract(request);
  // What was asked directly and is not waited for any more.
  if (attempt.empty()) return;
  client::Reply told{attempt.mapped(), std::move(reply.outcome), std::nullopt};
  // As on the wire: a hint says how many groups there are.
  if (reply.leader != kNobody) {
    told.leader = reply.leader;
    told.groups = run().options.groups;
    ways_.learn_of_groups();
  }
  retries_.received(told);
  client_.received(clock(), std::move(told), choices());
  go_on_if_done();
}

void PawlSession::failed(RequestId request, Reached reached) {
  const ErrorCode code = reached == Reached::No ? ErrorCode::NotLeader : ErrorCode::TimedOut;
  if (request == direct_) return end_direct(std::unexpected(Error{code, "the connection broke"}));
  if (end_unawaited(request, std::unexpected(Error{code, "the connection broke"}))) return;
  const auto attempt = attempts_.extract(request);
  if (attempt.empty()) return;
  ways_.forget();
  retries_.transport_failed(attempt.mapped());
  client_.transport_failed(clock(), attempt.mapped(),
                           reached == Reached::No ? client::Sent::No : client::Sent::Maybe, choices());
  go_on_if_done();
}

SimTime PawlSession::next_tick() const {
  const Instant wake = client_.wake_at();
  const SimTime unawaited = unawaited_.empty() ? kSimNever : unawaited_.begin()->second.until;
  return std::min({direct_until_, dies_at_, unawaited, wake == kNever ? kSimNever : SimTime{wake.ns - 1}});
}

void PawlSession::tick() {
  end_late_ones();
  if (direct_ && direct_until_ <= now())
    return end_direct(std::unexpected(Error{ErrorCode::TimedOut, "the request timed out"}));
  retries_.woken(clock().monotonic);
  client_.wake(clock(), choices());
  go_on_if_done();
}

void PawlSession::go_on_if_done() {
  pump();
  if (done_ || dies_at_ <= now()) go_on();
}

void PawlSession::pump() {
  for (client::Action& action : client_.take_actions()) {
    if (auto* one = std::get_if<client::Send>(&action))
      send(std::move(*one));
    else if (auto* done = std::get_if<client::Done>(&action); done->call == call_)
      done_ = std::move(*done);
  }
  if (call_ && !done_)
    if (const std::string fault = retries_.waits(clock().monotonic, client_.wake_at()); !fault.empty())
      blame(fault);
  plan_timer();
}

void PawlSession::send(client::Send&& send) {
  if (send.timeout <= Duration{}) blame("retried a call after its deadline");
  if (const std::string fault = retries_.sent(clock().monotonic, send); !fault.empty()) blame(fault);
  if (!ways_.goes_to(send.endpoint))
    blame("did not send the request to the node that last served this group");
  const bool forwards = choices().chance("client.forward", plan_.forward_ppm);
  const RequestId request = clients_->send(
      number(), host_of(send.endpoint),
      {std::move(send.content), forwards ? node::WhenNotLeader::Forward : node::WhenNotLeader::Refuse});
  attempts_.emplace(request, send.attempt);
}

}  // namespace pawl::sim
