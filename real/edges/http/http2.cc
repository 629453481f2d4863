// HTTP/2 as a Session, on nghttp2.

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <unordered_map>

#include "core/base/check.h"
#include "real/base/clock.h"
#include "real/edges/http/grpc_framing.h"
#include "real/edges/http/http2_options.h"
#include "real/edges/http/request_reader.h"
#include "real/edges/http/session.h"

namespace pawl::real::http {
namespace {

/// An estimate of what a stream takes apart from its headers and buffers.
constexpr std::size_t kStreamBytes = 1024;
/// A connection may open so many streams even while the port's request budget is used up.
constexpr std::size_t kStreamsAlways = 8;
constexpr Duration kPingTimeout = seconds(20);
/// The work for a canceled or expired call can outlast its stream, and so escapes the limit on streams. A
/// connection is not read while it is ahead of this rate, but is never closed for it.
constexpr std::int64_t kCancellationBurst = 10'000;
constexpr std::int64_t kCancellationsPerSecond = 2'500;
/// A deadline gets a timer only when it is this near. That is more than the time between two checks of the
/// timeouts.
constexpr Duration kDeadlineHorizon = seconds(1);
/// The payload of the ping that follows the first GOAWAY.
constexpr std::array<std::uint8_t, 8> kLeavePing{'l', 'e', 'a', 'v', 'i', 'n', 'g', '.'};

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

/// nghttp2 copies the bytes when the frame is submitted, and puts the name of its copy in lower case.
nghttp2_nv header_field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

void add_header_fields(const Fields& fields, std::vector<nghttp2_nv>& all) {
  for (const auto& [name, value] : fields) all.push_back(header_field(name, value));
}

int submit_trailers(nghttp2_session* session, std::int32_t id, const Fields& trailers) {
  std::vector<nghttp2_nv> fields;
  add_header_fields(trailers, fields);
  return nghttp2_submit_trailer(session, id, fields.data(), fields.size());
}

void add_field(HttpRequest& request, std::string_view name, std::string_view value) {
  if (name == ":method") {
    request.method = value;
  } else if (name == ":path") {
    request.path = take_until(value, '?');
    request.query = value;
  } else if (name == ":authority" || name == "host") {
    request.headers.emplace("host", value);
  } else if (name != ":scheme" && name != "te" && name != "user-agent") {
    request.add_header(std::string(name), value);
  }
}

class Http2Session final : public Session {
 public:
  explicit Http2Session(SessionContext context) : context_(std::move(context)) {
    nghttp2_session_callbacks* callbacks = nullptr;
    const bool is_allocated = nghttp2_session_callbacks_new(&callbacks) == 0;
    PAWL_CHECK(is_allocated);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame_received);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    session_ = new_http2_server(*callbacks, this, context_.port.settings);
    nghttp2_session_callbacks_del(callbacks);
  }
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  ~Http2Session() override {
    for (const auto& [id, stream] : streams_) stream.exchange->close();
    nghttp2_session_del(session_);
  }

  void receive(std::string_view bytes) override {
    if (has_failed_) return;
    heard_at_ = read_monotonic();
    has_pinged_ = false;
    check(nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                   bytes.size()));
    // By now the body has usually arrived too.
    for (const std::int32_t id : std::exchange(arrived_, {}))
      if (Stream* stream = find(id)) serve(*stream);
  }

  bool end_input() override { return false; }

  std::string produce() override {
    for (const std::int32_t id : std::exchange(woken_, {}))
      if (Stream* stream = find(id); stream != nullptr && !has_failed_) respond(id, *stream);
    std::string bytes;
    while (!has_failed_ && bytes.size() < kWriteBytes) {
      const std::uint8_t* data = nullptr;
      const ssize_t size = nghttp2_session_mem_send(session_, &data);
      check(size);
      if (size <= 0) break;
      bytes += as_text(data, static_cast<std::size_t>(size));
    }
    return bytes;
  }

  bool wants_input() const override {
    return !has_failed_ && cancellations_left_ > 0 &&
           nghttp2_session_get_outbound_queue_size(session_) + woken_.size() < kQueuedFramesMax;
  }
  Instant idle_since() const override { return streams_.empty() ? idle_since_ : kNever; }
  bool is_done() const override {
    return has_failed_ ||
           (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0);
  }

  void enforce_timeouts(Instant now) override {
    if (std::exchange(has_sent_data_, false)) data_sent_at_ = now;
    check_liveness(now);
    allow_cancellations(now);
    for (auto& [id, stream] : streams_) {
      if (has_failed_) return;
      stream.exchange->send_heartbeat_if_due(now);
      watch_deadline(stream, now);
      check_progress(id, stream, now);
    }
  }

  /// The first GOAWAY still allows all streams. The second follows a round trip later (RFC 9113,
  /// section 6.8).
  void ask_to_leave() override {
    if (has_failed_ || phase_ != Phase::Open) return;
    phase_ = Phase::AskedToLeave;
    check(nghttp2_submit_shutdown_notice(session_));
  }

  void stop_requests() override {
    if (has_failed_ || std::exchange(phase_, Phase::Stopped) == Phase::Stopped) return;
    check(nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                                nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR, nullptr,
                                0));
  }

  bool is_settled() const override {
    const auto awaits_response = [](const auto& entry) {
      return entry.second.exchange->is_open() && !entry.second.exchange->has_response();
    };
    return has_failed_ || (phase_ == Phase::Stopped && std::ranges::none_of(streams_, awaits_response));
  }

  void notify_requests() override {
    for (const auto& [id, stream] : streams_) stream.exchange->changed.notify();
  }

 private:
  enum class Phase : std::uint8_t { Open, AskedToLeave, Stopped };

  struct Stream {
    explicit Stream(Budget& budget) : headers(budget) {}

    std::shared_ptr<Exchange> exchange;
    Reservation headers;
    /// Set if the headers exceed a limit. The rest of them is then discarded.
    std::optional<Refusal> refusal;
    bool has_deadline_timer = false;
    bool is_woken = false;
    bool has_responded = false;
  };

  static Http2Session& self(void* pointer) { return *static_cast<Http2Session*>(pointer); }

  static bool is_request(const nghttp2_frame& frame) {
    return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static bool ends_stream(const nghttp2_frame& frame) {
    return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
           (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  }

  static int on_begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* owner) {
    if (!is_request(*frame) || self(owner).open(frame->hd.stream_id)) return 0;
    nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_REFUSED_STREAM);
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* owner) {
    constexpr std::size_t kFieldOverhead = 96;
    Stream* stream = self(owner).find(frame->hd.stream_id);
    if (stream == nullptr || !is_request(*frame)) return 0;
    HttpRequest& request = stream->exchange->request;
    if (!stream->refusal) {
      const std::size_t limit = self(owner).context_.port.settings.head_bytes_max;
      stream->headers.add(kFieldOverhead + name_size + value_size);
      if (!stream->headers.fits()) stream->refusal = buffers_full();
      if (stream->headers.bytes() > kStreamBytes + limit) stream->refusal = head_too_large(limit);
    }
    const std::string_view field = as_text(name, name_size);
    // These two choose the format of the refusal.
    const bool is_needed = field == ":method" || (field == "content-type" && !request.header(field));
    if (!stream->refusal || (is_needed && value_size <= kFieldOverhead))
      add_field(request, field, as_text(value, value_size));
    return 0;
  }

  /// Only a stream's window holds its client back, so that one stream cannot stall the others.
  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* data, std::size_t size, void* owner) {
    self(owner).check(nghttp2_session_consume_connection(session, size));
    if (const Stream* stream = self(owner).find(id)) {
      stream->exchange->input_moved_at = self(owner).data_received_at_ = self(owner).heard_at_;
      stream->exchange->receive(std::string(as_text(data, size)));
      self(owner).open_window(id, *stream);
    }
    return 0;
  }

  static int on_frame_received(nghttp2_session*, const nghttp2_frame* frame, void* owner) {
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0 &&
        self(owner).phase_ == Phase::AskedToLeave && std::ranges::equal(frame->ping.opaque_data, kLeavePing))
      self(owner).stop_requests();
    const Stream* stream = self(owner).find(frame->hd.stream_id);
    if (stream == nullptr) return 0;
    if (is_request(*frame)) self(owner).arrived_.push_back(frame->hd.stream_id);
    if (ends_stream(*frame)) stream->exchange->end_input();
    return 0;
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* owner) {
    // nghttp2 would send a ping that is submitted with the GOAWAY ahead of it.
    if (frame->hd.type == NGHTTP2_GOAWAY && self(owner).phase_ == Phase::AskedToLeave)
      self(owner).check(nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, kLeavePing.data()));
    if (frame->hd.type == NGHTTP2_DATA) self(owner).has_sent_data_ = true;
    // After the response, a gRPC client need not send the rest of its request (RFC 9113, section 8.1). The
    // rest of other requests is discarded instead, because curl takes the reset for an error.
    const Stream* stream = ends_stream(*frame) ? self(owner).find(frame->hd.stream_id) : nullptr;
    if (stream == nullptr || stream->exchange->has_input_ended() || !is_grpc(stream->exchange->request))
      return 0;
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
  }

  static int on_stream_closed(nghttp2_session*, std::int32_t id, std::uint32_t /*error*/, void* owner) {
    if (const auto entry = self(owner).streams_.extract(id)) {
      Exchange& exchange = *entry.mapped().exchange;
      const bool has_expired = entry.mapped().has_deadline_timer && read_monotonic() >= exchange.deadline;
      if (exchange.is_open() || has_expired) --self(owner).cancellations_left_;
      exchange.close();
    }
    if (self(owner).streams_.empty()) self(owner).idle_since_ = read_monotonic();
    return 0;
  }

  static ssize_t read_body(nghttp2_session* session, std::int32_t id, std::uint8_t* buffer,
                           std::size_t capacity, std::uint32_t* flags, nghttp2_data_source* source,
                           void* /*owner*/) {
    Exchange& exchange = *static_cast<Exchange*>(source->ptr);
    if (exchange.output().empty() && !exchange.is_finished()) return NGHTTP2_ERR_DEFERRED;
    std::size_t size = 0;
    while (size < capacity && !exchange.output().empty()) {
      const std::string_view part = exchange.output().front().substr(0, capacity - size);
      std::memcpy(buffer + size, part.data(), part.size());
      size += part.size();
      exchange.consume_output(part.size());
    }
    if (exchange.is_finished() && exchange.output().empty()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (!exchange.trailers().empty()) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (submit_trailers(session, id, exchange.trailers()) != 0) return NGHTTP2_ERR_CALLBACK_FAILURE;
      }
    }
    return static_cast<ssize_t>(size);
  }

  void check(ssize_t result) { has_failed_ = has_failed_ || result < 0; }

  Stream* find(std::int32_t id) {
    const auto found = streams_.find(id);
    return found == streams_.end() ? nullptr : &found->second;
  }

  bool open(std::int32_t id) {
    Budget& budget = context_.port.buffers.requests;
    if (streams_.size() >= kStreamsAlways && budget.is_full()) return false;
    Stream& stream = streams_.try_emplace(id, budget).first->second;
    stream.headers.set(kStreamBytes);
    const auto wake = [this, id] {
      if (std::exchange(streams_.at(id).is_woken, true)) return;
      woken_.push_back(id);
      context_.wake();
    };
    stream.exchange = std::make_shared<Exchange>(context_.port, context_.identity, wake, context_.watches);
    stream.exchange->request.version = HttpRequest::Version::Http2;
    return true;
  }

  void serve(Stream& stream) {
    Exchange& exchange = *stream.exchange;
    // Its headers took too long.
    if (!exchange.is_open()) return;
    exchange.incomplete_since = kNever;
    if (stream.refusal) return refuse(exchange, *stream.refusal);
    exchange.end_head();
    const auto timeout = exchange.request.header("grpc-timeout").and_then(parse_grpc_timeout);
    if (timeout && is_grpc(exchange.request)) exchange.deadline = heard_at_ + *timeout;
    watch_deadline(stream, heard_at_);
    context_.port.adapter.serve(stream.exchange);
  }

  /// These statuses have no details, because earlier messages of a stream may have taken effect.
  static void refuse(Exchange& exchange, const Refusal& refusal) {
    if (!is_grpc(exchange.request)) return exchange.refuse(refusal);
    const GrpcCode code = refusal.status == 408 ? GrpcCode::DeadlineExceeded : GrpcCode::ResourceExhausted;
    finish_grpc(exchange, {code, "pawl: " + refusal.reason});
  }

  /// A client that is paused or cut off does not cancel its call at the deadline.
  void watch_deadline(Stream& stream, Instant now) {
    const Duration left = stream.exchange->deadline - now;
    if (left > kDeadlineHorizon || std::exchange(stream.has_deadline_timer, true)) return;
    context_.port.loop.post_after(left, [weak = std::weak_ptr(stream.exchange)] {
      if (const auto exchange = weak.lock())
        finish_grpc(*exchange, {GrpcCode::DeadlineExceeded, "pawl: the deadline of the call has passed"});
    });
  }

  void allow_cancellations(Instant now) {
    const std::int64_t elapsed_ms = (now - std::exchange(checked_at_, now)).ns / milliseconds(1).ns;
    if (cancellations_left_ <= 0) context_.wake();
    cancellations_left_ =
        std::min(kCancellationBurst, cancellations_left_ + elapsed_ms * kCancellationsPerSecond / 1000);
  }

  /// Streams share the connection, so one that waits for its turn is not stalled while others move.
  void check_progress(std::int32_t id, Stream& stream, Instant now) {
    Exchange& exchange = *stream.exchange;
    if (exchange.is_open()) exchange.input_moved_at = data_received_at_;
    const bool has_window = nghttp2_session_get_stream_remote_window_size(session_, id) > 0;
    if (exchange.is_output_overdue(now, has_window ? data_sent_at_ : Instant{}))
      return end_unread(id, stream);
    if (!exchange.is_input_overdue(now)) return;
    if (exchange.is_finished()) return reset(id, exchange, NGHTTP2_NO_ERROR);
    if (exchange.has_response() && !is_grpc(exchange.request)) return reset(id, exchange, NGHTTP2_CANCEL);
    refuse(exchange, request_timed_out());
  }

  void end_unread(std::int32_t id, Stream& stream) {
    const auto status = context_.port.adapter.status_of_unread_call();
    if (!status || !stream.has_responded || !is_grpc(stream.exchange->request))
      return reset(id, *stream.exchange, NGHTTP2_CANCEL);
    stream.exchange->close();
    // Flow control does not hold trailers back.
    check(submit_trailers(session_, id, grpc_trailers(*status)));
    context_.wake();
  }

  void reset(std::int32_t id, Exchange& exchange, nghttp2_error_code code) {
    exchange.close();
    check(nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, code));
    context_.wake();
  }

  void open_window(std::int32_t id, const Stream& stream) {
    if (const std::size_t bytes = stream.exchange->take_credit(); bytes > 0)
      check(nghttp2_session_consume_stream(session_, id, bytes));
  }

  /// TCP keepalive alone would miss a client whose process hangs, and a dead one behind a proxy.
  void check_liveness(Instant now) {
    const Duration keepalive = context_.port.settings.keepalive;
    if (has_failed_ || now - heard_at_ < keepalive) return;
    if (!std::exchange(has_pinged_, true)) {
      pinged_at_ = now;
      check(nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr));
    } else if (now - pinged_at_ >= kPingTimeout) {
      has_failed_ = true;
    }
    context_.wake();
  }

  void respond(std::int32_t id, Stream& stream) {
    stream.is_woken = false;
    open_window(id, stream);
    Exchange& exchange = *stream.exchange;
    if (exchange.take_continue()) {
      const nghttp2_nv interim = header_field(":status", "100");
      check(nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, id, nullptr, &interim, 1, nullptr));
    }
    // A closed exchange has been reset, or has its trailers.
    if (!exchange.has_response() || !(exchange.is_open() || exchange.is_finished())) return;
    if (std::exchange(stream.has_responded, true)) {
      // Fails harmlessly if the body was not deferred.
      nghttp2_session_resume_data(session_, id);
      return;
    }
    const std::string status = std::to_string(exchange.status());
    const Fields headers = exchange.response_headers();
    std::vector fields{header_field(":status", status)};
    add_header_fields(headers, fields);
    const bool has_body =
        !(exchange.is_finished() && exchange.output().empty()) && exchange.request.method != "HEAD";
    if (exchange.request.method == "HEAD") exchange.discard_output();
    if (!has_body) add_header_fields(exchange.trailers(), fields);
    const nghttp2_data_provider body{.source = {.ptr = &exchange}, .read_callback = read_body};
    check(nghttp2_submit_response(session_, id, fields.data(), fields.size(), has_body ? &body : nullptr));
  }

  SessionContext context_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<std::int32_t, Stream> streams_;
  /// Streams with a new request, and streams with new output.
  std::vector<std::int32_t> arrived_;
  std::vector<std::int32_t> woken_;
  Instant idle_since_ = read_monotonic();
  Instant heard_at_ = idle_since_;
  Instant pinged_at_;
  Instant checked_at_ = idle_since_;
  /// Of any stream. The second is as exact as the checks of the timeouts are frequent.
  Instant data_received_at_;
  Instant data_sent_at_;
  std::int64_t cancellations_left_ = kCancellationBurst;
  Phase phase_ = Phase::Open;
  bool has_sent_data_ = false;
  bool has_pinged_ = false;
  bool has_failed_ = false;
};

}  // namespace

std::unique_ptr<Session> http2_session(SessionContext context) {
  return std::make_unique<Http2Session>(std::move(context));
}

}  // namespace pawl::real::http
