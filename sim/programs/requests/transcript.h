// What a protocol has read on one connection. It pairs the replies with the requests.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/secrets.h"
#include "sim/programs/requests/exchange.h"

namespace pawl::sim::external {

class Transcript {
 public:
  using ExchangePtr = std::shared_ptr<Exchange>;
  /// Text that a request or a reply has gained.
  struct Piece {
    /// Null for what a server sends unasked.
    ExchangePtr exchange;
    std::string text;
    bool is_first = false;
  };
  /// A message of a server whose streams are independent.
  struct StreamFrame {
    /// Null if it belongs to the connection, whose stream is 0.
    ExchangePtr exchange{};
    std::uint64_t stream = 0;
    /// If not empty, these bytes mean the same and depend on no earlier message.
    std::string replacement{};
  };
  /// What the last message has brought.
  struct News {
    std::vector<Piece> pieces;
    std::vector<ExchangePtr> requests;
    std::vector<ExchangePtr> begun_replies;
    std::vector<ExchangePtr> ended_replies;
    std::optional<StreamFrame> frame;
  };
  enum class Reply : std::uint8_t { InOrder, ByReference, None };

  explicit Transcript(Secrets& secrets) : secrets_(secrets) {}

  // For the protocol. The texts are printable.
  ExchangePtr begin_request(RequestKind kind, std::string_view text, Reply reply = Reply::InOrder);
  /// For SQL.
  void begin_statement(RequestKind kind, std::string_view text, Reply reply = Reply::InOrder);
  /// The server begins this exchange by itself, and its text follows as a reply.
  static ExchangePtr begin_delivery(RequestKind kind);
  /// What the server says at the end of a reply.
  void set_transaction_state(bool is_open, bool commits_by_itself = true);
  /// To the latest request.
  void add_to_request(std::string_view text) { add_to_request(latest_, text); }
  void add_to_request(const ExchangePtr& exchange, std::string_view text);
  /// To the reply that is awaited. `separator` precedes the text unless that is the first.
  void add_to_reply(std::string_view text, std::string_view separator = "");
  void add_to_reply_of(const ExchangePtr& exchange, std::string_view text);
  void add_unasked(std::string_view text) { add_to_reply_of(nullptr, text); }
  /// The first call decides the result of the awaited reply. More of that may follow.
  void set_result(CallResult result);
  /// It has succeeded unless set_result() has said otherwise.
  void end_reply();
  void end_reply_of(const ExchangePtr& exchange, CallResult result);
  void set_frame(StreamFrame frame) { news_.frame = std::move(frame); }
  /// It learns the credentials that the texts leave out.
  Secrets& secrets() { return secrets_; }

  /// Whether more text of the awaited reply would be dropped.
  bool is_reply_full() const { return awaited() && awaited()->reply.size() > kPayloadSizeMax; }
  /// Null before the first request.
  const ExchangePtr& latest() const { return latest_; }
  /// The oldest request without a whole reply; null if there is none.
  ExchangePtr awaited() const { return unanswered_.empty() ? nullptr : unanswered_.front(); }
  /// Their results can no longer be told.
  void forget_unanswered();

  News take_news() { return std::exchange(news_, {}); }

 private:
  void add(const ExchangePtr& exchange, std::string& whole, std::string_view text);
  void begin_reply(const ExchangePtr& exchange);

  Secrets& secrets_;
  ExchangePtr latest_;
  /// What a commit would be known by.
  ExchangePtr uncommitted_;
  std::deque<ExchangePtr> unanswered_;
  std::uint32_t transaction_count_ = 0;
  bool is_in_transaction_ = false;
  bool commits_by_itself_ = true;
  News news_;
};

}  // namespace pawl::sim::external
