#include "sim/linux/net/tcp_connection.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

constexpr std::int64_t kNoTimer = INT64_MAX;
constexpr std::int64_t kSynTimeout = 1'000'000'000;
constexpr int kSynRetriesMax = 6;
constexpr std::int64_t kRetryTimeout = 200'000'000;
constexpr std::int64_t kRetryTimeoutMax = 120'000'000'000;
constexpr int kRetriesMax = 15;
/// A peer with a closed receive window is probed at least every 6.4 s, for as long as it responds.
constexpr int kProbeRetriesMax = 5;
constexpr std::int64_t kAcknowledgementDelay = 40'000'000;
/// How long a closed socket waits for the peer's end.
constexpr std::int64_t kOrphanTimeout = 60'000'000'000;
constexpr std::uint64_t kSegmentSizeMax = 64U << 10U;

}  // namespace

TcpConnection::TcpConnection(const Endpoint& self)
    : self_(self), state_(self.is_initiator ? State::SynSent : State::SynReceived) {}

void TcpConnection::write(std::string_view bytes) {
  PAWL_CHECK(!is_shut_down_);
  unacknowledged_ += bytes;
  written_ += bytes.size();
}

void TcpConnection::close() {
  if (state_ != State::Established || !inbox_.empty()) return abort();
  is_shut_down_ = true;
  is_orphan_ = true;
}

void TcpConnection::abort() {
  owes_reset_ = owes_reset_ || state_ != State::Closed;
  fail(ECONNRESET);
}

void TcpConnection::fail(int error) {
  if (std::exchange(state_, State::Closed) != State::Closed) error_ = error;
}

void TcpConnection::receive(Segment segment, std::int64_t now) {
  PAWL_CHECK(segment.sender.connection == self_.connection);
  if (state_ == State::Closed) return;
  heard_at_ = now;
  keepalive_probes_ = 0;
  if (segment.kind == Segment::Kind::Syn) return;
  if (segment.kind == Segment::Kind::Reset) {
    if (state_ == State::SynSent) return fail(ECONNREFUSED);
    take_bytes(std::move(segment), now);
    return fail(!has_peer_finished_ ? ECONNRESET : is_shut_down_ ? 0 : EPIPE);
  }
  if (std::exchange(state_, State::Established) != State::Established) {
    retries_ = 0;
    retry_at_ = kNoTimer;
  }
  if (segment.kind == Segment::Kind::SynAck || segment.is_probe) acknowledge_at_ = now;
  take_acknowledgement(segment);
  take_bytes(std::move(segment), now);
  if (is_orphan_ && !inbox_.empty()) abort();
}

void TcpConnection::take_acknowledgement(const Segment& segment) {
  PAWL_CHECK(segment.acknowledged <= written_ + 1);
  peer_limit_ = std::max(peer_limit_, segment.limit);
  if (segment.acknowledged > acknowledged_) {
    acknowledged_ = segment.acknowledged;
    sent_ = std::max(sent_, acknowledged_);
    unacknowledged_.erase(0, unacknowledged_.size() - (written_ - std::min(acknowledged_, written_)));
    retries_ = 0;
    retry_at_ = kNoTimer;
  } else if (acknowledged_ >= peer_limit_) {
    retries_ = std::min(retries_, kProbeRetriesMax);
  }
}

void TcpConnection::take_bytes(Segment segment, std::int64_t now) {
  if (segment.bytes.empty() && !segment.is_last) return;
  const bool is_expected = segment.offset == received_;
  Segment& known = early_[segment.offset];
  if (segment.bytes.size() >= known.bytes.size() && !known.is_last) known = std::move(segment);
  for (; !early_.empty() && early_.begin()->first <= received_; early_.erase(early_.begin())) {
    const Segment& next = early_.begin()->second;
    const std::uint64_t end = next.offset + next.bytes.size();
    if (end < received_) continue;
    inbox_.append(next.bytes, received_ - next.offset);
    received_ = end + (next.is_last ? 1 : 0);
    has_peer_finished_ = has_peer_finished_ || next.is_last;
  }
  const bool can_wait = is_expected && !has_peer_finished_ && received_ - told_received_ < kSegmentSizeMax;
  acknowledge_at_ = std::min(acknowledge_at_, can_wait ? now + kAcknowledgementDelay : now);
}

void TcpConnection::emit(std::int64_t now, std::vector<Segment>& out) {
  if (std::exchange(owes_reset_, false)) {
    // On a real path the reset would follow these bytes. Here it might overtake them.
    Segment& reset = add_segment(Segment::Kind::Reset, out);
    reset.offset = written_ - unacknowledged_.size();
    reset.bytes = unacknowledged_.substr(0, peer_limit_ - std::min(peer_limit_, reset.offset));
  }
  if (state_ == State::SynSent || state_ == State::SynReceived) return emit_handshake(now, out);
  const bool needs_probe = state_ == State::Established && check_timers(now);
  if (state_ == State::Closed) return;
  const std::size_t count = out.size();
  emit_bytes(out);
  const bool has_news = now >= acknowledge_at_ || own_limit() >= told_limit_ + kSegmentSizeMax;
  if (out.size() == count && (needs_probe || has_news))
    add_segment(Segment::Kind::Data, out).is_probe = needs_probe;
  if (is_all_acknowledged()) {
    if (is_shut_down_ && has_peer_finished_) fail(0);
  } else if (retry_at_ == kNoTimer) {
    plan_retry(now, std::min(kRetryTimeout << retries_, kRetryTimeoutMax));
  }
}

void TcpConnection::plan_retry(std::int64_t now, std::int64_t delay) {
  if (retries_ == 0) stuck_since_ = now;
  retry_at_ = now + delay;
  if (timeouts_.unacknowledged != 0 && state_ != State::SynReceived)
    retry_at_ = std::clamp(stuck_since_ + timeouts_.unacknowledged, now + 1, retry_at_);
}

bool TcpConnection::is_stuck_too_long(std::int64_t now) const {
  return timeouts_.unacknowledged != 0 && now - stuck_since_ >= timeouts_.unacknowledged;
}

/// TCP_USER_TIMEOUT takes the place of the number of probes, but at least one is sent.
bool TcpConnection::has_probed_enough() const {
  if (timeouts_.unacknowledged == 0) return keepalive_probes_ >= timeouts_.keepalive_count;
  return keepalive_probes_ > 0 && idle_deadline() - heard_at_ >= timeouts_.unacknowledged;
}

void TcpConnection::emit_handshake(std::int64_t now, std::vector<Segment>& out) {
  if (now < retry_at_) return;
  if (retries_ > kSynRetriesMax || (self_.is_initiator && retries_ > 0 && is_stuck_too_long(now)))
    return fail(ETIMEDOUT);
  add_segment(self_.is_initiator ? Segment::Kind::Syn : Segment::Kind::SynAck, out);
  plan_retry(now, kSynTimeout << retries_);
  ++retries_;
}

/// Returns whether the peer must be made to answer.
bool TcpConnection::check_timers(std::int64_t now) {
  if (now >= retry_at_) {
    if (is_stuck_too_long(now) || ++retries_ > kRetriesMax) fail(ETIMEDOUT);
    sent_ = acknowledged_;
    retry_at_ = kNoTimer;
    return true;
  }
  if (now < idle_deadline()) return false;
  // After a pause several probes may be overdue, and the peer must have time to answer this one.
  heard_at_ += now - idle_deadline();
  if (is_orphan_ || has_probed_enough()) fail(ETIMEDOUT);
  ++keepalive_probes_;
  return true;
}

void TcpConnection::emit_bytes(std::vector<Segment>& out) {
  while (sent_ <= written_) {
    cuts_.erase(cuts_.begin(), cuts_.upper_bound(sent_));
    const std::uint64_t end = cuts_.empty() ? written_ : std::min(written_, *cuts_.begin());
    const std::uint64_t size =
        std::min({end - sent_, peer_limit_ - std::min(peer_limit_, sent_), kSegmentSizeMax});
    const bool is_last = is_shut_down_ && sent_ + size == written_;
    if (size == 0 && !is_last) return;
    Segment& segment = add_segment(Segment::Kind::Data, out);
    segment.bytes = unacknowledged_.substr(unacknowledged_.size() - (written_ - sent_), size);
    segment.is_last = is_last;
    sent_ += size + (is_last ? 1 : 0);
  }
}

Segment& TcpConnection::add_segment(Segment::Kind kind, std::vector<Segment>& out) {
  told_received_ = received_;
  told_limit_ = own_limit();
  acknowledge_at_ = kNoTimer;
  return out.emplace_back(Segment{
      .kind = kind, .sender = self_, .offset = sent_, .acknowledged = told_received_, .limit = told_limit_});
}

std::int64_t TcpConnection::idle_deadline() const {
  if (state_ != State::Established || !is_all_acknowledged()) return kNoTimer;
  if (is_orphan_) return heard_at_ + kOrphanTimeout;
  if (timeouts_.keepalive_idle == 0) return kNoTimer;
  return heard_at_ + timeouts_.keepalive_idle + keepalive_probes_ * timeouts_.keepalive_interval;
}

std::int64_t TcpConnection::deadline() const {
  return state_ == State::Closed ? kNoTimer : std::min({retry_at_, acknowledge_at_, idle_deadline()});
}

}  // namespace pawl::sim::external
