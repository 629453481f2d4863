#pragma once
// Moves bytes between a socket and its session. The first bytes select the HTTP version.

#include "real/edges/etcd/port/session.h"
#include "real/edges/http/connection_table.h"
#include "real/edges/rest/transport.h"

namespace pawl::real::etcd {

class Connection final : public http::ClientConnection, public std::enable_shared_from_this<Connection> {
 public:
  Connection(PortState& port, http::ConnectionTable& table, std::unique_ptr<rest::Transport> transport);

  void read();
  void enforce_timeouts(Instant now) override;
  /// Closes after the pending responses.
  void retire() override;
  void close() override;
  Instant idle_since() const override;

 private:
  enum class State : std::uint8_t { Detecting, Serving, Draining, Closed };

  void received(std::string_view bytes);
  void detect_version(std::string_view bytes);
  void schedule_flush();
  void flush();

  PortState& port_;
  http::ConnectionTable& table_;
  std::unique_ptr<rest::Transport> transport_;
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
