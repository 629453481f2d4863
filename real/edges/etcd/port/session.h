#pragma once
// One version of HTTP on one connection, without I/O.

#include "real/edges/etcd/port/exchange.h"

namespace pawl::real::etcd {

/// About how much a session produces for one write.
inline constexpr std::size_t kWriteBytes = 64U << 10U;

struct SessionContext {
  PortState& port;
  std::string certificate_name;
  /// Schedules a call of produce().
  std::function<void()> wake;
};

/// Its destructor cancels the open calls.
class Session {
 public:
  virtual ~Session() = default;

  virtual void receive(std::string_view bytes) = 0;
  /// The next bytes to send, if any.
  virtual std::string produce() = 0;
  virtual bool wants_input() const = 0;
  virtual bool has_calls() const = 0;
  /// The connection can be closed once produce() has nothing more.
  virtual bool is_done() const = 0;
  virtual void enforce_timeouts(Instant now) = 0;
  /// Takes no further requests.
  virtual void retire() = 0;
};

}  // namespace pawl::real::etcd
