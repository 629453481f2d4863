#pragma once
// A Loop on an Asio context that one thread runs.

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>

#include "real/base/clock.h"
#include "real/base/task.h"

namespace pawl::real {

class AsioLoop final : public Loop {
 public:
  void post(std::function<void()> work) override { boost::asio::post(context_, std::move(work)); }
  void post_after(Duration delay, std::function<void()> work) override {
    const auto timer =
        std::make_shared<boost::asio::steady_timer>(context_, std::chrono::nanoseconds(delay.ns));
    timer->async_wait([timer, work = std::move(work)](const boost::system::error_code&) { work(); });
  }
  bool is_current_thread() override { return context_.get_executor().running_in_this_thread(); }
  Instant monotonic() const override { return read_monotonic(); }
  WallTime wall() const override { return read_wall(); }

  /// Returns after stop().
  void run() {
    const auto guard = boost::asio::make_work_guard(context_);
    context_.run();
  }
  void stop() { context_.stop(); }
  boost::asio::io_context& context() { return context_; }

 private:
  boost::asio::io_context context_{1};
};

}  // namespace pawl::real
