#include "real/cli/etcd/change_feed.h"

#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/sync_stream.h>

#include <chrono>
#include <utility>

namespace pawl::real::cli::etcd_import {

ChangeFeed::ChangeFeed(const Source& source, std::uint64_t from_revision) {
  source.add_metadata(context_);
  thread_ = std::thread([this, channel = source.channel(), from_revision] { read(channel, from_revision); });
}

ChangeFeed::~ChangeFeed() {
  context_.TryCancel();
  {
    const std::scoped_lock lock(mutex_);
    has_ended_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

std::deque<pb::WatchResponse> ChangeFeed::take(Duration patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::nanoseconds(patience.ns),
                    [&] { return has_ended_ || !responses_.empty(); });
  bytes_ = 0;
  changed_.notify_all();
  return std::exchange(responses_, {});
}

bool ChangeFeed::has_ended() const {
  const std::scoped_lock lock(mutex_);
  return has_ended_ && responses_.empty();
}

void ChangeFeed::read(const std::shared_ptr<grpc::Channel>& channel, std::uint64_t from_revision) {
  constexpr std::size_t kBacklogBytesMax = 16U << 20U;
  constexpr std::size_t kResponseOverheadBytes = 256;
  using Streams = grpc::internal::ClientReaderWriterFactory<pb::WatchRequest, pb::WatchResponse>;
  const grpc::internal::RpcMethod method("/etcdserverpb.Watch/Watch",
                                         grpc::internal::RpcMethod::BIDI_STREAMING);
  const std::unique_ptr<grpc::ClientReaderWriter<pb::WatchRequest, pb::WatchResponse>> stream(
      Streams::Create(channel.get(), method, &context_));
  pb::WatchRequest request;
  pb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(std::string(1, '\0'));
  create.set_range_end(std::string(1, '\0'));
  create.set_start_revision(etcd::as_signed(from_revision));
  create.set_fragment(true);
  for (bool is_open = stream->Write(request); is_open;) {
    pb::WatchResponse response;
    if (!stream->Read(&response)) break;
    std::unique_lock lock(mutex_);
    is_open = !response.canceled() && response.compact_revision() == 0;
    bytes_ += response.ByteSizeLong() + kResponseOverheadBytes;
    responses_.push_back(std::move(response));
    changed_.notify_all();
    changed_.wait(lock, [&] { return has_ended_ || bytes_ < kBacklogBytesMax; });
    is_open = is_open && !has_ended_;
  }
  context_.TryCancel();
  const std::scoped_lock lock(mutex_);
  has_ended_ = true;
  changed_.notify_all();
}

}  // namespace pawl::real::cli::etcd_import
