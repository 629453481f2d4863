#pragma once
// One version of HTTP on one connection, without I/O.

#include "real/edges/http/exchange.h"

namespace pawl::real::http {

/// About how much a session produces for one write.
inline constexpr std::size_t kWriteBytes = 64U << 10U;

struct SessionContext {
  Port& port;
  tls::Identity identity;
  /// Schedules a call of produce().
  std::function<void()> wake;
  WatchCounter* watches = nullptr;
};

/// Its destructor cancels the open requests.
class Session {
 public:
  virtual ~Session() = default;

  virtual void receive(std::string_view bytes) = 0;
  /// The client has closed its side. False if it cannot expect any more responses.
  virtual bool end_input() = 0;
  /// The next bytes to send, if any.
  virtual std::string produce() = 0;
  virtual bool wants_input() const = 0;
  /// kNever while a request is being served.
  virtual Instant idle_since() const = 0;
  /// The connection can be closed once produce() has nothing more.
  virtual bool is_done() const = 0;
  virtual void enforce_timeouts(Instant now) = 0;
  // As in ClientConnection.
  virtual void ask_to_leave() = 0;
  virtual void stop_requests() = 0;
  virtual bool is_settled() const = 0;
  /// Lets the adapter's coroutines see that the port has retired.
  virtual void notify_requests() = 0;
};

/// Serves one request at a time.
std::unique_ptr<Session> http1_session(SessionContext context);
std::unique_ptr<Session> http2_session(SessionContext context);

}  // namespace pawl::real::http
