#pragma once
// The gRPC request and response that carry one operation to a node, which forwards it to the leader.

#include <utility>

#include "core/wire/api.h"
#include "real/clients/cpp/internal/link.h"
#include "real/clients/cpp/internal/method_call.h"

namespace pawl::client {

class ExchangeMessages {
 public:
  explicit ExchangeMessages(const Content& content) {
    *request_.add_calls() = wire::write_call(content, node::WhenNotLeader::Forward);
  }

  /// The result refers to this object.
  Method method() {
    return {kExchangeMethod, request_, reply_, [this] { return decode(); }};
  }

 private:
  machine::Outcome decode() const {
    auto read =
        wire::read_answer(reply_.answers().empty() ? v1::Answer::default_instance() : reply_.answers(0));
    if (!read) return std::unexpected(Error{ErrorCode::TimedOut, "the node's response cannot be decoded"});
    return std::move(read->outcome);
  }

  v1::ExchangeRequest request_;
  v1::ExchangeReply reply_;
};

}  // namespace pawl::client
