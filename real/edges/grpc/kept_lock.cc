#include "real/edges/grpc/kept_lock.h"

#include <memory>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real::api {
namespace {
/// How soon the thread sees that it is to end.
constexpr Duration kLookEvery = milliseconds(10);
}  // namespace

KeptLock::KeptLock(Session& session, machine::Lock lock, Instant asked, std::function<void()> lost)
    : session_(session),
      lock_(std::move(lock)),
      lost_(std::move(lost)),
      until_(asked + lock_.lease),
      thread_([this, asked](const std::stop_token& stop) { keep(stop, asked); }) {}

KeptLock::~KeptLock() {
  thread_.request_stop();
  thread_.join();
  const machine::LockRelease release{.name = lock_.name, .token = lock_.token};
  (void)call_and_wait(session_,
                      {.content = machine::Request{.key = session_.make_key(), .operation = release},
                       .deadline = seconds(2)});
}

bool KeptLock::is_lost() const { return read_lease_clock() >= until(); }

void KeptLock::keep(const std::stop_token& stop, Instant asked) {
  // A call may end when this is over.
  const auto held = std::make_shared<client::HeldLock>(lock_, asked);
  while (!stop.stop_requested()) {
    const Instant now = read_lease_clock();
    // Who was told that it is lost is not told otherwise by an answer that comes late.
    if (now >= until() || held->is_lost(now)) {
      until_ = Instant{};
      if (lost_) lost_();
      return;
    }
    until_ = held->until();
    if (now >= held->renew_at())
      session_.begin(held->renewal(now), [held](const client::Done& done) { held->renewed(done.outcome); });
    session_.turn(read_monotonic() + kLookEvery);
  }
}

}  // namespace pawl::real::api
