#pragma once
// The client's side of an interactive transaction's token (core/wire/transactions.proto).

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/wire/transactions.pb.h"
#include "real/clients/cpp/result.h"

namespace pawl::client {

class TransactionToken {
 public:
  using Call = std::function<ClientResult<void>(const char* method, const google::protobuf::Message& request,
                                                google::protobuf::Message& reply)>;

  explicit TransactionToken(Call call) : call_(std::move(call)) {}

  /// Begins the next run after a conflict. The first run begins with its first steps.
  ClientResult<void> begin_again();
  /// The request has only the steps.
  ClientResult<v1::ExecuteReply> execute(v1::ExecuteRequest request);
  bool has_begun() const { return !parts_.empty(); }
  std::string whole() const { return last_parts(parts_.size()); }
  /// Whether the commit can take the last sets.
  bool is_in_parts() const { return is_in_parts_; }

 private:
  ClientResult<void> send(v1::ExecuteRequest& request, v1::ExecuteReply& reply);
  ClientResult<std::string> begin() const;
  std::string last_parts(std::size_t count) const;

  Call call_;
  std::vector<std::string> parts_;
  std::string position_;
  /// How many parts go with the position. It grows if a load balancer spreads the calls over the nodes.
  std::size_t overlap_ = 0;
  bool is_in_parts_ = false;
};

}  // namespace pawl::client
