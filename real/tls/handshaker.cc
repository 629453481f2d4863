#include "real/tls/handshaker.h"

#include <sys/resource.h>

#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <list>
#include <map>
#include <thread>

#include "real/base/clock.h"
#include "real/base/seldom.h"
#include "real/tls/credentials.h"
#include "real/tls/errors.h"

namespace pawl::real::tls {
namespace {

/// share_descriptors() leaves room for twice as many on each port.
std::size_t handshakes_max() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return std::clamp<std::size_t>(limit.rlim_cur / 64, 16, 1024);
}

std::string plain_text_refusal(Protocol protocol) {
  using namespace std::string_literals;
  switch (protocol) {
    case Protocol::Redis: return fmt::format("-ERR {}\r\n", kTlsRequired);
    case Protocol::Http:
    case Protocol::Rest:
      return fmt::format("HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{}\n",
                         kTlsRequired.size() + 1, kTlsRequired);
    case Protocol::Grpc:
      // An HTTP/2 GOAWAY with INADEQUATE_SECURITY. No SETTINGS precedes it, so the client sends no request.
      return "\0\0"s + static_cast<char>(8 + kTlsRequired.size()) + "\x07\0\0\0\0\0\0\0\0\0\0\0\0\x0c"s +
             std::string(kTlsRequired);
    case Protocol::Peer: break;
  }
  return {};
}

}  // namespace

class Handshaker::Worker {
 public:
  Worker(std::shared_ptr<Credentials> credentials, Protocol protocol, const char* flag,
         const std::function<void(Stream)>& ready)
      : credentials_(std::move(credentials)),
        protocol_(protocol),
        flag_(flag),
        ready_(ready),
        thread_([this] {
          const auto guard = boost::asio::make_work_guard(loop_);
          loop_.run();
        }) {}
  ~Worker() { loop_.stop(); }

  // Only these two run on the port's thread.
  bool is_idle() const { return unfinished_ == 0; }
  void take(Stream stream) {
    if (in_transit_ >= limit_) return credentials_->count_failed_handshake();
    Status error;
    const auto source = stream.socket().remote_endpoint(error).address();
    const auto home = stream.get_executor();
    if (error || stream.move_to(loop_.get_executor())) return;
    ++in_transit_;
    ++unfinished_;
    auto attempt =
        std::make_shared<Attempt>(std::move(stream), boost::asio::steady_timer(loop_), home, source);
    boost::asio::post(loop_, [this, attempt = std::move(attempt)] { begin(attempt); });
  }

 private:
  using Status = Stream::Status;
  enum class State : std::uint8_t { Pending, Refused, Over };
  struct Attempt {
    Stream stream;
    boost::asio::steady_timer timer;
    Stream::executor_type home;
    boost::asio::ip::address source;
    State state = State::Pending;
    char first_byte = 0;
  };
  using AttemptPtr = std::shared_ptr<Attempt>;

  void begin(const AttemptPtr& attempt) {
    --in_transit_;
    by_source_[attempt->source].push_back(attempt);
    attempt->timer.expires_after(kHandshakeTimeout);
    attempt->timer.async_wait([this, attempt](const Status&) { abort(attempt, "timed out"); });
    attempt->stream.socket().async_receive(boost::asio::buffer(&attempt->first_byte, 1),
                                           Stream::Socket::message_peek,
                                           [this, attempt](const Status& error, std::size_t) {
                                             // A TCP health check closes without a byte, which is no failure.
                                             if (error) return drop(attempt);
                                             if (attempt->state == State::Pending) negotiate(attempt);
                                           });
    if (++count_ <= limit_) return;
    const auto busiest =
        std::ranges::max_element(by_source_, {}, [](const auto& it) { return it.second.size(); });
    abort(AttemptPtr(busiest->second.front()), "too many handshakes in progress");
  }

  void negotiate(const AttemptPtr& attempt) {
    if (attempt->first_byte == kHandshakeRecord) {
      return attempt->stream.accept_tls(*credentials_->context(), protocol_,
                                        credentials_->requires_client_certificate(),
                                        [this, attempt](const Status& error) {
                                          if (error) return refuse(attempt, error.message());
                                          deliver(attempt);
                                        });
    }
    if (credentials_->mode() != Mode::Require) return deliver(attempt);
    Status ignored;
    attempt->stream.write_some(boost::asio::buffer(plain_text_refusal(protocol_)), ignored);
    refuse(attempt, "the other side does not use TLS");
  }

  void deliver(const AttemptPtr& attempt) {
    if (!forget(attempt)) return;
    Stream stream = std::move(attempt->stream);
    if (stream.move_to(attempt->home)) {
      --unfinished_;
      return;
    }
    if (!stream.is_encrypted()) credentials_->count_plain_connection();
    ++in_transit_;
    boost::asio::post(attempt->home, [this, stream = std::move(stream)]() mutable {
      --in_transit_;
      --unfinished_;
      ready_(std::move(stream));
    });
  }

  void refuse(const AttemptPtr& attempt, std::string_view reason) {
    if (attempt->state != State::Pending) return;
    report(*attempt, reason);
    attempt->state = State::Refused;
    attempt->stream.shutdown_send();
    drain(attempt);
  }

  /// Closing with unread input resets the connection, which can lose the alert that names the cause.
  void drain(const AttemptPtr& attempt) {
    attempt->stream.socket().async_read_some(boost::asio::buffer(discarded_),
                                             [this, attempt](const Status& error, std::size_t) {
                                               if (error) return drop(attempt);
                                               drain(attempt);
                                             });
  }

  void abort(const AttemptPtr& attempt, std::string_view reason) {
    if (attempt->state == State::Pending) {
      // A TLS client speaks at once, so this is an idle plain-text connection, as in a pool.
      if (attempt->first_byte == 0 && credentials_->mode() != Mode::Require) return deliver(attempt);
      report(*attempt, reason);
    }
    drop(attempt);
  }

  void drop(const AttemptPtr& attempt) {
    if (!forget(attempt)) return;
    attempt->stream.close();
    --unfinished_;
  }

  /// False if the attempt was over already.
  bool forget(const AttemptPtr& attempt) {
    if (std::exchange(attempt->state, State::Over) == State::Over) return false;
    attempt->timer.cancel();
    const auto source = by_source_.find(attempt->source);
    source->second.erase(std::ranges::find(source->second, attempt));
    if (source->second.empty()) by_source_.erase(source);
    --count_;
    return true;
  }

  void report(const Attempt& attempt, std::string_view reason) {
    credentials_->count_failed_handshake();
    const auto line = seldom_.pass(log_message("TLS handshake failed flag={} remote={} reason={}", flag_,
                                               attempt.source.to_string(), reason),
                                   read_monotonic());
    if (line) credentials_->log().write(LogLevel::Warn, *line);
  }

  std::shared_ptr<Credentials> credentials_;
  Protocol protocol_;
  std::string_view flag_;
  const std::function<void(Stream)>& ready_;
  const std::size_t limit_ = handshakes_max();
  /// Sockets posted from one thread to the other.
  std::atomic<std::size_t> in_transit_ = 0;
  /// Sockets that were taken, and are neither ready nor closed.
  std::atomic<std::size_t> unfinished_ = 0;
  boost::asio::io_context loop_{1};
  /// Oldest first.
  std::map<boost::asio::ip::address, std::list<AttemptPtr>> by_source_;
  std::size_t count_ = 0;
  std::array<char, 4096> discarded_{};
  Seldom seldom_;
  std::jthread thread_;
};

Handshaker::Handshaker(std::shared_ptr<Credentials> credentials, Protocol protocol, const char* flag,
                       std::function<void(Stream)> ready)
    : ready_(std::move(ready)) {
  if (credentials) worker_ = std::make_unique<Worker>(std::move(credentials), protocol, flag, ready_);
}

Handshaker::~Handshaker() = default;

bool Handshaker::is_idle() const { return !worker_ || worker_->is_idle(); }

void Handshaker::take(Stream::Socket socket) {
  if (worker_) return worker_->take(std::move(socket));
  ready_(std::move(socket));
}

}  // namespace pawl::real::tls
