#include "tests/etcd_sim/simulated_port.h"

#include <utility>

#include "real/edges/etcd/methods.h"
#include "sim/world/clock.h"

namespace pawl::etcd_sim {
namespace {

bool lacks_resources(ErrorCode code) {
  using enum ErrorCode;
  return code == Overloaded || code == QuotaExceeded || code == Exhausted || code == KeysFull;
}

}  // namespace

WallTime SimulatedLoop::wall() const { return {sim::kWallBegin.ns + me_.now().ns}; }

void SimulatedLoop::send(sim::HostId host, node::Ask ask, std::function<void(real::Answered)> done) {
  me_.pipe(host, std::move(ask));
  requests_.emplace(me_.newest_call(), std::move(done));
}

void SimulatedLoop::run_until(const std::function<bool()>& is_done) {
  for (; !is_done(); me_.sleep(milliseconds(1))) {
    std::erase_if(requests_, [&](const auto& request) {
      const std::optional<machine::Outcome>& outcome = me_.outcome_of(request.first);
      if (outcome && !*outcome && lacks_resources(outcome->error().code)) last_refusal_ = me_.now();
      const node::Options& options = me_.run().options;
      if (outcome) request.second({*outcome, kNobody, {}, options.groups});
      return outcome.has_value();
    });
    while (!work_.empty() && work_.begin()->first <= monotonic()) work_.extract(work_.begin()).mapped()();
  }
}

void SimulatedCall::write(const etcd::Message& request) {
  requests_.push_back(request.SerializeAsString());
  changed_.notify();
}

void SimulatedCall::end_requests() {
  has_all_requests_ = true;
  changed_.notify();
}

void SimulatedCall::set_congested(bool is_congested) {
  is_congested_ = is_congested;
  changed_.notify();
}

SimulatedCall::Input SimulatedCall::try_read(etcd::Message& request) {
  if (requests_.empty()) return has_all_requests_ ? Input::End : Input::Pending;
  const bool is_parsed = request.ParseFromString(requests_.front());
  PAWL_CHECK(is_parsed);
  requests_.pop_front();
  return Input::Ready;
}

void SimulatedCall::send(const etcd::Message& response) {
  if (is_open_) on_response_(response);
}

void SimulatedCall::finish(const etcd::Status& status) {
  if (std::exchange(is_open_, false)) status_ = status;
  changed_.notify();
}

SimulatedPort::SimulatedPort(SimulatedLoop& loop, sim::HostId host, Choices& choices)
    : loop_(loop), host_(host), backend_{loop, gateway_, budget_, choices, {}} {
  constexpr std::uint64_t kBudgetBytes = 64U << 20U;
  budget_.set_limit(kBudgetBytes);
  backend_.watch_budget.set_limit(kBudgetBytes);
  backend_.txn_operations_max = 128;
  backend_.feed.set_options({.progress_interval = milliseconds(300), .unavailable_timeout = seconds(1)});
  gateway_.open(*this);
}

Task<etcd::Status> SimulatedPort::serve(std::string method, SimulatedCall& call) {
  etcd::Context context(backend_, &call);
  context.timeout = seconds(2);
  const etcd::Method* found = etcd::find_grpc_method("/etcdserverpb." + method);
  call.finish(co_await found->handler(context));
  co_return call.status();
}

Task<etcd::Status> SimulatedPort::call(std::string method, const etcd::Message& request,
                                       etcd::Message& response) {
  SimulatedCall unary(loop_, [&](const etcd::Message& it) { response.CopyFrom(it); });
  unary.write(request);
  unary.end_requests();
  co_return co_await serve(std::move(method), unary);
}

void SimulatedPort::submit(node::Ask content, node::WhenNotLeader /*when_not_leader*/, Instant /*deadline*/,
                           real::CallerPtr /*caller*/, std::function<void(real::Answered)> done) {
  loop_.send(host_, std::move(content), std::move(done));
}

}  // namespace pawl::etcd_sim
