#include "real/shutdown.h"

#include <chrono>
#include <utility>

namespace pawl::real {

void Shutdown::begin(std::string_view reason, Duration delay) {
  if (state_ != State::Running) return close_ports();
  state_ = State::Delaying;
  reason_ = reason;
  host_.announce_shutdown();
  ports_.announce_shutdown();
  if (delay == Duration{}) return close_ports();
  log_.info("shutting down: reporting not ready until the ports close reason={} delay_s={}", reason,
            delay.ns / seconds(1).ns);
  call_after(delay, &Shutdown::close_ports);
}

void Shutdown::close_ports() {
  if (std::exchange(state_, State::Closing) == State::Closing) return;
  ports_.close();
  retire_when_settled();
}

void Shutdown::retire_when_settled() {
  if (!ports_.is_settled()) return call_after(milliseconds(2), &Shutdown::retire_when_settled);
  ports_.retire();
  host_.retire(reason_);
}

void Shutdown::call_after(Duration delay, void (Shutdown::*step)()) {
  timer_.expires_after(std::chrono::nanoseconds(delay.ns));
  timer_.async_wait([this, step](const boost::system::error_code& canceled) {
    if (!canceled) (this->*step)();
  });
}

}  // namespace pawl::real
