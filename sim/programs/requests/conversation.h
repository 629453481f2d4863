// Reads the requests and replies of TCP connections, and says what each segment carries.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "sim/linux/net/segment.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/stream_delay.h"

namespace pawl::sim::external {

/// What a segment brings the client.
struct ArrivedReplies {
  std::vector<std::shared_ptr<Exchange>> begun;
  /// The client now has all of these.
  std::vector<std::shared_ptr<Exchange>> ended;
};

/// One connection. Bytes are given with their offsets, and may be given again: first as a program is about to
/// write them, and then in each segment that carries them.
class Conversation {
 public:
  /// Labels call the connection by `number`. With 0, the segments get none.
  Conversation(std::uint64_t number, Secrets& secrets) : number_(number), transcript_(secrets) {}

  /// Ignores bytes after a gap. With `is_last`, that side sends nothing after them.
  void add(Side side, std::uint64_t offset, std::string_view bytes, bool is_last = false);
  void read(Side side);
  /// Those that read() has found since the last call.
  std::span<const std::shared_ptr<Exchange>> new_requests() const { return requests_; }
  std::vector<std::shared_ptr<Exchange>> take_requests() { return std::exchange(requests_, {}); }
  /// After read(), in the order in which the segments are sent.
  void label(Segment& segment);
  /// The client gets the server's stream between these offsets. The end of the stream takes one.
  ArrivedReplies arrive(std::uint64_t begin, std::uint64_t end);

  bool is_over() const { return streams_[0].has_ended && streams_[1].has_ended && !has_replies_under_way(); }
  bool has_replies_under_way() const { return !begun_replies_.empty() || !ended_replies_.empty(); }
  /// Whether a protocol other than turns reads it.
  bool is_readable() const { return is_readable_; }
  /// Whether the client has begun with TLS.
  bool is_encrypted() const { return is_encrypted_; }
  /// Null unless its protocol has independent streams.
  const std::shared_ptr<StreamDelay>& stream_delay() const { return stream_delay_; }

 private:
  struct Note {
    /// The offset after its bytes.
    std::uint64_t end = 0;
    Transcript::Piece piece;
  };
  struct ByteStream {
    /// That of the first byte of `unread`.
    std::uint64_t offset = 0;
    std::string unread;
    /// Segments have carried all before this offset.
    std::uint64_t sent = 0;
    std::deque<Note> notes;
    bool has_ended = false;
    bool has_read_end = false;
  };
  /// Each has the offset that the client must have got beyond.
  using Replies = std::deque<std::pair<std::uint64_t, std::shared_ptr<Exchange>>>;

  ByteStream& stream_of(Side side) { return streams_[static_cast<std::size_t>(side)]; }
  bool choose_protocol(Side side);
  std::size_t read_message(Side side, std::string_view bytes);
  /// `last` is the offset of the last thing that the news rest on.
  void take_news(Side side, std::string_view message, std::uint64_t last);

  std::uint64_t number_;
  std::array<ByteStream, 2> streams_;
  /// Null until the first bytes have shown it.
  std::unique_ptr<Protocol> protocol_;
  bool is_readable_ = false;
  bool is_encrypted_ = false;
  Transcript transcript_;
  std::vector<std::shared_ptr<Exchange>> requests_;
  Replies begun_replies_;
  Replies ended_replies_;
  /// The client has all of the server's stream before this offset, and the ranges beyond it that overtook
  /// others.
  std::uint64_t arrived_ = 0;
  std::map<std::uint64_t, std::uint64_t> early_ranges_;
  std::shared_ptr<StreamDelay> stream_delay_;
};

struct SentRequest {
  Endpoint sender;
  std::shared_ptr<Exchange> exchange;
};

/// The connections of a run that somebody wants to know about. The others cost a look into a map.
class Conversations {
 public:
  explicit Conversations(Secrets& secrets) : secrets_(secrets) {}

  /// The run has a trace, so the segments of all connections get labels.
  void label_segments() { labels_segments_ = true; }
  bool labels_segments() const { return labels_segments_; }

  void open(std::uint64_t connection);
  /// Null unless it is open.
  Conversation* find(std::uint64_t connection);

  /// Those that one host sends in one step. Returns the requests that begin in them.
  std::vector<SentRequest> on_sent(std::span<Segment> segments);
  ArrivedReplies on_arrival(const Segment& segment);

 private:
  Secrets& secrets_;
  bool labels_segments_ = false;
  std::uint64_t opened_count_ = 0;
  std::map<std::uint64_t, Conversation> all_;
};

}  // namespace pawl::sim::external
