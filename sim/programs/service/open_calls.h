// Follows the requests of one host until they end, and says what the host was told.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "sim/linux/net/host_network.h"
#include "sim/programs/properties/told_calls.h"
#include "sim/programs/requests/conversation.h"
#include "sim/programs/service/request_watch.h"

namespace pawl::sim::external {

struct OpenCall {
  SentRequest request;
  /// Set if the run judges the service by this call.
  std::optional<RequestWatch::Call> watched{};
  /// The host's program can read the whole reply.
  bool is_answered = false;
  /// A fault keeps the reply from the program.
  bool is_withheld = false;
};

class OpenCalls {
 public:
  void add(OpenCall call) { open_.push_back(std::move(call)); }
  /// Their replies have arrived whole.
  void on_replies(std::span<const std::shared_ptr<Exchange>> answered);
  /// Without `only`, this applies to all calls of the connection.
  void set_withheld(std::uint64_t connection, const Exchange* only, bool is_withheld);
  /// `network` is null once the host has lost its power.
  std::vector<OpenCall> take_ended(const HostNetwork* network);

 private:
  std::vector<OpenCall> open_;
};

/// Returns the row of `pawl_calls` for a request of HTTP that has ended.
ToldCall told_http_call(const std::string& client, const OpenCall& call, SimTime now);

}  // namespace pawl::sim::external
