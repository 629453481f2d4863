#include "real/api/watches.h"

#include <utility>

#include "core/base/digest.h"
#include "core/wire/store_api.h"
#include "real/api/shared_events.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

Error watch_shut_down() {
  return {ErrorCode::ShuttingDown,
          "this node is shutting down; resume the watch from its last cursor on another node"};
}

std::expected<client::CursorFormat, Error> cluster_in(const std::expected<NodeStatus, Error>& status) {
  if (!status) return std::unexpected(status.error());
  // Before bootstrap a node has a single placeholder group, which never has a term.
  if (status->groups.size() > 1 || status->node.raft.term > Term{})
    return client::CursorFormat{status->groups.size(),
                                Hasher().add(std::string_view(status->lineage.cluster)).finish().low};
  return std::unexpected(Error{ErrorCode::NotLeader, "this node has not joined its cluster yet"});
}

StreamReplyPtr event_message(const store::Event& event) {
  v1::Event message;
  wire::to_proto(event, message);
  return stream_reply(std::move(message));
}

}  // namespace

Watches::Watches(Gateway& gateway, Loop& loop) : gateway_(gateway), loop_(loop) {}

Cancel Watches::start(client::WatchSpec spec, std::shared_ptr<ReplySink> sink) {
  const client::WatchId id{++last_id_};
  loop_.post([this, id, spec = std::move(spec), sink = std::move(sink)] {
    sinks_.emplace(id, sink);
    add(id, spec);
  });
  return [this, id] { loop_.post([this, id] { finish(id, std::nullopt); }); };
}

void Watches::change(const client::WatchOptions& options) {
  loop_.post([this, options] {
    options_ = options;
    if (driver_) driver_->hub().set_options(options);
  });
}

void Watches::retire() {
  loop_.post([this] {
    is_retired_ = true;
    if (driver_) driver_->hub().end_all(watch_shut_down());
  });
}

void Watches::add(client::WatchId id, client::WatchSpec spec) {
  if (is_retired_) return finish(id, watch_shut_down());
  if (driver_) return driver_->hub().add(id, std::move(spec), read_monotonic());
  gateway_.status({}, [this, id, spec](const std::expected<NodeStatus, Error>& status) {
    loop_.post([this, id, spec, cluster = cluster_in(status)] {
      if (!cluster) return finish(id, cluster.error());
      if (!driver_)
        driver_.emplace(loop_, gateway_, client::WatchHub(*cluster, options_),
                        std::bind_front(&Watches::send, this),
                        [this](const client::WatchEnd& end) { finish(end.watcher, end.error); });
      if (sinks_.contains(id)) add(id, spec);
    });
  });
}

void Watches::finish(client::WatchId id, const std::optional<Error>& error) {
  const auto sink = sinks_.extract(id);
  if (sink.empty()) return;
  if (driver_) driver_->hub().remove(id);
  sink.mapped()->finish(error ? std::optional(wire::ApiError{*error, {}}) : std::nullopt);
}

void Watches::send(client::WatchBatch batch) {
  const client::WatchId id = batch.watcher;
  // Watchers of the same keys that keep up get equal batches, one after the other.
  if (!last_reply_ || batch.cursor != last_batch_.cursor || batch.lists != last_batch_.lists) {
    v1::WatchReply reply;
    reply.set_cursor(batch.cursor);
    last_reply_ = stream_reply(std::move(reply), messages_of(batch.events(), event_message));
    last_batch_ = std::move(batch);
  }
  sinks_.at(id)->write(last_reply_,
                       [this, id] { loop_.post([this, id] { driver_->hub().acknowledge(id); }); });
}

}  // namespace pawl::real::api
