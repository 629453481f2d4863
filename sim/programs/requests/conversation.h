#pragma once
// Reads the requests and replies of TCP connections, and says what each segment carries.

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/net/segment.h"
#include "sim/programs/requests/protocol.h"

namespace pawl::sim::external {

/// One connection. Bytes are given with their offsets, and may be given again: first as a program is about to
/// write them, and then in each segment that carries them.
class Conversation {
 public:
  explicit Conversation(bool labels_segments) : labels_segments_(labels_segments) {}

  /// Ignores bytes after a gap.
  void add(Side side, std::uint64_t offset, std::string_view bytes);
  /// Reads what was added. Returns the requests that have begun.
  std::vector<std::shared_ptr<Exchange>> read(Side side);
  /// After read(), in the order in which the segments are sent.
  void label(Segment& segment);
  /// The client gets the server's bytes up to this offset. Returns the requests whose replies begin in them.
  std::vector<std::shared_ptr<Exchange>> take_replies(std::uint64_t end);

  void end(Side side) { stream_of(side).has_ended = true; }
  bool is_over() const { return streams_[0].has_ended && streams_[1].has_ended && replies_.empty(); }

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
  };

  ByteStream& stream_of(Side side) { return streams_[static_cast<std::size_t>(side)]; }
  std::size_t read_message(Side side, std::string_view bytes);

  bool labels_segments_;
  std::array<ByteStream, 2> streams_;
  /// Null before the first bytes.
  std::unique_ptr<Protocol> protocol_;
  Transcript transcript_;
  /// The offsets at which the replies begin that have not reached the client.
  std::deque<std::pair<std::uint64_t, std::shared_ptr<Exchange>>> replies_;
  /// The latest that was among them.
  std::shared_ptr<Exchange> answered_;
};

struct SentRequest {
  std::uint64_t connection = 0;
  std::shared_ptr<Exchange> exchange;
};

/// The connections of a run that somebody wants to know about. The others cost a look into a map.
class Conversations {
 public:
  /// The run has a trace, so the segments of all connections get labels.
  void label_segments() { labels_segments_ = true; }
  bool labels_segments() const { return labels_segments_; }
  void open(std::uint64_t connection) { all_.try_emplace(connection, labels_segments_); }
  /// Null unless it is open.
  Conversation* find(std::uint64_t connection);
  /// Those that one host sends in one step. Returns the requests that begin in them and were not read before.
  std::vector<SentRequest> on_sent(std::span<Segment> segments);
  /// The requests whose replies begin to reach the client with this segment.
  std::vector<std::shared_ptr<Exchange>> on_arrival(const Segment& segment);

 private:
  bool labels_segments_ = false;
  std::map<std::uint64_t, Conversation> all_;
};

}  // namespace pawl::sim::external
