#pragma once
// One watch on all keys of etcd. A thread reads it, up to a bounded backlog.

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "real/cli/etcd/source.h"

namespace pawl::real::cli::etcd_import {

class ChangeFeed {
 public:
  ChangeFeed(const Source& source, std::uint64_t from_revision);
  ChangeFeed(const ChangeFeed&) = delete;
  ChangeFeed& operator=(const ChangeFeed&) = delete;
  ~ChangeFeed();

  /// The responses so far. It waits for `patience` if there is none.
  std::deque<pb::WatchResponse> take(Duration patience);
  /// No further response will come.
  bool has_ended() const;

 private:
  void read(const std::shared_ptr<grpc::Channel>& channel, std::uint64_t from_revision);

  grpc::ClientContext context_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<pb::WatchResponse> responses_;
  std::size_t bytes_ = 0;
  bool has_ended_ = false;
  std::thread thread_;
};

}  // namespace pawl::real::cli::etcd_import
