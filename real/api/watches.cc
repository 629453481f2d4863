#include "real/api/watches.h"

#include <boost/asio/post.hpp>
#include <utility>

#include "core/wire/store_api.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

Error watch_shut_down() {
  return {ErrorCode::ShuttingDown,
          "this node is shutting down; resume the watch from its last cursor on another node"};
}

std::expected<std::uint64_t, Error> final_group_count(const std::expected<NodeStatus, Error>& status) {
  if (!status) return std::unexpected(status.error());
  // Before bootstrap a node has a single placeholder group, which never has a term.
  if (status->groups.size() > 1 || status->node.raft.term > Term{}) return status->groups.size();
  return std::unexpected(Error{ErrorCode::NotLeader, "this node has not joined its cluster yet"});
}

}  // namespace

Cancel Watches::start(client::WatchSpec spec, std::shared_ptr<ReplySink> sink) {
  const client::WatchId id{++last_id_};
  post([this, id, spec = std::move(spec), sink = std::move(sink)] {
    sinks_.emplace(id, sink);
    add(id, spec);
  });
  return [this, id] { post([this, id] { finish(id, std::nullopt); }); };
}

void Watches::change(const client::WatchOptions& options) {
  post([this, options] {
    options_ = options;
    if (hub_) hub_->set_options(options);
  });
}

void Watches::retire() {
  post([this] {
    is_retired_ = true;
    if (hub_) hub_->end_all(watch_shut_down());
  });
}

void Watches::post(std::function<void()> input) {
  boost::asio::post(loop_, [this, input = std::move(input)] {
    input();
    if (hub_ && !std::exchange(is_flush_posted_, true)) boost::asio::post(loop_, [this] { flush(); });
  });
}

void Watches::add(client::WatchId id, client::WatchSpec spec) {
  if (is_retired_) return finish(id, watch_shut_down());
  if (hub_) return hub_->add(id, std::move(spec), read_monotonic());
  gateway_.status({}, [this, id, spec](const std::expected<NodeStatus, Error>& status) {
    post([this, id, spec, groups = final_group_count(status)] {
      if (!groups) return finish(id, groups.error());
      if (!hub_) hub_.emplace(*groups, options_);
      if (sinks_.contains(id)) add(id, spec);
    });
  });
}

void Watches::finish(client::WatchId id, const std::optional<Error>& error) {
  const auto sink = sinks_.extract(id);
  if (sink.empty()) return;
  if (hub_) hub_->remove(id);
  sink.mapped()->finish(error ? std::optional(wire::ApiError{*error, {}}) : std::nullopt);
}

void Watches::flush() {
  is_flush_posted_ = false;
  client::WatchOutput output = hub_->take(read_monotonic());
  for (client::WatchBatch& batch : output.batches) {
    v1::WatchReply reply;
    for (const store::Event& event : batch.events) wire::to_proto(event, *reply.add_events());
    reply.set_cursor(std::move(batch.cursor));
    sinks_.at(batch.watcher)->write(reply, [this, id = batch.watcher] {
      post([this, id] { hub_->acknowledge(id); });
    });
  }
  for (const client::WatchEnd& end : output.ends) finish(end.watcher, end.error);
  if (is_retired_) return;
  for (client::WatchPoll& poll : output.polls) {
    gateway_.submit_unchecked({std::move(poll.query), node::WhenNotLeader::Forward},
                              [this, id = poll.id](Answered answered) {
                                post([this, id, outcome = std::move(answered.outcome)] {
                                  hub_->polled(id, outcome, read_monotonic());
                                });
                              });
  }
  if (hub_->wake_at() == timer_at_) return;
  timer_at_ = hub_->wake_at();
  timer_.expires_at(timer_point(timer_at_));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) flush();
  });
}

}  // namespace pawl::real::api
