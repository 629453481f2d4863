#include "real/clients/cpp/internal/transaction_token.h"

#include <algorithm>
#include <span>
#include <utility>

namespace pawl::client {
namespace {

constexpr const char* kExecuteMethod = "/pawl.v1.Transactions/Execute";

}  // namespace

ClientResult<void> TransactionToken::begin_again() {
  if (parts_.empty()) return {};
  auto token = begin();
  if (!token) return std::unexpected(token.error());
  parts_ = {*std::move(token)};
  position_.clear();
  is_in_parts_ = false;
  return {};
}

ClientResult<v1::ExecuteReply> TransactionToken::execute(v1::ExecuteRequest request) {
  v1::ExecuteReply reply;
  if (const auto status = send(request, reply); !status) return std::unexpected(status.error());
  is_in_parts_ = reply.transaction().empty();
  if (!is_in_parts_) parts_ = {reply.transaction()};
  if (!reply.part().empty()) parts_.push_back(reply.part());
  position_ = reply.position();
  return reply;
}

ClientResult<void> TransactionToken::send(v1::ExecuteRequest& request, v1::ExecuteReply& reply) {
  if (parts_.empty()) {
    request.set_begin(true);
    return call_(kExecuteMethod, request, reply);
  }
  if (!position_.empty()) {
    request.set_position(std::exchange(position_, {}));
    request.set_transaction(last_parts(overlap_));
    if (auto status = call_(kExecuteMethod, request, reply); !status || !reply.needs_token()) return status;
    ++overlap_;
    request.clear_position();
    reply.Clear();
  }
  request.set_transaction(whole());
  return call_(kExecuteMethod, request, reply);
}

ClientResult<std::string> TransactionToken::begin() const {
  v1::BeginRequest request;
  v1::BeginReply reply;
  request.set_retry(whole());
  const auto status = call_("/pawl.v1.Transactions/Begin", request, reply);
  if (!status) return std::unexpected(status.error());
  return reply.transaction();
}

std::string TransactionToken::last_parts(std::size_t count) const {
  std::string text;
  for (const std::string& part : std::span(parts_).last(std::min(count, parts_.size()))) text += part;
  return text;
}

}  // namespace pawl::client
