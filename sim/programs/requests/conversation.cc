#include "sim/programs/requests/conversation.h"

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

std::unique_ptr<Protocol> recognise(Side side, std::string_view bytes) {
  for (const auto attempt : {recognise_http, recognise_postgres, recognise_mysql, recognise_redis})
    if (auto protocol = attempt(side, bytes)) return protocol;
  return make_turns();
}

void trim_end(std::string& text) { text.erase(text.find_last_not_of(' ') + 1); }

}  // namespace

void Conversation::add(Side side, std::uint64_t offset, std::string_view bytes) {
  ByteStream& stream = stream_of(side);
  const std::uint64_t known = stream.offset + stream.unread.size();
  if (offset <= known && known - offset < bytes.size()) stream.unread += bytes.substr(known - offset);
}

std::vector<std::shared_ptr<Exchange>> Conversation::read(Side side) {
  ByteStream& stream = stream_of(side);
  std::vector<std::shared_ptr<Exchange>> begun;
  std::string_view rest = stream.unread;
  for (std::size_t used = 1; used > 0 && !rest.empty(); rest.remove_prefix(used)) {
    if (const auto awaited = transcript_.awaited(); side == Side::Server && awaited && awaited != answered_)
      replies_.emplace_back(stream.offset, answered_ = awaited);
    used = read_message(side, rest);
    stream.offset += used;
    for (Transcript::Piece& piece : transcript_.take_pieces()) {
      if (side == Side::Client && piece.is_first) begun.push_back(piece.exchange);
      if (labels_segments_) stream.notes.push_back({stream.offset, std::move(piece)});
    }
  }
  stream.unread.erase(0, stream.unread.size() - rest.size());
  return begun;
}

std::size_t Conversation::read_message(Side side, std::string_view bytes) {
  if (!protocol_) protocol_ = recognise(side, bytes);
  try {
    const std::size_t used = protocol_->read(side, bytes, transcript_);
    if (used == 0 && bytes.size() > kMessageSizeMax) throw OtherProtocol{};
    return used;
  } catch (const OtherProtocol&) {
    protocol_ = make_turns();
    return protocol_->read(side, bytes, transcript_);
  }
}

void Conversation::label(Segment& segment) {
  ByteStream& stream = stream_of(side_of(segment));
  const std::uint64_t end = segment.offset + segment.bytes.size();
  if (end <= stream.sent) return;
  stream.sent = end;
  Segment::Label& label = segment.label;
  label.is_new = true;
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
    label.text += piece.text;
    last = piece.exchange;
  }
  trim_end(label.text);
}

std::vector<std::shared_ptr<Exchange>> Conversation::take_replies(std::uint64_t end) {
  std::vector<std::shared_ptr<Exchange>> answered;
  for (; !replies_.empty() && replies_.front().first < end; replies_.pop_front())
    answered.push_back(std::move(replies_.front().second));
  return answered;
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
  // A protocol is recognised by a whole write, however TCP has split it.
  for (const Segment& segment : segments)
    if (Conversation* const conversation = conversation_of(segment))
      conversation->add(side_of(segment), segment.offset, segment.bytes);
  for (Segment& segment : segments) {
    Conversation* const conversation = conversation_of(segment);
    if (conversation == nullptr) continue;
    if (!segment.bytes.empty())
      for (std::shared_ptr<Exchange>& exchange : conversation->read(side_of(segment)))
        begun.push_back({segment.sender.connection, std::move(exchange)});
    if (!segment.bytes.empty() && labels_segments_) conversation->label(segment);
    if (segment.is_last) conversation->end(side_of(segment));
    if (segment.kind == Segment::Kind::Reset || conversation->is_over())
      all_.erase(segment.sender.connection);
  }
  return begun;
}

std::vector<std::shared_ptr<Exchange>> Conversations::on_arrival(const Segment& segment) {
  if (segment.kind != Segment::Kind::Data || segment.bytes.empty() || side_of(segment) != Side::Server)
    return {};
  Conversation* const conversation = find(segment.sender.connection);
  if (conversation == nullptr) return {};
  return conversation->take_replies(segment.offset + segment.bytes.size());
}

}  // namespace pawl::sim::external
