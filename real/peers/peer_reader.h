#pragma once
// One incoming connection of a member: frames in, messages out. The first frame must be a greeting that says
// who sends; others of the same node may follow; whatever is not a sound frame of this cluster's protocol
// closes the connection. Belongs to the loop's thread.

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/wire/frame.h"
#include "real/net/wrong_port.h"
#include "real/tls/stream.h"

namespace pawl::real {

/// What a reader does with what it read.
struct PeerReaderSink {
  /// A member introduced itself. The error says why it is not listened to; the connection is closed.
  std::function<std::expected<void, std::string>(NodeId from, wire::Greeting greeting)> greeted;
  std::function<void(wire::ReceivedEnvelope)> received;
  /// Bytes keep arriving, and have ended in the middle of a frame since that time. Returns whether that
  /// counts as news.
  std::function<bool(Instant since)> is_receiving;
  /// The connection is over; `why` is empty if the other side just ended it.
  std::function<void(const std::string& remote, const std::string& why)> ended;
};

class PeerReader : public std::enable_shared_from_this<PeerReader> {
 public:
  /// `stream` does not block.
  PeerReader(tls::Stream stream, ClusterId cluster, PeerReaderSink sink);

  void start();
  void stop();
  /// Takes what has arrived, without waiting for the loop to come to it.
  void read_now();
  /// Closes the connection and says why.
  void end(const std::string& why);
  bool has_said_nonsense() const { return !problem_.empty(); }

 private:
  void await_bytes();
  void on_read(std::size_t bytes);
  /// False unless the other side is a gRPC or REST client, which is then told so.
  bool refuse_client();
  /// Takes one frame from the front of the buffer; false if none is whole. Sets problem_ if it is no good.
  bool take_frame();
  void take(const wire::FrameHeader& header, std::string_view payload);

  tls::Stream stream_;
  boost::asio::steady_timer timer_;
  ClusterId cluster_;
  PeerReaderSink sink_;
  std::string remote_;
  std::optional<NodeId> sender_;
  std::string problem_;
  std::optional<WrongPort> wrong_port_;
  std::string buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  /// Since when every read has ended in the middle of a frame, or that was last reported.
  Instant incomplete_since_ = kNever;
  bool has_ended_ = false;
};

}  // namespace pawl::real
