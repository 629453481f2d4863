#pragma once
// One HTTP request and its response, as buffers between a connection and an adapter.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "real/edges/http/port.h"

namespace pawl::real::http {

/// See core/identity/succession.h.
inline constexpr const char* kMarkHeader = "pawl-mark";

class InputBuffer {
 public:
  explicit InputBuffer(Budget& budget) : memory_(budget) {}

  std::string_view view() const { return std::string_view(bytes_).substr(start_); }
  void append(std::string bytes);
  void consume(std::size_t count);
  std::string take();
  bool fits() const { return memory_.fits(); }

 private:
  std::string bytes_;
  std::size_t start_ = 0;
  Reservation memory_;
};

/// Keeps each write apart, because some clients expect one message in each HTTP/1 chunk.
class OutputBuffer {
 public:
  explicit OutputBuffer(Budget& budget) : memory_(budget) {}

  /// What is left of the first write.
  std::string_view front() const;
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  void append(std::string bytes);
  /// At most the size of front().
  void consume(std::size_t count);
  void clear();

 private:
  std::vector<std::string> writes_;
  std::size_t first_ = 0;
  std::size_t offset_ = 0;
  std::size_t size_ = 0;
  Reservation memory_;
};

/// As ConnectionTable::begin_watch() and end_watch(), for one connection.
class WatchCounter {
 public:
  virtual std::string begin_watch() = 0;
  virtual void end_watch() = 0;

 protected:
  ~WatchCounter() = default;
};

class Exchange {
 public:
  /// `wake` tells the connection that there is more to do. Neither it nor `watches` is used after close().
  Exchange(Port& shared, tls::Identity client, std::function<void()> wake, WatchCounter* watches = nullptr);

  // For the adapter. Its writes do nothing unless the exchange is open.

  /// Neither finished nor canceled.
  bool is_open() const { return wake_ && !is_finished_; }
  /// Waits until the whole body is in `input`. False if the request was refused or canceled.
  Task<bool> read_body(std::uint64_t limit);
  /// For an adapter that reads a stream of messages: it has taken all that it can, and lets the client send
  /// more. The client's time runs if a message is due.
  void await_input(bool is_due);
  /// It has taken a message, and may leave the next ones waiting.
  void pause_input();
  bool has_input_ended() const { return has_input_ended_; }
  /// Input was discarded for lack of memory.
  bool has_overflowed() const { return has_overflowed_; }

  /// While the exchange is open, its connection is not evicted. Returns why there is no room, or nothing.
  std::string begin_watch();

  void respond(HttpResponse response);
  void refuse(const Refusal& refusal) { respond(port.adapter.refusal(refusal)); }
  /// Begins a response of unknown length. `heartbeat` is written whenever it has been silent for a while.
  void begin(HttpResponse head, std::string_view heartbeat = {});
  void write(std::string bytes);
  void finish(Fields trailers = {});
  bool has_response() const { return head_.has_value(); }
  /// A stream must wait before it writes more.
  bool is_congested() const;
  const OutputBuffer& output() const { return output_; }

  // For the connection.

  /// Call it when the request's head is complete.
  void end_head();
  /// Whether to send 100 Continue now. True at most once.
  bool take_continue();
  void receive(std::string bytes);
  void end_input();
  /// The received bytes for which the client may now send further ones.
  std::size_t take_credit();
  /// Set once the adapter wants the body.
  std::optional<std::uint64_t> body_limit() const { return body_limit_; }
  unsigned status() const { return head_->status; }
  /// Call it before any output is consumed.
  Fields response_headers() const;
  bool has_known_length() const { return has_known_length_; }
  const Fields& trailers() const { return trailers_; }
  void consume_output(std::size_t count);
  void discard_output() { output_.clear(); }
  bool is_finished() const { return is_finished_; }
  /// The client does not complete its request.
  bool is_input_overdue(Instant now) const;
  /// The client does not read the response. `other_progress`: when it last read what the response waits
  /// behind.
  bool is_output_overdue(Instant now, Instant other_progress) const;
  void send_heartbeat_if_due(Instant now);
  void close();

  Port& port;
  const tls::Identity identity;
  HttpRequest request;
  InputBuffer input;
  /// The cluster's mark, for the header of any response; empty for none.
  std::string mark;
  /// Notified when input arrives, output leaves, the port retires or the exchange closes.
  Signal changed;
  /// When the wait for the rest of the request began.
  Instant incomplete_since;
  /// When some of the body last arrived, or something that it may be queued behind.
  Instant input_moved_at;
  /// Of a gRPC call, which the connection ends then.
  Instant deadline = kNever;
  /// Whether an HTTP/1 client that closes its side of the connection cancels the request.
  bool is_canceled_by_end_of_input = false;

 private:
  std::optional<Refusal> check_body(std::uint64_t limit) const;
  void end_watch();

  std::function<void()> wake_;
  WatchCounter* watches_;
  bool is_watch_ = false;
  std::optional<HttpResponse> head_;
  OutputBuffer output_;
  Fields trailers_;
  std::string_view heartbeat_;
  /// When output last began to wait, or moved.
  Instant output_moved_at_;
  std::optional<std::uint64_t> body_limit_;
  std::size_t credit_ = 0;
  bool wants_input_ = false;
  bool owes_continue_ = false;
  bool has_known_length_ = false;
  bool has_input_ended_ = false;
  bool has_overflowed_ = false;
  /// It has overflowed by its own size.
  bool is_input_too_large_ = false;
  bool is_finished_ = false;
};

Refusal buffers_full();
Refusal request_timed_out();

}  // namespace pawl::real::http
