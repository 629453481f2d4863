#pragma once
// The socket of one Redis client: bounded buffers, deadlines, and a close that lets the last answer arrive.
// Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "real/edges/port/connection_table.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/session.h"
#include "real/net/outbox.h"

namespace pawl::real::resp {

class Connection final : public ClientConnection,
                         public Touched,
                         public std::enable_shared_from_this<Connection> {
 public:
  using Line = std::deque<std::shared_ptr<Connection>>;

  /// How long a client may take no byte of its answers, and how long it may ask nothing.
  struct Patience {
    Duration unread;
    Duration idle;
    /// For the rest of a command.
    Duration half_sent;
  };

  /// What the connections of one edge share.
  struct Surroundings {
    Patience patience;
    /// Who is to be worked on; each stands in one of them, once.
    Line waiting;
    /// Behind them: whoever has sent much more than it was answered, or does not read its answers.
    Line greedy;
    /// When the turn began.
    Instant now;
    /// When somebody who is not greedy last asked for something.
    Instant modest_at;
  };

  /// Add it to the table next.
  Connection(tls::Stream stream, Asks& asks, ConnectionTable& table, Surroundings& surroundings);

  void start() { read(); }
  /// At once, without a word.
  void close() override;
  /// Once all answers have gone out.
  void leave() override { session_->responder().end(); }
  bool may_be_cut_short() override { return !session_->pipeline().awaits_change(); }

  /// Takes commands from what was received, as far as they can be taken now, and writes the answers that have
  /// come. `line` is where it stood.
  void work(const Line& line);
  /// Looks at the deadlines: half-sent commands, unread answers, clients that do not take their leave;
  /// and takes back what an idle one holds.
  void enforce_timeouts(Instant now) override;

  void touched() override;
  std::string begin_watch() override { return table_.begin_watch(*this); }
  void end_watch() override { table_.end_watch(*this); }

  /// Whether more may be asked and answered here.
  bool is_open() const { return phase_ == Phase::Open; }
  bool is_idle() const { return session_->waiting_count() == 0 && outbox_.pending_bytes() == 0; }
  /// Whether to close it would take an answer from the client, or a place in line.
  bool has_something_to_lose() override;
  Session& session() { return *session_; }
  ClientFacts facts() const;

 private:
  enum class Phase : std::uint8_t {
    Open,
    Lingering,  ///< all is said; waits for the client to close, so that our last bytes are not thrown away
    Closed,
  };

  bool is_greedy() const;
  void read();
  void on_read(std::size_t bytes);
  void on_end_of_input();
  void look_after_idle(Duration idle);
  void consume();
  void flush();
  void linger();
  void discard();
  /// False: there is none, and the command that would need it is refused.
  bool make_room();
  void account();

  tls::Stream stream_;
  Asks& asks_;
  Surroundings& surroundings_;
  ConnectionTable& table_;
  bool is_touched_ = false;
  Phase phase_ = Phase::Open;
  Outbox outbox_;
  std::unique_ptr<Session> session_;
  /// Received bytes [begin_, end_) that are not yet taken.
  std::string buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  Progress progress_ = Progress::NeedsBytes;
  bool is_reading_ = false;
  bool is_waiting_for_room_ = false;
  bool was_filled_ = false;  // by the last read: there may be more
  bool was_greedy_ = false;  // at the last read
  /// Until it closes.
  std::optional<Reservation> request_memory_;
  std::optional<Reservation> response_memory_;
  /// Where it comes from and where it came to, once somebody has asked.
  mutable std::string address_;
  mutable std::string local_address_;
  Instant began_;
  Instant heard_at_;
  /// Counts what moved, so that deadlines see whether something did.
  std::uint64_t commands_moved_ = 0;
  std::uint64_t answers_moved_ = 0;
  struct Watch {
    std::uint64_t moved = 0;
    Instant since = kNever;
  };
  Watch half_sent_;
  Watch unread_;
  Instant linger_until_ = kNever;
};

}  // namespace pawl::real::resp
