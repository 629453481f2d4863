#pragma once
// The HTTP server behind the gRPC, REST, etcd and monitoring ports. Each port has one, with a thread of its
// own, so that no port delays another or the node's loop.

#include <expected>
#include <memory>
#include <vector>

#include "real/base/failure.h"
#include "real/base/log.h"
#include "real/edges/http/port.h"
#include "real/host/edge.h"

namespace pawl::real::http {

enum class Protocol : std::uint8_t { Grpc, Rest, Etcd, Monitoring };

class Server {
 public:
  Server(Protocol protocol, const Settings& settings, Adapter& adapter);
  /// Call stop() first if the adapter is destroyed before the server.
  ~Server();

  /// Clients wait in the listen backlog until start().
  std::expected<void, Failure> listen(const Log& log);
  /// With the port that was assigned.
  const Address& address() const;
  /// Only its loop may be used from other threads, once the server has started.
  Port& port();

  void start();
  /// The address, TLS and the memory totals stay.
  void change(Settings settings);
  /// Thread-safe.
  void add_fills(std::vector<Fill>& fills) const;

  // The steps of a shutdown, in order. stop() makes up for those that were left out.

  /// As Listener::close().
  void close();
  /// As Listener::is_settled(). Call it on the thread that calls start().
  bool is_settled() const;
  /// Refuses requests, and ends the streams.
  void retire();
  /// Sends the pending responses for at most two seconds.
  void drain();
  /// Joins the thread.
  void stop();

 private:
  class Implementation;
  std::unique_ptr<Implementation> self_;
};

}  // namespace pawl::real::http
