#include "real/clients/cpp/internal/renewer.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

#include "real/base/clock.h"
#include "real/clients/cpp/internal/exchange_messages.h"
#include "real/clients/cpp/internal/waiting.h"

namespace pawl::client {

using LeasesByTime = std::multimap<Instant, std::shared_ptr<Renewer::Lease>>;

struct Renewer::Lease {
  explicit Lease(Order given) : order(std::move(given)) {}

  Instant held_until() const { return order.held.until() - order.margin; }
  Duration part(std::int64_t divisor) const { return nanoseconds(order.held.lock().lease.ns / divisor); }

  Order order;
  /// Nothing while a renewal is under way.
  std::optional<LeasesByTime::iterator> place;
  std::atomic<bool> is_stopped = false;
};

namespace {

/// One call that renews a lease. Nothing in it blocks.
class Renewal {
 public:
  /// Without a `shared` session, it uses a sticky one of its own.
  Renewal(std::shared_ptr<Renewer::Lease> lease, const std::shared_ptr<Endpoints>& endpoints,
          Duration attempt_timeout, EventQueue& queue, Session* shared)
      : lease_(std::move(lease)),
        call_(lease_->order.held.renewal(now())),
        messages_(call_.content),
        session_(shared != nullptr
                     ? *shared
                     : own_session_.emplace(endpoints, Routing::Sticky, attempt_timeout, &queue)),
        carrier_(*endpoints, queue, messages_.method()) {
    call_.deadline = std::max(lease_->held_until() - now(), milliseconds(1));
    // A silent node must leave time to try others.
    call_.attempt_timeout = std::min(attempt_timeout, lease_->part(6));
    const auto done = [outcome = outcome_](Done ended) { *outcome = std::move(ended.outcome); };
    if (shared != nullptr)
      session_.begin(call_, done);
    else
      session_.begin(call_, done, carrier_);
  }

  const std::shared_ptr<Renewer::Lease>& lease() const { return lease_; }
  /// A reading of the monotonic clock.
  Instant wake_at() const { return session_.wake_at(); }

  /// Nothing while the call goes on.
  std::optional<machine::Outcome> advance() {
    session_.advance();
    // After an attempt without a response, the call's own error hides a refusal.
    const std::optional<machine::Outcome>& outcome = *outcome_;
    if (const auto& error = session_.last_error(); outcome && !*outcome && error)
      return machine::Outcome(std::unexpected(*error));
    return outcome;
  }

 private:
  std::shared_ptr<Renewer::Lease> lease_;
  Call call_;
  ExchangeMessages messages_;
  std::optional<Session> own_session_;
  Session& session_;
  MethodCall carrier_;
  /// A call on a shared session can outlast this object.
  std::shared_ptr<std::optional<machine::Outcome>> outcome_ =
      std::make_shared<std::optional<machine::Outcome>>();
};

}  // namespace

/// The thread shares it, because the application's hook can destroy the client there.
class Renewer::Schedule {
 public:
  Schedule(std::shared_ptr<Endpoints> endpoints, Routing routing, Duration attempt_timeout)
      : endpoints_(std::move(endpoints)), routing_(routing), attempt_timeout_(attempt_timeout) {}

  /// Returns whether run() has to be called.
  bool add(const std::shared_ptr<Lease>& lease) {
    const std::lock_guard lock(mutex_);
    const Instant due = lease->order.held.renew_at();
    lease->place = waiting_.emplace(due, lease);
    if (due < wake_at_) wake_.request_stop();
    return !std::exchange(is_running_, true);
  }

  void remove(Lease& lease) {
    const std::lock_guard lock(mutex_);
    lease.is_stopped = true;
    if (const auto place = std::exchange(lease.place, std::nullopt)) waiting_.erase(*place);
  }

  /// Returns when no lease is left.
  void run(const std::stop_token& stop) {
    EventQueue queue;
    // It lasts from one renewal to the next, so that it learns the leader's address.
    std::optional<Session> shared;
    if (routing_ == Routing::Leader) shared.emplace(endpoints_, routing_, attempt_timeout_, &queue);
    std::list<Renewal> running;
    while (!stop.stop_requested()) {
      for (auto& lease : take_due())
        running.emplace_back(std::move(lease), endpoints_, attempt_timeout_, queue,
                             shared ? &*shared : nullptr);
      const std::uint64_t events = queue.event_count();
      if (shared) shared->advance();
      running.remove_if([this](Renewal& it) { return advance(it); });
      // One renewal may have taken another's event from the queue.
      if (queue.event_count() == events && !wait(queue, running, stop)) return;
    }
  }

 private:
  std::vector<std::shared_ptr<Lease>> take_due() {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<Lease>> due;
    for (const Instant time = now(); !waiting_.empty() && waiting_.begin()->first <= time;) {
      due.push_back(std::move(waiting_.extract(waiting_.begin()).mapped()));
      due.back()->place.reset();
    }
    return due;
  }

  /// Returns whether the renewal has ended.
  bool advance(Renewal& renewal) {
    Lease& lease = *renewal.lease();
    if (lease.is_stopped) return true;
    const std::optional<machine::Outcome> outcome = renewal.advance();
    const std::lock_guard lock(mutex_);
    if (lease.is_stopped) return true;
    // The holder may have seen the loss by the clock, so a late response must not undo it.
    const bool is_late = now() >= lease.held_until();
    if (!outcome && !is_late) return false;
    if (!is_late) lease.order.held.renewed(*outcome);
    if (is_late || lease.order.held.is_lost(now())) {
      lease.order.on_loss();
      return true;
    }
    if (*outcome) lease.order.on_renewal(lease.held_until());
    // Other refusals can pass, as when credentials are being replaced.
    const Instant due = *outcome ? lease.order.held.renew_at() : now() + lease.part(16);
    lease.place = waiting_.emplace(std::min(due, lease.held_until()), renewal.lease());
    return true;
  }

  /// Waits for an event or a timer. Returns false if there is nothing to wait for.
  bool wait(EventQueue& queue, const std::list<Renewal>& running, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (waiting_.empty() && running.empty()) return is_running_ = false;
    const Instant due = wake_at_ = waiting_.empty() ? kNever : waiting_.begin()->first;
    std::stop_source wake = wake_ = {};
    lock.unlock();
    const std::stop_callback on_stop(stop, [&wake] { wake.request_stop(); });
    // A thread that polls would also do gRPC's work for the application's calls, and then have to wake them.
    // But a session that goes to the leader may be verifying its address.
    if (running.empty() && routing_ == Routing::Sticky) {
      sleep_until(due, wake.get_token());
      return true;
    }
    Instant until = real::read_monotonic() + std::min(due - now(), kClockCheckInterval);
    for (const Renewal& it : running) until = std::min(until, it.wake_at());
    const EventQueue::Interrupt interrupt(queue, wake.get_token());
    while (queue.poll(until)) until = Instant{};
    return true;
  }

  const std::shared_ptr<Endpoints> endpoints_;
  const Routing routing_;
  const Duration attempt_timeout_;
  std::mutex mutex_;
  /// By the time of their next renewal.
  LeasesByTime waiting_;
  bool is_running_ = false;
  /// The thread looks at `waiting_` again by this time, or when `wake_` is stopped.
  Instant wake_at_ = kNever;
  std::stop_source wake_;
};

Renewer::Renewer(std::shared_ptr<Endpoints> endpoints, Routing routing, Duration attempt_timeout)
    : schedule_(std::make_shared<Schedule>(std::move(endpoints), routing, attempt_timeout)) {}

std::shared_ptr<Renewer::Lease> Renewer::start(Order order) {
  // If the thread cannot be started, the exception leaves no lease behind.
  thread_.start();
  auto lease = std::make_shared<Lease>(std::move(order));
  if (schedule_->add(lease)) {
    thread_.add([schedule = schedule_](const std::stop_token& stop) {
      schedule->run(stop);
      return true;
    });
  }
  return lease;
}

void Renewer::stop(Lease& lease) { schedule_->remove(lease); }

}  // namespace pawl::client
