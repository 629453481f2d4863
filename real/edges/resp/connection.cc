#include "real/edges/resp/connection.h"
#include "real/net/acceptor.h"

#include <fmt/format.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace pawl::real::resp {
namespace {

/// A client that is only connected costs this much, a busy one the second. The third holds the largest
/// command, and is given back behind it.
constexpr std::size_t kFirstBufferBytes = 4096;
constexpr std::size_t kBusyBufferBytes = 128U << 10U;
constexpr std::size_t kBufferBytesMax = kCommandBytesMax + 4096;
/// Who says nothing so long gives back a buffer that has grown.
constexpr Duration kBusyMax = seconds(2);
constexpr Duration kLingerMax = seconds(2);

/// Whether something stands still for longer than `max`. `is_pending`: there is something that could move.
template <class Watch>
bool is_overdue(Watch& watch, bool is_pending, std::uint64_t moved, Instant now, Duration max) {
  if (!is_pending || watch.since == kNever || watch.moved != moved) {
    watch = {.moved = moved, .since = is_pending ? now : kNever};
  }
  return is_pending && now - watch.since > max;
}

bool has_hung_up(int socket) {
  pollfd events{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return ::poll(&events, 1, 0) > 0;
}

}  // namespace

Connection::Connection(tls::Stream stream, Asks& asks, ConnectionTable& table, Surroundings& surroundings)
    : stream_(std::move(stream)),
      asks_(asks),
      surroundings_(surroundings),
      table_(table),
      session_(std::make_unique<Session>(asks, table.next_id(), outbox_.tail(), *this)),
      buffer_(kFirstBufferBytes, '\0'),
      began_(surroundings.now),
      heard_at_(surroundings.now) {
  session_->responder().access().set_address(remote_address(stream_.socket()));
  if (stream_.is_encrypted())
    session_->responder().access().set_certificate_name(stream_.identity().common_name);
  request_memory_.emplace(asks.budget().buffers().requests);
  response_memory_.emplace(asks.budget().buffers().responses);
  account();
}

void Connection::close() {
  if (phase_ == Phase::Closed) return;
  phase_ = Phase::Closed;
  session_->responder().close();
  session_->resume();
  request_memory_.reset();
  response_memory_.reset();
  stream_.close();
  table_.remove(*this);
}

void Connection::account() {
  if (phase_ == Phase::Closed) return;
  request_memory_->set(buffer_.size() + session_->request_bytes());
  response_memory_->set(outbox_.pending_bytes() + session_->response_bytes());
}

bool Connection::has_something_to_lose() {
  if (!is_idle() || !session_->responder().lock_places().empty()) return true;
  // What the kernel has not sent is lost, too, if the client says another word to a socket that is closed.
  int unsent = 0;
  return ::ioctl(stream_.socket().native_handle(), SIOCOUTQNSD, &unsent) == 0 && unsent > 0;
}

bool Connection::is_greedy() const {
  return is_waiting_for_room_ || session_->turn().is_wanted() || end_ - begin_ >= kFirstBufferBytes;
}

void Connection::touched() {
  if (std::exchange(is_touched_, true)) return;
  (is_greedy() ? surroundings_.greedy : surroundings_.waiting).push_back(shared_from_this());
}

ClientFacts Connection::facts() const {
  ClientFacts facts = session_->facts();
  boost::system::error_code ignored;
  const auto text = [](const boost::asio::ip::tcp::endpoint& endpoint) {
    return fmt::format("{}:{}", endpoint.address().to_string(), endpoint.port());
  };
  if (address_.empty()) {
    address_ = text(stream_.socket().remote_endpoint(ignored));
    local_address_ = text(stream_.socket().local_endpoint(ignored));
  }
  facts.address = address_;
  facts.local_address = local_address_;
  facts.age = surroundings_.now - began_;
  facts.idle = surroundings_.now - heard_at_;
  facts.received_bytes = end_ - begin_;
  facts.unsent_bytes = outbox_.pending_bytes();
  facts.held_bytes = request_memory_->bytes() + response_memory_->bytes();
  return facts;
}

void Connection::read() {
  if (is_reading_ || phase_ != Phase::Open || !make_room()) return;
  is_reading_ = true;
  stream_.async_read_some(
      boost::asio::buffer(buffer_.data() + end_, buffer_.size() - end_),
      [self = shared_from_this()](const boost::system::error_code& error, std::size_t bytes) {
        self->is_reading_ = false;
        if (self->phase_ == Phase::Closed) return;
        const bool is_open = self->phase_ == Phase::Open;
        if (is_open && error == boost::asio::error::eof) {
          self->on_end_of_input();
        } else if (is_open && error == boost::asio::error::operation_aborted) {
          if (self->begin_ == self->end_) std::string(kFirstBufferBytes, '\0').swap(self->buffer_);
          self->read();
          self->account();
        } else if (error) {
          self->close();
        } else if (!is_open) {
          self->discard();
        } else {
          self->on_read(bytes);
        }
      });
}

bool Connection::make_room() {
  const bool has_moved = begin_ > 0;
  if (has_moved) std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  if (has_moved && buffer_.size() > kBusyBufferBytes && end_ < kBusyBufferBytes) {
    buffer_.resize(kBusyBufferBytes);
    buffer_.shrink_to_fit();
  }
  // A full buffer without a whole command: the parser refuses the command before the buffer's limit is
  // reached.
  if (end_ < buffer_.size()) return true;
  const std::size_t wanted = std::min(2 * buffer_.size(), kBufferBytesMax);
  if (!asks_.budget().has_room_for_request(wanted)) {
    session_->refuse_for_room(buffer_);
    progress_ = Progress::NeedsAnswers;
    return false;
  }
  buffer_.resize(wanted);
  return true;
}

/// Commands are taken when all that is ready was received: then each client gets its share of the turn, and
/// the members of the cluster do not wait for them.
void Connection::on_read(std::size_t bytes) {
  end_ += bytes;
  was_filled_ = end_ == buffer_.size();
  table_.touch(*this);
  progress_ = Progress::NeedsAnswers;
  // The short end of a long pipeline is nobody else's.
  if (!std::exchange(was_greedy_, is_greedy()) && !was_greedy_) surroundings_.modest_at = surroundings_.now;
  touched();
}

/// A client that has shut down its half still reads: what it asked for is answered.
void Connection::on_end_of_input() {
  if (is_idle()) return close();
  session_->responder().lock_places().leave_all();
  session_->responder().end();
}

void Connection::consume() {
  const Consumed consumed = session_->consume(std::string_view(buffer_).substr(begin_, end_ - begin_));
  begin_ += consumed.bytes;
  commands_moved_ += consumed.bytes;
  progress_ = consumed.progress;
  if (consumed.bytes < Session::kBiteBytes || begin_ == end_ || progress_ != Progress::NeedsBytes) return;
  progress_ = Progress::NeedsAnswers;
  touched();
}

void Connection::work(const Line& line) {
  is_touched_ = false;
  if (phase_ != Phase::Open) return;
  if (&line == &surroundings_.greedy) session_->turn().grant();
  if (session_->turn().is_wanted()) touched();
  if (session_->responder().is_closing()) progress_ = Progress::Closing;
  flush();
  if (phase_ != Phase::Open) return;
  session_->resume();
  if (progress_ == Progress::NeedsAnswers) {
    heard_at_ = surroundings_.now;
    consume();
    // A pipeline that fills the buffer is read in larger pieces from now on.
    const bool is_more_wanted = was_filled_ && begin_ == end_ && buffer_.size() < kBusyBufferBytes;
    if (is_more_wanted && asks_.budget().has_room(2 * buffer_.size())) buffer_.resize(2 * buffer_.size());
    if (progress_ == Progress::NeedsBytes) read();
  }
  // Answers of its own come out at the turn's end, together with the others.
  if (progress_ == Progress::Closing) flush();
  account();
}

void Connection::flush() {
  if (is_waiting_for_room_ || phase_ != Phase::Open) return;
  const std::size_t before = outbox_.pending_bytes();
  if (outbox_.flush(stream_)) {
    close();
    return;
  }
  if (outbox_.pending_bytes() < before) ++answers_moved_;
  if (outbox_.pending_bytes() == 0) {
    if (progress_ == Progress::Closing && session_->waiting_count() == 0) linger();
    return;
  }
  is_waiting_for_room_ = true;
  stream_.socket().async_wait(boost::asio::ip::tcp::socket::wait_write,
                              [self = shared_from_this()](const boost::system::error_code& error) {
                                self->is_waiting_for_room_ = false;
                                if (!error) self->touched();
                              });
}

void Connection::linger() {
  phase_ = Phase::Lingering;
  stream_.shutdown_send();
  if (!is_reading_) discard();
}

void Connection::discard() {
  stream_.async_read_some(boost::asio::buffer(buffer_),
                          [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
                            if (self->phase_ != Phase::Lingering) return;
                            if (error) {
                              self->close();
                            } else {
                              self->discard();
                            }
                          });
}

/// Else some idle clients could keep the budget of all used up for ever.
void Connection::look_after_idle(Duration idle) {
  if (idle > surroundings_.patience.idle && !session_->subscriptions().follows_keys()) return close();
  if (idle > surroundings_.patience.unread) {
    session_->transactions().drop_large_transaction();
    account();
  }
  // The read that is under way ends, and begins again with a small buffer.
  boost::system::error_code ignored;
  const bool only_reads = is_reading_ && !is_waiting_for_room_ && begin_ == end_;
  if (idle > kBusyMax && only_reads && buffer_.size() > kFirstBufferBytes) stream_.socket().cancel(ignored);
}

void Connection::enforce_timeouts(Instant now) {
  if (phase_ == Phase::Lingering) {
    if (linger_until_ == kNever) linger_until_ = now + kLingerMax;
    if (now > linger_until_) close();
    return;
  }
  if (phase_ != Phase::Open) return;
  if (is_overdue(unread_, outbox_.pending_bytes() > 0, answers_moved_, now, surroundings_.patience.unread)) {
    close();
    return;
  }
  // Nothing is read while a command waits for a lock, so the end of the input would go unnoticed.
  LockPlaces& places = session_->responder().lock_places();
  if (!is_reading_ && !places.empty() && has_hung_up(stream_.socket().native_handle())) places.leave_all();
  if (is_idle()) look_after_idle(now - heard_at_);
  if (phase_ != Phase::Open) return;
  const bool is_half_sent = progress_ == Progress::NeedsBytes && begin_ < end_;
  // Each byte of a large command counts as progress, unless others wait for the memory that it holds.
  const bool counts_bytes = end_ - begin_ > kFirstBufferBytes && !asks_.budget().buffers().requests.is_full();
  const std::uint64_t moved = commands_moved_ + (counts_bytes ? end_ - begin_ : 0);
  if (is_overdue(half_sent_, is_half_sent, moved, now, surroundings_.patience.half_sent)) {
    session_->refuse("Protocol error: timed out waiting for the rest of the command");
    progress_ = Progress::Closing;
    flush();
  }
}

}  // namespace pawl::real::resp
