#pragma once
// The socket of one Redis client: bounded buffers, deadlines, and a close that lets the last answer arrive.
// Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "core/base/time.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/session.h"
#include "real/net/outbox.h"

namespace pawl::real::resp {

class Connection final : public Touched, public std::enable_shared_from_this<Connection> {
 public:
  using Line = std::deque<std::shared_ptr<Connection>>;
  using Places = std::list<Connection*>;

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
    /// Each connection stands in one of these three. The longest idle first.
    Places by_idleness;
    /// Who would have given way, but has something to lose; in the order in which that was seen.
    Places spared;
    /// Who gives way once its answers have gone out.
    Places leaving;
    /// When the turn began.
    Instant now;
    /// When somebody who is not greedy last asked for something.
    Instant modest_at;
  };

  /// `closed` is called once, when the connection is over.
  Connection(tls::Stream stream, Asks& asks, std::uint64_t id, Surroundings& surroundings,
             std::function<void()> closed);

  void start() { read(); }
  /// At once, without a word.
  void close();
  /// Once all answers have gone out.
  void end() { session_->responder().end(); }

  /// Takes commands from what was received, as far as they can be taken now, and writes the answers that have
  /// come. `line` is where it stood.
  void work(const Line& line);
  /// Looks at the deadlines: half-sent commands, unread answers, clients that do not take their leave;
  /// and takes back what an idle one holds.
  void check_deadlines(Instant now);

  void touched() override;

  /// Whether more may be asked and answered here.
  bool is_open() const { return phase_ == Phase::Open; }
  bool is_idle() const { return session_->waiting_count() == 0 && outbox_.pending_bytes() == 0; }
  /// Whether to close it would take an answer from the client, or a place in line.
  bool has_something_to_lose();
  /// To the end of one of the lists of its surroundings.
  void move_to(Places& places);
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
  Places* places_;
  Places::iterator place_;  // in places_
  bool is_touched_ = false;
  std::function<void()> closed_;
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
  /// As the budget counts it.
  std::size_t held_bytes_ = 0;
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
