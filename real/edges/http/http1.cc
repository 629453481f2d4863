// HTTP/1 as a Session.

#include <fmt/format.h>

#include <boost/beast/http/status.hpp>

#include "real/base/clock.h"
#include "real/edges/http/request_reader.h"
#include "real/edges/http/session.h"

namespace pawl::real::http {
namespace {

constexpr std::size_t kPipelinedBytesMax = 16U << 10U;

class Http1Session final : public Session {
 public:
  explicit Http1Session(SessionContext context)
      : context_(std::move(context)), memory_(context_.port.buffers.requests) {}
  ~Http1Session() override {
    if (exchange_) exchange_->close();
  }

  void receive(std::string_view bytes) override {
    if (state_ != State::Done && keeps_alive_) input_ += bytes;
    if (state_ == State::Idle && !input_.empty()) begin_request();
    if (state_ == State::Head) read_head();
    if (state_ != State::Body) return;
    exchange_->input_moved_at = idle_since_ = read_monotonic();
    read_body();
  }

  bool end_input() override {
    has_input_ended_ = true;
    return true;
  }

  std::string produce() override {
    std::string bytes;
    if (state_ == State::Body) read_body();
    if (state_ == State::Body && exchange_->take_continue()) bytes = "HTTP/1.1 100 Continue\r\n\r\n";
    if (has_input_ended_ && (!is_serving() || exchange_->is_canceled_by_end_of_input)) abort();
    if (state_ == State::Calling && exchange_->has_response()) bytes += response_head();
    if (state_ != State::Responding) return bytes;
    const OutputBuffer& output = exchange_->output();
    const bool is_head = exchange_->request.method == "HEAD";
    if (is_head) exchange_->discard_output();
    while (bytes.size() < kWriteBytes && !output.empty()) append_body(bytes);
    if (!is_head && (!exchange_->is_finished() || !output.empty())) return bytes;
    if (is_chunked_ && !is_head) bytes += "0\r\n\r\n";
    std::exchange(exchange_, nullptr)->close();
    state_ = keeps_alive_ ? State::Idle : State::Done;
    idle_since_ = read_monotonic();
    receive({});
    return bytes;
  }

  bool wants_input() const override {
    const bool is_input_unused = is_serving() || (state_ == State::Body && !exchange_->body_limit());
    return !is_input_unused || input_.size() < kPipelinedBytesMax;
  }
  Instant idle_since() const override { return is_serving() ? kNever : idle_since_; }
  bool is_done() const override { return state_ == State::Done; }

  void enforce_timeouts(Instant now) override {
    if (!exchange_) return;
    exchange_->send_heartbeat_if_due(now);
    if (!is_serving() && exchange_->is_input_overdue(now)) return refuse(request_timed_out());
    if (!exchange_->is_output_overdue(now, {})) return;
    abort();
    context_.wake();
  }

  /// Only a response can say so. Closing an idle connection could lose a request that is on its way.
  void ask_to_leave() override { is_leaving_ = true; }

  void stop_requests() override {
    is_leaving_ = true;
    if (state_ == State::Idle) abort();
    if (state_ == State::Responding) keeps_alive_ = false;
  }

  bool is_settled() const override {
    return state_ == State::Done || (state_ == State::Responding && !keeps_alive_);
  }

  void notify_requests() override {
    if (exchange_) exchange_->changed.notify();
  }

 private:
  enum class State : std::uint8_t { Idle, Head, Body, Calling, Responding, Done };

  bool is_serving() const { return state_ == State::Calling || state_ == State::Responding; }

  void begin_request() {
    exchange_ = std::make_shared<Exchange>(context_.port, context_.identity, context_.wake, context_.watches);
    reader_.emplace(context_.port.settings.head_bytes_max);
    idle_since_ = exchange_->incomplete_since;
    state_ = State::Head;
  }

  void read_head() {
    HttpRequest& request = exchange_->request;
    const auto has_head = reader_->read_head(input_, request);
    if (!has_head) return refuse(has_head.error());
    if (!*has_head) return;
    exchange_->end_head();
    state_ = State::Body;
    if (reader_->is_done()) complete_request();
    context_.port.adapter.serve(exchange_);
  }

  void read_body() {
    if (exchange_->has_response()) {
      // The connection can be used again only if the unwanted body has arrived already.
      const bool is_skipped = reader_->read_body(input_, kPipelinedBytesMax).value_or(false);
      return end_request(is_skipped && exchange_->request.keep_alive);
    }
    const auto limit = exchange_->body_limit();
    if (!limit) return;
    const auto has_body = reader_->read_body(input_, *limit);
    if (!has_body) return refuse(has_body.error());
    if (*has_body) return complete_request();
    memory_.set(reader_->body().size());
    if (!memory_.fits()) refuse(buffers_full());
  }

  void complete_request() {
    std::string body = std::move(reader_->body());
    end_request(exchange_->request.keep_alive);
    exchange_->receive(std::move(body));
    exchange_->end_input();
  }

  void end_request(bool keeps_alive) {
    keeps_alive_ = keeps_alive;
    reader_.reset();
    memory_.set(0);
    exchange_->incomplete_since = kNever;
    state_ = State::Calling;
  }

  void refuse(const Refusal& refusal) {
    end_request(false);
    exchange_->refuse(refusal);
  }

  void abort() {
    if (exchange_) std::exchange(exchange_, nullptr)->close();
    state_ = State::Done;
  }

  std::string response_head() {
    state_ = State::Responding;
    const bool is_stream = !exchange_->has_known_length();
    is_chunked_ = is_stream && exchange_->request.version == HttpRequest::Version::Http11;
    if ((is_stream && !is_chunked_) || !exchange_->request.keep_alive || is_leaving_) keeps_alive_ = false;
    const unsigned status = exchange_->status();
    const auto reason = boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(status));
    const int minor = exchange_->request.version == HttpRequest::Version::Http10 ? 0 : 1;
    std::string head =
        fmt::format("HTTP/1.{} {} {}\r\n", minor, status, std::string_view(reason.data(), reason.size()));
    for (const auto& [name, value] : exchange_->response_headers())
      head.append(name).append(": ").append(value).append("\r\n");
    if (is_chunked_) head += "Transfer-Encoding: chunked\r\n";
    return head + (keeps_alive_ ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n");
  }

  void append_body(std::string& bytes) {
    const std::string_view rest = exchange_->output().front();
    if (is_chunked_ && !is_in_chunk_) bytes += fmt::format("{:x}\r\n", rest.size());
    const std::string_view part = rest.substr(0, kWriteBytes);
    bytes += part;
    is_in_chunk_ = part.size() < rest.size();
    if (is_chunked_ && !is_in_chunk_) bytes += "\r\n";
    exchange_->consume_output(part.size());
  }

  SessionContext context_;
  Reservation memory_;
  State state_ = State::Idle;
  Instant idle_since_ = read_monotonic();
  std::string input_;
  std::optional<RequestReader> reader_;
  /// Set unless the state is Idle or Done.
  std::shared_ptr<Exchange> exchange_;
  bool has_input_ended_ = false;
  /// The next response is the last.
  bool is_leaving_ = false;
  bool keeps_alive_ = true;
  bool is_chunked_ = false;
  bool is_in_chunk_ = false;
};

}  // namespace

std::unique_ptr<Session> http1_session(SessionContext context) {
  return std::make_unique<Http1Session>(std::move(context));
}

}  // namespace pawl::real::http
