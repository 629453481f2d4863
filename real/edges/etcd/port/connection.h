#pragma once
// Moves bytes between a socket and its session. The first bytes select the HTTP version.

#include "real/edges/etcd/port/session.h"
#include "real/edges/rest/transport.h"

namespace pawl::real::etcd {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Closed = std::function<void(const std::shared_ptr<Connection>&)>;

  Connection(PortState& port, std::unique_ptr<rest::Transport> transport, Closed closed);

  void read();
  void enforce_timeouts(Instant now);
  /// Closes after the pending responses.
  void retire();
  void close();
  /// kNever while closing would lose a response.
  Instant idle_since() const;

 private:
  enum class State : std::uint8_t { Detecting, Serving, Draining, Closed };

  void received(std::string_view bytes);
  void detect_version(std::string_view bytes);
  void schedule_flush();
  void flush();

  PortState& port_;
  std::unique_ptr<rest::Transport> transport_;
  Closed closed_;
  State state_ = State::Detecting;
  std::string first_bytes_;
  /// Set while serving.
  std::unique_ptr<Session> session_;
  Instant active_at_;
  std::optional<Instant> writing_since_;
  bool is_reading_ = false;
  bool is_flush_scheduled_ = false;
};

}  // namespace pawl::real::etcd
