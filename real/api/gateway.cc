#include "real/api/gateway.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <thread>
#include <utility>

#include "real/api/scripts.h"
#include "real/api/watches.h"

namespace pawl::real::api {
namespace {

Error still_starting() { return {ErrorCode::Overloaded, "this node is still starting; try again"}; }

}  // namespace

struct Gateway::Worker {
  explicit Worker(Gateway& gateway) : watches(gateway, loop) {}

  boost::asio::io_context loop{1};
  Watches watches;
  std::thread thread{[this] {
    const auto guard = boost::asio::make_work_guard(loop);
    loop.run();
  }};
};

Gateway::Gateway() : worker_(std::make_unique<Worker>(*this)) {}

Gateway::~Gateway() { stop(); }

void Gateway::change(const Settings& settings) {
  worker_->watches.change(
      {.total_bytes = settings.watch_bytes_max, .unread_timeout = settings.unread_timeout});
}

void Gateway::retire() {
  worker_->watches.retire();
  script_runner_.retire();
}

void Gateway::stop() {
  worker_->loop.stop();
  if (worker_->thread.joinable()) worker_->thread.join();
}

void Gateway::submit(const CallContext& context, wire::ApiAsk ask, std::function<void(Answered)> done) const {
  if (Edge* node = edge())
    return node->submit(std::move(ask.content), ask.when_not_leader, context.deadline, std::move(done));
  done({std::unexpected(still_starting()), kNobody, {}});
}

void Gateway::status(const CallContext& /*context*/,
                     std::function<void(std::expected<NodeStatus, Error>)> done) const {
  if (Edge* node = edge()) return node->status(std::move(done));
  done(std::unexpected(still_starting()));
}

void Gateway::order(const CallContext& /*context*/, Order order, std::function<void(Ordered)> done) const {
  if (Edge* node = edge()) return node->order(std::move(order), std::move(done));
  done({still_starting(), kNobody, {}});
}

Cancel Gateway::watch(const CallContext& /*context*/, client::WatchSpec spec,
                      std::shared_ptr<ReplySink> sink) {
  return worker_->watches.start(std::move(spec), std::move(sink));
}

void Gateway::run_script(const CallContext& context, scripts::Job job, scripts::Runner::Done done) {
  script_runner_.submit(std::move(job), script_backend(*this, context), std::move(done));
}

void Gateway::run_after(Duration delay, std::function<void()> task) {
  const auto timer =
      std::make_shared<boost::asio::steady_timer>(worker_->loop, std::chrono::nanoseconds(delay.ns));
  timer->async_wait([timer, task = std::move(task)](const boost::system::error_code&) { task(); });
}

}  // namespace pawl::real::api
