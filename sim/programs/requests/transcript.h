#pragma once
// What a protocol has read on one connection. It pairs the replies with the requests, in their order.

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

class Transcript {
 public:
  /// Text that a request or a reply has gained.
  struct Piece {
    /// Null for what a server sends unasked.
    std::shared_ptr<Exchange> exchange;
    std::string text;
    bool is_first = false;
  };

  // For the protocol. The texts are printable.
  void begin_request(RequestKind kind, std::string_view text, bool gets_reply = true);
  /// To the latest request.
  void add_to_request(std::string_view text);
  /// To the reply that is awaited. `separator` precedes the text unless that is the first.
  void add_to_reply(std::string_view text, std::string_view separator = "");
  void add_unasked(std::string_view text);
  void end_reply();
  /// Whether more text of the awaited reply would be dropped.
  bool is_reply_full() const { return awaited() && awaited()->reply.size() > kPayloadSizeMax; }
  /// Null before the first request.
  const std::shared_ptr<Exchange>& latest() const { return latest_; }
  /// The oldest request without a whole reply; null if there is none.
  std::shared_ptr<Exchange> awaited() const { return unanswered_.empty() ? nullptr : unanswered_.front(); }
  void forget_unanswered() { unanswered_.clear(); }

  std::vector<Piece> take_pieces() { return std::exchange(pieces_, {}); }

 private:
  void add(const std::shared_ptr<Exchange>& exchange, std::string& whole, std::string_view text);

  std::shared_ptr<Exchange> latest_;
  /// What a commit would be known by.
  std::shared_ptr<Exchange> uncommitted_;
  std::deque<std::shared_ptr<Exchange>> unanswered_;
  std::vector<Piece> pieces_;
};

}  // namespace pawl::sim::external
