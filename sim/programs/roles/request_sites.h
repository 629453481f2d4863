#pragma once
// Finds the sites among the requests that one host sends and the replies that it gets, and loses or delays
// those replies.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sim/programs/host/host.h"
#include "sim/programs/run/run_parts.h"
#include "sim/programs/service/open_calls.h"

namespace pawl::sim::external {

class RequestSites {
 public:
  RequestSites(RunParts& run, std::uint32_t index, Host& host) : run_(run), index_(index), host_(host) {}
  ~RequestSites() { end_calls(nullptr); }
  RequestSites(const RequestSites&) = delete;
  RequestSites& operator=(const RequestSites&) = delete;

  /// A server or an action is about to write these bytes. One write visits at most one site.
  std::optional<RequestVisit> before_send(const SiteSend& send);
  /// The host sends these, which get their labels.
  void on_sent(std::span<Segment> segments);
  /// The segment is about to reach the host's sockets.
  std::optional<RequestVisit> before_arrival(const Segment& segment);

  /// The connection is reset in place of the reply that has just arrived.
  void lose(std::uint64_t connection);
  /// Until then the program gets nothing more of the reply that has just arrived. Unless the protocol has
  /// independent streams, it gets nothing at all on this connection.
  void delay(std::uint64_t connection, SimTime until);
  /// Ends the delays whose time is over. Returns when the next one is; kSimNever if none stands.
  SimTime end_delays();
  /// The programs that sent the latest requests are gone.
  std::vector<std::shared_ptr<const Exchange>> take_recent() { return std::exchange(recent_, {}); }

 private:
  struct Delay {
    SimTime until;
    std::uint64_t connection = 0;
    /// These are set if only one stream is delayed.
    std::shared_ptr<StreamDelay> streams{};
    std::uint64_t stream = 0;
    std::shared_ptr<const Exchange> exchange{};
  };

  /// Of the requests that this host sends on a connection that it has made.
  bool has_sites(const Endpoint& self) const;
  RequestVisit visit_of(const Endpoint& self, std::shared_ptr<const Exchange> exchange, bool is_reply) const;
  /// Properties read the HTTP calls of a driver that has its own command.
  bool tells_calls() const;
  /// Whether the run judges the service by the requests on this connection.
  bool is_judged(const Endpoint& self) const;
  void begin_call(const SentRequest& request);
  void end_calls(const HostNetwork* network);
  void set_delayed(const Delay& delay, bool is_delayed);

  RunParts& run_;
  std::uint32_t index_;
  Host& host_;
  /// The latest requests that were sites, oldest first.
  std::vector<std::shared_ptr<const Exchange>> recent_;
  OpenCalls calls_;
  /// The reply that was last visited as a site.
  std::shared_ptr<const Exchange> arriving_;
  /// Of the host's latest step.
  SimTime now_;
  std::vector<Delay> delays_;
};

}  // namespace pawl::sim::external
