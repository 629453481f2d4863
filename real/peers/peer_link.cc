#include "real/peers/peer_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <utility>

#include "core/identity/listening.h"
#include "real/net/acceptor.h"
#include "real/tls/credentials.h"
#include "real/tls/errors.h"

namespace pawl::real {
namespace {

constexpr std::chrono::milliseconds kBackoffMin{20};
constexpr std::chrono::milliseconds kBackoffMax{identity::kReconnectPauseMax.ns / milliseconds(1).ns};
/// A connection that is not there after so long is tried anew.
constexpr std::chrono::milliseconds kConnectMax{identity::kConnectTimeMax.ns / milliseconds(1).ns};
/// A connection that held so long was wanted by the other side. One of another cluster's, or a member that is
/// configured otherwise, closes it at once.
constexpr std::chrono::milliseconds kHeld{1000};
/// Frames beyond this are dropped: a member so far behind is served better by what comes later.
/// It has room for the default --waiting-mb of forwarded requests, and for a large entry of every group.
constexpr std::size_t kPendingBytesMax = 128U << 20U;

/// What waits for a connection that is on its way. Large frames hold entries, which are sent again anyway.
constexpr std::size_t kAheadBytesMax = 1U << 20U;

/// Whether the other machine itself says that no process is there; silence says nothing.
bool says_gone(const boost::system::error_code& error) {
  return error == boost::asio::error::eof || error == boost::asio::error::connection_reset ||
         error == boost::asio::error::connection_refused || error == boost::asio::error::broken_pipe;
}

}  // namespace

PeerLink::PeerLink(boost::asio::io_context& loop, NodeId member, Address address,
                   std::function<std::string()> greeting, const Log& log, std::function<void()> gone,
                   std::shared_ptr<tls::Credentials> tls)
    : who_(member.value),
      address_(std::move(address)),
      greeting_(std::move(greeting)),
      log_(log),
      gone_(std::move(gone)),
      resolver_(loop),
      tls_(std::move(tls)),
      stream_(tcp::socket(loop)),
      timer_(loop),
      backoff_(kBackoffMin) {}

void PeerLink::stop() {
  is_stopped_ = true;
  is_connected_ = false;
  timer_.cancel();
  resolver_.cancel();
  stream_.close();
}

/// The lookup has no timeout but the resolver's own, so a link never has more than one lookup thread.
void PeerLink::connect() {
  resolver_.start(address_, [self = shared_from_this()](const boost::system::error_code& error,
                                                        const NameLookup::Endpoints& found) {
    if (error) return self->on_connected(error);
    self->connect_to(found);
  });
}

void PeerLink::close_unless_connected_within(std::chrono::milliseconds timeout) {
  timer_.expires_after(timeout);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error || self->is_connected_) return;
    self->stream_.close();
  });
}

void PeerLink::connect_to(const NameLookup::Endpoints& endpoints) {
  close_unless_connected_within(kConnectMax);
  boost::asio::async_connect(
      stream_.socket(), endpoints,
      [self = shared_from_this()](const boost::system::error_code& error, const tcp::endpoint&) {
        self->on_connected(error);
      });
}

void PeerLink::on_connected(const boost::system::error_code& error) {
  if (is_stopped_) return;
  timer_.cancel();
  boost::system::error_code refused = error;
  if (!refused) stream_.socket().set_option(tcp::no_delay(true), refused);
  if (!refused) stream_.socket().non_blocking(true, refused);
  if (refused) {
    reconnect(refused);
    return;
  }
  end_when_silent(stream_.socket());
  const auto context = tls_ ? tls_->outgoing_context() : nullptr;
  if (!context) return on_established();
  close_unless_connected_within(tls::kHandshakeTimeout);
  stream_.connect_tls(*context, tls::Protocol::Peer, address_.host,
                      [self = shared_from_this()](boost::system::error_code failed) {
                        if (failed == boost::asio::error::operation_aborted)
                          failed = boost::asio::error::timed_out;
                        if (failed) return self->reconnect(failed);
                        self->on_established();
                      });
}

void PeerLink::on_established() {
  is_connected_ = true;
  if (!is_unwanted_) {
    log_.info("connected to peer peer={} address={}", who_, text_of(address_));
    has_complained_ = false;
  }
  timer_.expires_after(kHeld);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled && self->is_connected_) self->on_held();
  });
  outbox_.add(greeting_());
  for (const std::string& frame : ahead_) outbox_.add(frame);
  drop_ahead();
  watch();
  flush();
}

void PeerLink::drop_ahead() {
  ahead_.clear();
  ahead_bytes_ = 0;
}

void PeerLink::on_held() {
  if (is_unwanted_) log_.info("connected to peer peer={} address={}", who_, text_of(address_));
  is_held_ = true;
  is_unwanted_ = false;
  has_complained_ = false;
  backoff_ = kBackoffMin;
}

void PeerLink::send(const std::vector<std::string>& frames) {
  if (!is_connected_) return keep_ahead(frames);
  for (const std::string& frame : frames) {
    if (outbox_.pending_bytes() + frame.size() > kPendingBytesMax) break;
    outbox_.add(frame);
  }
  flush();
}

/// A node that has just started hears its leader before it can answer. What it has for it leaves with the
/// greeting: whoever brought a request there would wait for nothing.
void PeerLink::keep_ahead(const std::vector<std::string>& frames) {
  for (const std::string& frame : frames) {
    if (ahead_bytes_ + frame.size() > kAheadBytesMax) continue;
    ahead_bytes_ += frame.size();
    ahead_.push_back(frame);
  }
}

void PeerLink::flush() {
  if (is_waiting_for_room_ || !is_connected_) return;
  if (const auto error = outbox_.flush(stream_)) {
    reconnect(error);
    return;
  }
  if (outbox_.pending_bytes() == 0) return;
  is_waiting_for_room_ = true;
  stream_.socket().async_wait(tcp::socket::wait_write,
                              [self = shared_from_this()](const boost::system::error_code& error) {
                                self->is_waiting_for_room_ = false;
                                if (!error) self->flush();
                              });
}

/// The other side never sends here; a read that ends tells that the connection is gone.
void PeerLink::watch() {
  stream_.async_read_some(boost::asio::buffer(unwanted_),
                          [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
                            if (self->is_stopped_ || error == boost::asio::error::operation_aborted) return;
                            if (error) {
                              self->reconnect(error);
                            } else {
                              self->watch();
                            }
                          });
}

void PeerLink::reconnect(const boost::system::error_code& error) {
  if (is_stopped_) return;
  was_refused_ = error == boost::asio::error::connection_refused;
  if (says_gone(error)) gone_();
  if (is_stopped_) return;
  const bool is_cut_short = is_connected_ && !is_held_;
  // A peer that crashes also ends a new connection, but does not accept the next one.
  const bool was_rejected = std::exchange(is_rejected_, is_cut_short && is_unwanted_);
  is_unwanted_ = is_cut_short;
  if (!has_complained_ || (is_rejected_ && !was_rejected) ||
      (tls::is_tls_error(error) && error != logged_error_))
    complain(error);
  is_connected_ = false;
  is_held_ = false;
  stream_.close();
  outbox_.clear();
  drop_ahead();
  timer_.expires_after(backoff_);
  backoff_ = std::min(backoff_ * 2, kBackoffMax);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled && !self->is_stopped_) self->connect();
  });
}

void PeerLink::complain(const boost::system::error_code& error) {
  const std::string_view what = !is_connected_ ? "cannot reach peer"
                                : is_rejected_ ? "rejected by peer"
                                               : "lost connection to peer";
  log_.warn("{}: retrying{} peer={} address={} error={}", what, is_rejected_ ? " (see the peer's log)" : "",
            who_, text_of(address_), error.message());
  has_complained_ = true;
  logged_error_ = error;
}

}  // namespace pawl::real
