#include "sim/programs/requests/conversation.h"

#include <fmt/format.h>

#include <algorithm>

#include <fmt/format.h>

#include <algorithm>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// A longer message is read as turns.
constexpr std::size_t kMessageSizeMax = 32U << 20U;
/// Of a request, where a segment refers to it.
constexpr std::size_t kReferenceSize = 80;

Side side_of(const Segment& segment) { return segment.sender.is_initiator ? Side::Client : Side::Server; }

bool is_of_stream(const Segment& segment) {
  return segment.kind == Segment::Kind::Data || segment.kind == Segment::Kind::Reset;
}

struct KnownProtocol {
  Match (*match)(Side, std::string_view);
  std::unique_ptr<Protocol> (*make)();
};

constexpr auto kKnownProtocols = std::to_array<KnownProtocol>({{match_http, make_http},
                                                               {match_http2, make_http2},
                                                               {match_postgres, make_postgres},
                                                               {match_mysql, make_mysql},
                                                               {match_redis, make_redis},
                                                               {match_amqp, make_amqp},
                                                               {match_tls, make_turns}});

Side other_side(Side side) { return side == Side::Client ? Side::Server : Side::Client; }

void trim_end(std::string& text) { text.erase(text.find_last_not_of(' ') + 1); }

}  // namespace

void Conversation::add(Side side, std::uint64_t offset, std::string_view bytes, bool is_last) {
  ByteStream& stream = stream_of(side);
  const std::uint64_t known = stream.offset + stream.unread.size();
  if (offset > known) return;
  if (known - offset < bytes.size()) stream.unread += bytes.substr(known - offset);
  stream.has_ended = stream.has_ended || is_last;
}

/// Returns false while the bytes so far fit several protocols.
bool Conversation::choose_protocol(Side side) {
  const ByteStream& stream = stream_of(side);
  if (stream.unread.empty()) return false;
  bool needs_more = false;
  for (const auto& [match, make] : kKnownProtocols) {
    const Match found = match(side, stream.unread);
    needs_more = needs_more || found == Match::NeedsMore;
    if (found != Match::Yes) continue;
    protocol_ = make();
    is_encrypted_ = match == match_tls;
    is_readable_ = !is_encrypted_;
    return true;
  }
  // Only in HTTP/2 do both sides begin at once.
  const std::string& other = stream_of(other_side(side)).unread;
  const bool may_wait = other.empty() || (match_http2(side, stream.unread) != Match::No &&
                                          match_http2(other_side(side), other) != Match::No);
  if (needs_more && may_wait && !stream.has_ended) return false;
  protocol_ = make_turns();
  return true;
}

void Conversation::read(Side side) {
  if (!protocol_) {
    if (!choose_protocol(side)) return;
    // The other side's bytes came first.
    if (!stream_of(other_side(side)).unread.empty()) read(other_side(side));
  }
  ByteStream& stream = stream_of(side);
  std::string_view rest = stream.unread;
  for (std::size_t used = 1; used > 0 && !rest.empty(); rest.remove_prefix(used)) {
    used = read_message(side, rest);
    take_news(side, rest.substr(0, used), stream.offset + used - 1);
    stream.offset += used;
  }
  stream.unread.erase(0, stream.unread.size() - rest.size());
  if (!stream.has_ended || std::exchange(stream.has_read_end, true)) return;
  protocol_->end(side, transcript_);
  take_news(side, {}, stream.offset);
}

std::size_t Conversation::read_message(Side side, std::string_view bytes) {
  try {
    const std::size_t used = protocol_->read(side, bytes, transcript_);
    if (used == 0 && bytes.size() > kMessageSizeMax) throw OtherProtocol{};
    return used;
  } catch (const OtherProtocol&) {
    protocol_ = make_turns();
    is_readable_ = false;
    if (const auto awaited = transcript_.awaited()) awaited->result = CallResult::Untold;
    return protocol_->read(side, bytes, transcript_);
  }
}

void Conversation::take_news(Side side, std::string_view message, std::uint64_t last) {
  ByteStream& stream = stream_of(side);
  Transcript::News news = transcript_.take_news();
  std::ranges::move(news.requests, std::back_inserter(requests_));
  for (auto& exchange : news.begun_replies) begun_replies_.emplace_back(stream.offset, std::move(exchange));
  for (auto& exchange : news.ended_replies) ended_replies_.emplace_back(last, std::move(exchange));
  if (news.frame && !stream_delay_) stream_delay_ = std::make_shared<StreamDelay>();
  if (stream_delay_ && side == Side::Server && !message.empty())
    stream_delay_->add_frame(stream.offset, message,
                             std::move(news.frame).value_or(Transcript::StreamFrame{}));
  if (number_ == 0) return;
  for (Transcript::Piece& piece : news.pieces) {
    transcript_.secrets().add_fields(piece.text);
    stream.notes.push_back({stream.offset + message.size(), std::move(piece)});
  }
}

void Conversation::label(Segment& segment) {
  ByteStream& stream = stream_of(side_of(segment));
  const std::uint64_t end = segment.offset + segment.bytes.size();
  if (end <= stream.sent && !segment.is_last) return;
  Segment::Label& label = segment.label;
  label.is_new = std::exchange(stream.sent, std::max(stream.sent, end)) < end;
  std::shared_ptr<Exchange> last;
  for (; !stream.notes.empty() && stream.notes.front().end <= end; stream.notes.pop_front()) {
    const Transcript::Piece& piece = stream.notes.front().piece;
    if (label.text.size() > kPayloadSizeMax) continue;
    if (label.text.empty()) {
      if (piece.exchange && (side_of(segment) == Side::Server || !piece.is_first))
        label.request = piece.exchange->summary(kReferenceSize);
      if (!piece.is_first) label.text = "... ";
    } else if (piece.exchange != last || !last) {
      trim_end(label.text);
      label.text += " | ";
    }
    if (const auto number = piece.exchange ? piece.exchange->transaction : std::nullopt)
      label.transaction =
          fmt::format("connection {}, {}", number_,
                      number == 0 ? "no transaction" : fmt::format("transaction {}", *number));
    label.text += piece.text;
    last = piece.exchange;
  }
  trim_end(label.text);
}

ArrivedReplies Conversation::arrive(std::uint64_t begin, std::uint64_t end) {
  if (stream_delay_) stream_delay_->forget_before(arrived_);
  early_ranges_[begin] = std::max(early_ranges_[begin], end);
  for (auto it = early_ranges_.begin(); it != early_ranges_.end() && it->first <= arrived_;
       it = early_ranges_.erase(it))
    arrived_ = std::max(arrived_, it->second);
  const auto take = [&](Replies& replies) {
    std::vector<std::shared_ptr<Exchange>> taken;
    for (; !replies.empty() && replies.front().first < arrived_; replies.pop_front())
      taken.push_back(std::move(replies.front().second));
    return taken;
  };
  return {take(begun_replies_), take(ended_replies_)};
}

void Conversations::open(std::uint64_t connection) {
  if (!all_.contains(connection))
    all_.try_emplace(connection, labels_segments_ ? ++opened_count_ : 0, secrets_);
}

Conversation* Conversations::find(std::uint64_t connection) {
  const auto found = all_.find(connection);
  return found == all_.end() ? nullptr : &found->second;
}

std::vector<SentRequest> Conversations::on_sent(std::span<Segment> segments) {
  std::vector<SentRequest> begun;
  if (all_.empty()) return begun;
  const auto conversation_of = [&](const Segment& segment) {
    return is_of_stream(segment) ? find(segment.sender.connection) : nullptr;
  };
  // Other traffic is known by its whole writes, however TCP has split them.
  for (const Segment& segment : segments)
    if (Conversation* const conversation = conversation_of(segment))
      conversation->add(side_of(segment), segment.offset, segment.bytes, segment.is_last);
  for (Segment& segment : segments) {
    Conversation* const conversation = conversation_of(segment);
    if (conversation == nullptr) continue;
    const Side side = side_of(segment);
    if (!segment.bytes.empty() || segment.is_last) {
      conversation->read(side);
      if (labels_segments_) conversation->label(segment);
    }
    for (std::shared_ptr<Exchange>& exchange : conversation->take_requests())
      if (side == Side::Client) begun.push_back({segment.sender, std::move(exchange)});
    // What a server has sent before its reset can still arrive.
    const bool is_reset = segment.kind == Segment::Kind::Reset &&
                          (side == Side::Client || !conversation->has_replies_under_way());
    if (is_reset || (segment.is_last && conversation->is_over())) all_.erase(segment.sender.connection);
  }
  return begun;
}

ArrivedReplies Conversations::on_arrival(const Segment& segment) {
  Conversation* const conversation =
      is_of_stream(segment) && side_of(segment) == Side::Server ? find(segment.sender.connection) : nullptr;
  if (conversation == nullptr) return {};
  ArrivedReplies arrived;
  if (!segment.bytes.empty() || segment.is_last)
    arrived = conversation->arrive(segment.offset,
                                   segment.offset + segment.bytes.size() + (segment.is_last ? 1 : 0));
  if (segment.kind == Segment::Kind::Reset || conversation->is_over()) all_.erase(segment.sender.connection);
  return arrived;
}

}  // namespace pawl::sim::external
