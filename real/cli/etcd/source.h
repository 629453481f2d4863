#pragma once
// Reads etcd. A call that finds a member unavailable is repeated at the next endpoint.

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "real/cli/etcd/command.h"
#include "real/cli/etcd/page_planner.h"

namespace pawl::real::cli::etcd_import {

class Source {
 public:
  /// `timeout` is for the first response.
  Source(const EtcdCommand& command, Duration timeout);

  struct Header {
    std::uint64_t cluster = 0;
    std::uint64_t revision = 0;
  };
  Header header();

  /// The keys from `start` on, as many as PagePlanner chooses. Revision 0 is the current one. None if the
  /// revision is compacted.
  std::optional<Page> page(const std::string& start, std::uint64_t revision);
  /// In ascending order.
  std::vector<std::int64_t> lease_ids();
  /// The granted TTLs in seconds; 0 for a lease that has ended.
  std::vector<std::int64_t> lease_ttls(std::span<const std::int64_t> ids);

  // For a watch.
  const std::shared_ptr<grpc::Channel>& channel() const { return channels_[current_]; }
  void add_metadata(grpc::ClientContext& context) const;
  void use_next_endpoint() { current_ = (current_ + 1) % channels_.size(); }

 private:
  using Message = google::protobuf::Message;
  struct Exchange {
    const Message* request;
    Message* response;
  };

  /// Makes the calls at once, and returns the first error.
  grpc::Status attempt(const char* method, std::span<const Exchange> calls, Duration timeout) const;
  /// Returns an error only if `is_expected`, which must eventually reject errors while etcd is down.
  grpc::Status call(const char* method, std::span<const Exchange> calls,
                    const std::function<bool(const grpc::Status&)>& is_expected = nullptr);
  grpc::Status log_in(Duration timeout);

  std::vector<std::string> endpoints_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::size_t current_ = 0;
  Duration patience_;
  bool uses_tls_;
  bool has_responded_ = false;
  std::string user_;
  std::string password_;
  /// None until a login has been tried; empty if etcd needs none.
  std::optional<std::string> token_;
  PagePlanner planner_;
  /// Of the latest attempt.
  Duration attempt_time_;
};

}  // namespace pawl::real::cli::etcd_import
