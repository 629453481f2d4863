#pragma once
// Moves bytes between a socket and its session. The first bytes select the HTTP version.

#include <array>

#include "real/edges/http/session.h"
#include "real/edges/port/connection_table.h"
#include "real/tls/stream.h"

namespace pawl::real::http {

class Connection final : public ClientConnection,
                         private WatchCounter,
                         public std::enable_shared_from_this<Connection> {
 public:
  Connection(Port& port, ConnectionTable& table, tls::Stream stream);

  void start(bool is_http2_only);
  void enforce_timeouts(Instant now) override;
  void ask_to_leave() override;
  void stop_requests() override;
  bool is_settled() const override;
  /// As in Session.
  void notify_requests();
  void close() override;
  bool has_something_to_lose() override;

 private:
  enum class State : std::uint8_t { Detecting, Serving, Draining, Closed };

  std::string begin_watch() override { return table_.begin_watch(*this); }
  void end_watch() override { table_.end_watch(*this); }
  void read();
  void received(std::string_view bytes);
  void end_input();
  void detect_version(std::string_view bytes);
  void begin_session(bool is_http2);
  void schedule_flush();
  void flush();
  bool is_too_old(Instant now) const;

  Port& port_;
  ConnectionTable& table_;
  tls::Stream stream_;
  State state_ = State::Detecting;
  const Instant opened_at_;
  Instant state_since_;
  std::array<char, 16U << 10U> input_{};
  std::string first_bytes_;
  std::string output_;
  /// Set while serving.
  std::unique_ptr<Session> session_;
  std::optional<Instant> writing_since_;
  bool is_reading_ = false;
  bool has_input_ended_ = false;
  bool is_flush_scheduled_ = false;
  bool is_asked_to_leave_ = false;
};

}  // namespace pawl::real::http
