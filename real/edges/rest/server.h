#pragma once
// The REST port. It has its own thread, so that HTTP and JSON do not delay the node's loop.

#include <expected>
#include <memory>
#include <vector>

#include "real/api/gateway.h"
#include "real/base/failure.h"
#include "real/base/log.h"
#include "real/edges/rest/settings.h"
#include "real/host/meter.h"

namespace pawl::real::rest {

class Server {
 public:
  /// Clients wait in the listen backlog until start(). Stop the gateway before a started server is destroyed.
  static std::expected<std::unique_ptr<Server>, Failure> listen(const Settings& settings,
                                                                api::Gateway& gateway, const Log& log);
  virtual ~Server() = default;

  /// With the port that was assigned.
  virtual Address address() const = 0;
  virtual void change(const Settings& settings) = 0;
  /// `meter` belongs to the node behind the gateway, and feeds the status page.
  virtual void start(const Meter& meter) = 0;
  /// Thread-safe.
  virtual void add_fills(std::vector<Fill>& fills) const = 0;
  /// Sends pending responses for at most two seconds, then joins the thread.
  virtual void stop() = 0;
};

}  // namespace pawl::real::rest
