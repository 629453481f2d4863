#include "real/edges/etcd/port/http1.h"

#include <absl/strings/match.h>
#include <fmt/format.h>

#include "real/base/clock.h"
#include "real/edges/etcd/port/json_call.h"
#include "real/edges/rest/request_reader.h"
#include "real/edges/rest/responses.h"

namespace pawl::real::etcd {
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
    input_ += bytes;
    if (state_ == State::Idle && !input_.empty()) begin_request();
    if (state_ == State::Head) read_head();
    if (state_ == State::Body) read_body();
  }

  std::string produce() override {
    std::string bytes;
    if (std::exchange(owes_continue_, false)) bytes = "HTTP/1.1 100 Continue\r\n\r\n";
    if (state_ == State::Calling && (exchange_->is_finished() || !exchange_->output().empty()))
      bytes += response_head();
    if (state_ != State::Responding) return bytes;
    while (bytes.size() < kWriteBytes && !exchange_->output().empty()) append_body(bytes);
    if (!exchange_->is_finished() || !exchange_->output().empty()) return bytes;
    if (is_chunked_) bytes += "0\r\n\r\n";
    std::exchange(exchange_, nullptr)->close();
    state_ = keeps_alive_ ? State::Idle : State::Done;
    receive({});
    return bytes;
  }

  bool wants_input() const override { return !has_calls() || input_.size() < kPipelinedBytesMax; }
  bool has_calls() const override { return state_ == State::Calling || state_ == State::Responding; }
  bool is_done() const override { return state_ == State::Done; }

  void enforce_timeouts(Instant now) override {
    if (is_done() || !exchange_ || !exchange_->is_stalled(now)) return;
    if (!has_calls())
      return refuse(408, {Code::Canceled, "pawl: the request did not arrive within --http-seconds"});
    exchange_->close();
    state_ = State::Done;
    context_.wake();
  }

  void retire() override {
    keeps_alive_ = false;
    if (!has_calls()) state_ = State::Done;
  }

 private:
  enum class State : std::uint8_t { Idle, Head, Body, Calling, Responding, Done };

  void begin_request() {
    exchange_ = std::make_shared<Exchange>(context_.port, context_.wake);
    exchange_->certificate_name = context_.certificate_name;
    exchange_->incomplete_since = read_monotonic();
    reader_.emplace();
    state_ = State::Head;
  }

  void read_head() {
    rest::HttpRequest& request = exchange_->request;
    const auto has_head = reader_->read_head(input_, request);
    if (!has_head) return refuse_malformed(has_head.error().status);
    if (!*has_head) return;
    owes_continue_ =
        request.is_http_1_1 &&
        absl::EqualsIgnoreCase(std::string(request.header("expect").value_or("")), "100-continue");
    state_ = State::Body;
  }

  void read_body() {
    rest::HttpRequest& request = exchange_->request;
    const auto has_body = reader_->read_body(input_, kInputBytesMax, request);
    if (!has_body) return refuse_malformed(has_body.error().status);
    if (!*has_body) {
      memory_.set(reader_->body_bytes());
      if (!memory_.fits()) refuse(429, kTooManyRequests);
      return;
    }
    end_request(request.keep_alive);
    exchange_->receive(std::move(request.body));
    exchange_->end_input();
    serve_json(context_.port, exchange_);
  }

  void end_request(bool keeps_alive) {
    keeps_alive_ = keeps_alive;
    owes_continue_ = false;
    reader_.reset();
    memory_.set(0);
    exchange_->incomplete_since = kNever;
    state_ = State::Calling;
  }

  void refuse(unsigned http_status, const Status& status) {
    end_request(false);
    refuse_json(*exchange_, http_status, status);
  }

  void refuse_malformed(unsigned http_status) {
    constexpr KnownStatus kMalformed{Code::InvalidArgument, "pawl: malformed or unsupported HTTP request"};
    refuse(http_status, http_status == 413 || http_status == 431 ? kRequestTooLarge : kMalformed);
  }

  std::string response_head() {
    state_ = State::Responding;
    // In JSON, only the messages of a stream end with a line break.
    const bool is_stream =
        exchange_->content_type == "application/json" && exchange_->output().ends_with('\n');
    is_chunked_ = is_stream && exchange_->request.is_http_1_1;
    if (is_stream && !is_chunked_) keeps_alive_ = false;
    std::string head =
        rest::format_head({.status = exchange_->status, .content_type = exchange_->content_type});
    if (is_chunked_) head += "Transfer-Encoding: chunked\r\n";
    if (!is_stream) head += fmt::format("Content-Length: {}\r\n", exchange_->output().size());
    if (exchange_->request.method == "HEAD") exchange_->consume_output(exchange_->output().size());
    return head + (keeps_alive_ ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n");
  }

  /// Clients expect exactly one message in each chunk.
  void append_body(std::string& bytes) {
    std::string_view part = exchange_->output().substr(0, kWriteBytes);
    if (is_chunked_) {
      if (chunk_left_ == 0) {
        chunk_left_ = exchange_->output().find('\n') + 1;
        bytes += fmt::format("{:x}\r\n", chunk_left_);
      }
      part = part.substr(0, chunk_left_);
      chunk_left_ -= part.size();
    }
    bytes += part;
    if (is_chunked_ && chunk_left_ == 0) bytes += "\r\n";
    exchange_->consume_output(part.size());
  }

  SessionContext context_;
  Reservation memory_;
  State state_ = State::Idle;
  std::string input_;
  std::optional<rest::RequestReader> reader_;
  std::shared_ptr<Exchange> exchange_;
  std::size_t chunk_left_ = 0;
  bool owes_continue_ = false;
  bool keeps_alive_ = false;
  bool is_chunked_ = false;
};

}  // namespace

std::unique_ptr<Session> http1_session(SessionContext context) {
  return std::make_unique<Http1Session>(std::move(context));
}

}  // namespace pawl::real::etcd
