#pragma once
// Follows the HTTP requests of one driver until they end, so that properties can read what it was told.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/linux/net/host_network.h"
#include "sim/programs/properties/told_calls.h"
#include "sim/programs/requests/conversation.h"

namespace pawl::sim::external {

class HttpCalls {
 public:
  /// Those of other protocols are ignored.
  void on_requests(std::span<const SentRequest> requests);
  /// Their replies have begun to arrive.
  void on_replies(std::span<const std::shared_ptr<Exchange>> answered);
  /// Whether a fault keeps what has arrived on this connection from the program.
  void set_withheld(std::uint64_t connection, bool is_withheld);
  /// Moves the calls that have ended to `told`. `network` is null once the host has lost its power.
  void take_ended(const std::string& client, const HostNetwork* network, SimTime now,
                  std::vector<ToldCall>& told);

 private:
  struct OpenCall {
    SentRequest request;
    bool has_reply = false;
    bool is_withheld = false;
  };
  std::vector<OpenCall> open_;
};

}  // namespace pawl::sim::external
