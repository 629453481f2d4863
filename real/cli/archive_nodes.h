#pragma once
// The archiver's connections to the nodes of one cluster. A thread of its own finds the members and tells
// each of them how far the archive is, so that a node that does not respond delays no entry.

#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "core/base/error.h"
#include "core/wire/backup.pb.h"
#include "real/cli/discovery.h"

namespace pawl::real::cli {

struct ArchivedCluster {
  std::string name;
  std::uint64_t groups = 0;
};

/// Returns the cluster of the first endpoint that serves one, or why none does.
std::expected<ArchivedCluster, std::string> find_cluster(const Flags& flags);

class ArchiveNodes {
 public:
  struct Node {
    Route route;
    std::shared_ptr<grpc::Channel> channel;
  };

  /// When it returns, the members that respond keep their logs.
  ArchiveNodes(const Flags& flags, ArchivedCluster cluster);

  /// In the order of their IDs.
  std::vector<Node> nodes() const;
  /// No node of the cluster serves, but an endpoint serves another cluster.
  bool is_replaced() const;
  /// Makes the thread look for the members again.
  void note_failure();
  /// The arguments are as in RecordBackupRequest.
  void set_progress(const std::vector<std::uint64_t>& indexes, std::uint64_t complete_us);

 private:
  void run(const std::stop_token& stop);
  void find_members();
  void report();

  ArchivedCluster cluster_;
  Discovery discovery_;
  mutable std::mutex mutex_;
  std::vector<Node> nodes_;
  v1::RecordBackupRequest progress_;
  bool has_progressed_ = false;
  bool has_failure_ = false;
  bool is_replaced_ = false;
  std::jthread thread_;
};

}  // namespace pawl::real::cli
