#include "real/peers/peer_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/address.h"
#include "real/base/clock.h"
#include "real/tls/errors.h"

namespace pawl::real {
namespace {

/// Strangers come in floods, and most say nothing: each begins with the first.
constexpr std::size_t kFirstBufferBytes = 1024;
constexpr std::size_t kBufferBytes = 64U << 10U;
constexpr std::chrono::seconds kGreetingMax{5};

std::string remote_text(const boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  return error ? "somebody" : text_of(Address{endpoint.address().to_string(), endpoint.port()});
}

}  // namespace

PeerReader::PeerReader(tls::Stream stream, ClusterId cluster, PeerReaderSink sink)
    : stream_(std::move(stream)),
      timer_(stream_.get_executor()),
      cluster_(cluster),
      sink_(std::move(sink)),
      remote_(remote_text(stream_.socket())),
      buffer_(kFirstBufferBytes, '\0') {}

void PeerReader::start() {
  timer_.expires_after(kGreetingMax);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (!error && !self->sender_) self->end("handshake timed out");
  });
  await_bytes();
}

void PeerReader::stop() {
  has_ended_ = true;
  timer_.cancel();
  stream_.close();
}

/// The loop only says that there are some: bytes that it had read would stand in its queue, behind clients.
void PeerReader::await_bytes() {
  stream_.async_wait_readable([self = shared_from_this()](const boost::system::error_code&) {
    self->read_now();
    if (!self->has_ended_) self->await_bytes();
  });
}

void PeerReader::read_now() {
  if (has_ended_) return;
  boost::system::error_code error;
  const std::size_t bytes =
      stream_.read_some(boost::asio::buffer(buffer_.data() + end_, buffer_.size() - end_), error);
  if (error == boost::asio::error::would_block) return;
  if (error) return end(error == boost::asio::error::eof ? "" : error.message());
  on_read(bytes);
  // A pending wait on the socket would miss the bytes that TLS has read ahead.
  if (stream_.has_buffered_input()) stream_.socket().cancel(error);
}

void PeerReader::on_read(std::size_t bytes) {
  end_ += bytes;
  if (buffer_.size() < kBufferBytes && (sender_ || end_ == buffer_.size())) buffer_.resize(kBufferBytes);
  if (!sender_ && refuse_client()) return;
  while (take_frame()) {
  }
  if (!problem_.empty()) {
    end(problem_);
    return;
  }
  if (begin_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  if (end_ == 0 || !sender_ || has_ended_)
    incomplete_since_ = kNever;
  else if (incomplete_since_ == kNever || (sink_.is_receiving && sink_.is_receiving(incomplete_since_)))
    incomplete_since_ = read_monotonic();
}

bool PeerReader::refuse_client() {
  const std::string_view bytes(buffer_.data(), end_);
  if (!wrong_port_) {
    if (!WrongPort::is_http1(bytes) && !WrongPort::is_http2(bytes)) return false;
    wrong_port_.emplace("--peer", WrongPort::is_http2(bytes));
    problem_ = "a gRPC or HTTP client connected to the peer port";
  }
  const std::optional<std::string> response = wrong_port_->receive(bytes);
  end_ = 0;
  boost::system::error_code ignored;
  if (!response ||
      (!response->empty() && stream_.write_some(boost::asio::buffer(*response), ignored) < response->size()))
    end(problem_);
  return true;
}

bool PeerReader::take_frame() {
  const std::string_view bytes = std::string_view(buffer_).substr(begin_, end_ - begin_);
  if (!problem_.empty() || bytes.size() < wire::kFrameHeaderBytes) return false;
  const std::string_view header_bytes = bytes.substr(0, wire::kFrameHeaderBytes);
  const auto header = wire::decode_header(header_bytes);
  if (!header) {
    const bool is_tls = !sender_ && bytes.front() == tls::kHandshakeRecord;
    problem_ = is_tls ? "the caller uses TLS, but this node has no --tls-cert" : header.error().detail;
    return false;
  }
  const std::size_t frame_bytes = wire::kFrameHeaderBytes + header->payload_bytes;
  if (bytes.size() < frame_bytes) {
    // A stranger gets no more memory than a greeting needs.
    if (!sender_ && frame_bytes > kBufferBytes) problem_ = "the first message is too large for a handshake";
    if (buffer_.size() < begin_ + frame_bytes) buffer_.resize(begin_ + frame_bytes);
    return false;
  }
  const std::string_view payload = bytes.substr(wire::kFrameHeaderBytes, header->payload_bytes);
  if (const auto sound = wire::check_frame(cluster_, header_bytes, payload); !sound) {
    problem_ = sound.error().detail;
    return false;
  }
  take(*header, payload);
  begin_ += frame_bytes;
  return problem_.empty();
}

void PeerReader::take(const wire::FrameHeader& header, std::string_view payload) {
  if (header.kind == wire::FrameKind::Greeting) {
    auto greeting = wire::decode_greeting(header, payload);
    if (!greeting) {
      problem_ = greeting.error().detail;
    } else if (sender_ && sender_ != header.origin.sender) {
      problem_ = "the peer repeated the handshake with a different node ID";
    } else if (auto taken = sink_.greeted(header.origin.sender, *std::move(greeting)); !taken) {
      problem_ = std::move(taken.error());
    } else {
      sender_ = header.origin.sender;
      timer_.cancel();
    }
    return;
  }
  if (sender_ != header.origin.sender) {
    problem_ = "the peer sent a message before its handshake";
    return;
  }
  auto envelope = wire::decode_envelope(header, payload);
  if (!envelope) {
    problem_ = envelope.error().detail;
    return;
  }
  sink_.received(*std::move(envelope));
}

void PeerReader::end(const std::string& why) {
  stop();
  sink_.ended(sender_ ? fmt::format("node {} at {}", sender_->value, remote_) : remote_,
              wrong_port_ ? problem_ : why);
}

}  // namespace pawl::real
