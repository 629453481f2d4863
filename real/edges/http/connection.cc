#include "real/edges/http/connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <boost/asio/write.hpp>

#include "real/base/clock.h"
#include "real/net/acceptor.h"

namespace pawl::real::http {

Connection::Connection(Port& port, ConnectionTable& table, tls::Stream stream)
    : port_(port),
      table_(table),
      stream_(std::move(stream)),
      opened_at_(read_monotonic()),
      state_since_(opened_at_) {}

void Connection::start(bool is_http2_only) {
  if (!is_http2_only) return read();
  begin_session(true);
  flush();
}

void Connection::read() {
  const bool wants_input =
      state_ != State::Closed && !has_input_ended_ && (!session_ || session_->wants_input());
  if (!wants_input || std::exchange(is_reading_, true)) return;
  stream_.async_read_some(
      boost::asio::buffer(input_),
      [self = shared_from_this()](const boost::system::error_code& error, std::size_t size) {
        self->is_reading_ = false;
        if (self->state_ == State::Closed) return;
        if (error == boost::asio::error::eof) return self->end_input();
        error ? self->close() : self->received({self->input_.data(), size});
      });
}

void Connection::received(std::string_view bytes) {
  table_.touch(*this);
  if (state_ == State::Serving) session_->receive(bytes);
  if (state_ == State::Detecting) detect_version(bytes);
  schedule_flush();
  read();
}

void Connection::end_input() {
  has_input_ended_ = true;
  session_ && session_->end_input() ? schedule_flush() : close();
}

void Connection::detect_version(std::string_view bytes) {
  constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0";
  first_bytes_ += bytes;
  if (kHttp2Preface.starts_with(first_bytes_)) return;
  begin_session(first_bytes_.starts_with(kHttp2Preface));
  session_->receive(std::exchange(first_bytes_, {}));
}

void Connection::begin_session(bool is_http2) {
  const auto make_session = is_http2 ? http2_session : http1_session;
  tls::Identity client = stream_.identity();
  client.address = remote_address(stream_.socket());
  session_ = make_session({port_, std::move(client), [this] { schedule_flush(); }, this});
  state_ = State::Serving;
  state_since_ = read_monotonic();
  if (is_asked_to_leave_) session_->ask_to_leave();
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
  output_ = session_->produce();
  if (!output_.empty()) {
    writing_since_ = read_monotonic();
    boost::asio::async_write(
        stream_, boost::asio::buffer(output_),
        [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
          self->writing_since_.reset();
          std::string().swap(self->output_);
          error ? self->close() : self->flush();
        });
  } else if (session_->is_done()) {
    if (has_input_ended_) return close();
    // Closing with unread input resets the connection, which can lose the last response (RFC 9112,
    // section 9.6).
    state_ = State::Draining;
    state_since_ = read_monotonic();
    session_.reset();
    stream_.shutdown_send();
  }
  read();
}

void Connection::enforce_timeouts(Instant now) {
  const Settings& settings = port_.settings;
  port_.buffers.responses.end_waits(now - settings.unread_timeout);
  if (writing_since_ && now - *writing_since_ >= settings.unread_timeout) return close();
  if (!session_) {
    if (now - state_since_ >= (state_ == State::Draining ? settings.request_timeout : settings.idle_timeout))
      close();
    return;
  }
  session_->enforce_timeouts(now);
  if (now - session_->idle_since() >= settings.idle_timeout) stop_requests();
  if (is_too_old(now)) ask_to_leave();
}

/// Up to a tenth is added to the age, so that connections that opened together do not all leave together.
bool Connection::is_too_old(Instant now) const {
  const Duration age = port_.settings.connection_age_max;
  const std::int64_t permille = opened_at_.ns / 1000 % 100;
  return age > Duration{} && now - opened_at_ >= age + nanoseconds(age.ns / 1000 * permille);
}

void Connection::ask_to_leave() {
  if (std::exchange(is_asked_to_leave_, true) || !session_) return;
  session_->ask_to_leave();
  schedule_flush();
}

void Connection::stop_requests() {
  if (state_ == State::Detecting) return close();
  if (!session_) return;
  session_->stop_requests();
  schedule_flush();
}

bool Connection::is_settled() const { return session_ ? session_->is_settled() : state_ != State::Detecting; }

void Connection::notify_requests() {
  if (session_) session_->notify_requests();
}

void Connection::close() {
  if (std::exchange(state_, State::Closed) == State::Closed) return;
  session_.reset();
  stream_.close();
  table_.remove(*this);
}

bool Connection::has_something_to_lose() {
  if (state_ == State::Draining) {
    // The kernel discards these if the client sends anything to a closed socket.
    int unacknowledged = 0;
    return ::ioctl(stream_.socket().native_handle(), SIOCOUTQ, &unacknowledged) == 0 && unacknowledged > 0;
  }
  // A write before the first request holds no response.
  return session_ &&
         (session_->idle_since() == kNever || (writing_since_ && session_->idle_since() > state_since_));
}

}  // namespace pawl::real::http
