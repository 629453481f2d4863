#pragma once
// One end of a TCP connection: handshake, retransmission, flow control and keepalive, with Linux's default
// timeouts. It does no I/O. Times are nanoseconds.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/net/segment.h"

namespace pawl::sim::external {

struct TcpTimeouts {
  /// 0: no keepalive.
  std::int64_t keepalive_idle = 0;
  std::int64_t keepalive_interval = 0;
  int keepalive_count = 0;
  /// TCP_USER_TIMEOUT; 0: none.
  std::int64_t unacknowledged = 0;
};

class TcpConnection {
 public:
  enum class State : std::uint8_t { SynSent, SynReceived, Established, Closed };
  /// Each end buffers so many bytes in each direction.
  static constexpr std::uint64_t kWindow = 256U << 10U;

  explicit TcpConnection(const Endpoint& self);

  const Endpoint& self() const { return self_; }
  State state() const { return state_; }
  /// Why it is closed, as an errno; 0 after an orderly end.
  int error() const { return error_; }
  void set_timeouts(const TcpTimeouts& timeouts) { timeouts_ = timeouts; }

  // The program's side.
  bool has_room() const { return unacknowledged_.size() < kWindow; }
  void write(std::string_view bytes);
  /// The offset of the next byte that write() gets.
  std::uint64_t written() const { return written_; }
  /// The offsets at which a segment is to end, although more bytes follow. Each is used once.
  std::set<std::uint64_t>& cuts() { return cuts_; }
  void shut_down() { is_shut_down_ = true; }
  /// Nobody reads any more. What was written is still sent.
  void close();
  /// Closes at once, and resets the peer.
  void abort();
  /// Closes without a word to the peer.
  void fail(int error);
  /// In order, and not yet consumed.
  const std::string& inbox() const { return inbox_; }
  void consume(std::size_t size) { inbox_.erase(0, size); }
  /// The peer's stream ends after inbox().
  bool has_peer_finished() const { return has_peer_finished_; }

  // The network's side.
  void receive(Segment segment, std::int64_t now);
  /// Appends the segments that are due.
  void emit(std::int64_t now, std::vector<Segment>& out);
  /// When emit() has something to do by itself; INT64_MAX if never. After an emit() it lies in the future.
  std::int64_t deadline() const;

 private:
  bool is_all_acknowledged() const { return acknowledged_ == written_ + (is_shut_down_ ? 1 : 0); }
  std::uint64_t own_limit() const { return received_ - inbox_.size() + kWindow; }
  std::int64_t idle_deadline() const;
  void take_acknowledgement(const Segment& segment);
  void take_bytes(Segment segment, std::int64_t now);
  void emit_handshake(std::int64_t now, std::vector<Segment>& out);
  void plan_retry(std::int64_t now, std::int64_t delay);
  bool is_stuck_too_long(std::int64_t now) const;
  bool has_probed_enough() const;
  bool check_timers(std::int64_t now);
  void emit_bytes(std::vector<Segment>& out);
  Segment& add_segment(Segment::Kind kind, std::vector<Segment>& out);

  Endpoint self_;
  State state_;
  TcpTimeouts timeouts_;
  int error_ = 0;
  bool owes_reset_ = false;
  bool is_orphan_ = false;

  /// acknowledged_ <= sent_ <= written_ + 1. `unacknowledged_` holds the last bytes before written_.
  std::uint64_t acknowledged_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t written_ = 0;
  std::string unacknowledged_;
  std::set<std::uint64_t> cuts_;
  std::uint64_t peer_limit_ = kWindow;
  bool is_shut_down_ = false;
  std::int64_t retry_at_ = 0;
  int retries_ = 0;
  std::int64_t stuck_since_ = 0;

  std::uint64_t received_ = 0;
  std::string inbox_;
  /// Segments that have overtaken others, by offset.
  std::map<std::uint64_t, Segment> early_;
  bool has_peer_finished_ = false;
  std::uint64_t told_received_ = 0;
  std::uint64_t told_limit_ = kWindow;
  std::int64_t acknowledge_at_ = INT64_MAX;
  std::int64_t heard_at_ = 0;
  int keepalive_probes_ = 0;
};

}  // namespace pawl::sim::external
