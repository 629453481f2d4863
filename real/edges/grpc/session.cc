#include "real/edges/grpc/session.h"

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"
#include "core/client/request_key.h"
#include "core/wire/api.h"
#include "real/base/clock.h"
#include "real/edges/grpc/plain_mutexes.h"

namespace pawl::real::api {
namespace {

/// Set in a call's ID on the wire when its attempt is resent for forwarding.
constexpr std::uint64_t kForwardedBit = std::uint64_t{1} << 63U;

client::Options options_of(const Session::Settings& settings) {
  client::Options options;
  options.attempt_timeout = settings.attempt_timeout;
  // Long beside a write to a quorum, and short beside an election's timeout.
  options.look_out_after = milliseconds(50);
  for (std::size_t i = 1; i <= settings.endpoints.size(); ++i) options.endpoints.push_back({i});
  return options;
}

gpr_timespec deadline_at(Instant at) {
  if (at == kNever) return gpr_inf_future(GPR_CLOCK_MONOTONIC);
  // gRPC counts in milliseconds and rounds up: from a moment ago it would wait for one.
  if (at == Instant{}) return gpr_inf_past(GPR_CLOCK_MONOTONIC);
  const Duration left = at - read_monotonic();
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(std::max<std::int64_t>(left.ns, 0), GPR_TIMESPAN));
}

node::Ask ask_of(const client::Content& content) {
  return std::visit([](const auto& part) { return node::Ask(part); }, content);
}

}  // namespace

Session::Session(const Settings& settings)
    : attempt_timeout_(settings.attempt_timeout),
      addresses_(settings.endpoints),
      client_(options_of(settings)) {
  use_plain_mutexes();
}

Session::~Session() {
  links_.clear();
  for (auto& [address, probe] : probes_) probe.cancel();
  queue_.Shutdown();
  void* step = nullptr;
  bool ok = false;
  while (queue_.Next(&step, &ok)) static_cast<Completion*>(step)->complete(ok);
}

void Session::begin(client::Call call, std::function<void(client::Done)> done) {
  if (waiting_.empty()) was_answered_ = false;
  const client::CallId id = client_.begin(read_clocks(), std::move(call), choices_);
  waiting_.emplace(id.value, std::move(done));
}

void Session::turn(Instant until) {
  // So many steps are taken before actions leave together.
  constexpr int kStepsPerTurn = 64;
  const std::size_t ended = act();
  void* step = nullptr;
  bool ok = false;
  // Whoever turns may look at once at what ended.
  Instant wait_until = ended > 0 ? Instant{} : std::min(until, wake_at());
  for (int i = 0; i < kStepsPerTurn; ++i) {
    if (queue_.AsyncNext(&step, &ok, deadline_at(wait_until)) != grpc::CompletionQueue::GOT_EVENT) break;
    static_cast<Completion*>(step)->complete(ok);
    wait_until = Instant{};  // what else is there already, without waiting
  }
  const Now now = read_clocks();
  if (now.monotonic >= wake_at()) {
    client_.wake(now, choices_);
    woken_at_ = now.monotonic;
  }
  act();
}

/// The client goes through all its calls to say when, and again when it is woken. Done in every turn, that
/// would make each call dearer the more there are: just when a cluster is overloaded.
Instant Session::wake_at() const {
  constexpr std::int64_t kFewCalls = 1024;
  constexpr Duration kForEachCall = microseconds(4);
  constexpr Duration kLateMax = milliseconds(100);
  const auto calls = static_cast<std::int64_t>(client_.call_count());
  return calls <= kFewCalls ? client_.wake_at() : woken_at_ + std::min(kForEachCall * calls, kLateMax);
}

std::string Session::make_key() { return client::make_request_key(read_wall(), choices_); }

std::size_t Session::act() {
  std::size_t ended = 0;
  // What hears of an end may begin the next call, so that actions follow on actions.
  for (auto actions = client_.take_actions(); !actions.empty(); actions = client_.take_actions()) {
    for (client::Action& action : actions) {
      std::visit(
          Overloaded{
              [&](const client::Send& send) { transmit(send.endpoint, send.attempt.value, send.content); },
              [&](client::Done& done) {
                const auto at = waiting_.find(done.call.value);
                if (at == waiting_.end()) return;
                const auto tell = std::move(at->second);
                waiting_.erase(at);
                ++ended;
                tell(std::move(done));
              },
          },
          action);
    }
  }
  for (const auto& [endpoint, link] : links_) link->flush();
  return ended;
}

void Session::transmit(NodeId endpoint, std::uint64_t id, const client::Content& content) {
  const auto mode = (id & kForwardedBit) != 0 ? node::WhenNotLeader::Forward : node::WhenNotLeader::Refuse;
  v1::Call call = wire::write_call(ask_of(content), mode);
  call.set_id(id);
  link_to(endpoint).send(std::move(call));
  if (!unreachable_from_.contains(endpoint))
    unreachable_from_[endpoint] = read_monotonic() + attempt_timeout_;
}

Link& Session::link_to(NodeId endpoint) {
  std::unique_ptr<Link>& link = links_[endpoint];
  if (!link) {
    LinkEvents& events = *this;
    link = std::make_unique<Link>(endpoint, addresses_.at(endpoint.value - 1), queue_, events);
  }
  return *link;
}

NodeId Session::endpoint_of(const std::string& address) {
  const auto known = std::ranges::find(addresses_, address);
  if (known != addresses_.end()) return {static_cast<std::uint64_t>(known - addresses_.begin()) + 1};
  addresses_.push_back(address);
  const NodeId endpoint{addresses_.size()};
  client_.add_endpoint(endpoint);
  return endpoint;
}

std::optional<NodeId> Session::follow_hint(NodeId source, const std::string& address) {
  const std::string source_address = addresses_.at(source.value - 1);
  // Nodes that listen on loopback, or advertise a load balancer, all have the same address.
  if (address.empty() || address == source_address) return std::nullopt;
  if (std::ranges::count(addresses_, address) > 0) {
    const NodeId endpoint = endpoint_of(address);
    const auto suspect = unreachable_from_.find(endpoint);
    if (suspect == unreachable_from_.end() || read_monotonic() < suspect->second) return endpoint;
  }
  const auto admit = [this, address] { unreachable_from_.erase(endpoint_of(address)); };
  probes_.try_emplace(address, address, queue_, admit).first->second.start(source_address);
  return std::nullopt;
}

void Session::answered(NodeId endpoint, const v1::Answer& answer) {
  was_answered_ = true;
  unreachable_from_.erase(endpoint);
  auto read = wire::read_answer(answer);
  // An answer that cannot be read says nothing about the request.
  if (!read) return failed(endpoint, answer.id(), client::Sent::Maybe);
  client::Reply reply{
      .attempt = {answer.id() & ~kForwardedBit}, .outcome = std::move(read->outcome), .leader = std::nullopt};
  if (!read->leader.address.empty()) {
    reply.leader = follow_hint(endpoint, read->leader.address);
    reply.groups = read->leader.groups;
  }
  const bool is_redirect =
      !reply.outcome && reply.outcome.error().code == ErrorCode::NotLeader && read->leader.node != kNobody;
  if (is_redirect && !reply.leader && (answer.id() & kForwardedBit) == 0) {
    if (const client::Content* content = client_.content_of(reply.attempt))
      return transmit(endpoint, answer.id() | kForwardedBit, *content);
  }
  client_.received(read_clocks(), std::move(reply), choices_);
}

void Session::failed(NodeId endpoint, std::uint64_t attempt, client::Sent sent) {
  unreachable_from_[endpoint] = Instant{};
  client_.transport_failed(read_clocks(), {attempt & ~kForwardedBit}, sent, choices_);
}

std::string Session::troubles() const {
  std::string text;
  for (const auto& [endpoint, link] : links_) {
    if (link->trouble().empty()) continue;
    if (!text.empty()) text += "; ";
    text += link->address() + ": " + link->trouble();
  }
  return text;
}

machine::Outcome call_and_wait(Session& session, client::Call call) {
  std::optional<machine::Outcome> outcome;
  session.begin(std::move(call), [&](client::Done done) { outcome = std::move(done.outcome); });
  while (!outcome) session.turn(kNever);
  return *std::move(outcome);
}

}  // namespace pawl::real::api
