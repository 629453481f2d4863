#include "real/edges/etcd/port/connection.h"

#include "real/base/clock.h"
#include "real/edges/etcd/port/http1.h"
#include "real/edges/etcd/port/http2.h"

namespace pawl::real::etcd {

Connection::Connection(PortState& port, http::ConnectionTable& table,
                       std::unique_ptr<rest::Transport> transport)
    : port_(port), table_(table), transport_(std::move(transport)), active_at_(read_monotonic()) {}

void Connection::read() {
  if (state_ == State::Closed || (session_ && !session_->wants_input()) || std::exchange(is_reading_, true))
    return;
  transport_->read([self = shared_from_this()](std::string_view bytes) {
    self->is_reading_ = false;
    self->received(bytes);
  });
}

void Connection::received(std::string_view bytes) {
  if (bytes.empty()) return close();
  if (state_ == State::Serving) session_->receive(bytes);
  if (state_ == State::Detecting) detect_version(bytes);
  schedule_flush();
  read();
}

void Connection::detect_version(std::string_view bytes) {
  constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0";
  first_bytes_ += bytes;
  if (kHttp2Preface.starts_with(first_bytes_)) return;
  const auto make_session = first_bytes_.starts_with(kHttp2Preface) ? http2_session : http1_session;
  session_ = make_session({port_, transport_->certificate_name(), [this] { schedule_flush(); }});
  state_ = State::Serving;
  session_->receive(std::exchange(first_bytes_, {}));
}

/// Responses that become ready together leave in one write.
void Connection::schedule_flush() {
  if (std::exchange(is_flush_scheduled_, true)) return;
  port_.loop.post([self = shared_from_this()] {
    self->is_flush_scheduled_ = false;
    self->flush();
  });
}

void Connection::flush() {
  if (state_ != State::Serving || writing_since_) return;
  active_at_ = read_monotonic();
  std::string bytes = session_->produce();
  if (!bytes.empty()) {
    writing_since_ = active_at_;
    transport_->write(std::move(bytes), [self = shared_from_this()](bool ok) {
      self->writing_since_.reset();
      ok ? self->flush() : self->close();
    });
  } else if (session_->is_done()) {
    // Closing with unread input resets the connection, which can lose the last response.
    state_ = State::Draining;
    session_.reset();
    transport_->shutdown_send();
  }
  read();
}

void Connection::enforce_timeouts(Instant now) {
  const rest::Settings& settings = port_.settings.http;
  if (writing_since_ && now - *writing_since_ >= settings.unread_timeout) return close();
  if (now - idle_since() >= (state_ == State::Draining ? settings.request_timeout : settings.idle_timeout))
    return close();
  if (session_) session_->enforce_timeouts(now);
}

void Connection::retire() {
  if (!session_) return close();
  session_->retire();
  schedule_flush();
}

void Connection::close() {
  if (std::exchange(state_, State::Closed) == State::Closed) return;
  session_.reset();
  transport_->close();
  table_.remove(*this);
}

Instant Connection::idle_since() const {
  return writing_since_ || (session_ && session_->has_calls()) ? kNever : active_at_;
}

}  // namespace pawl::real::etcd
