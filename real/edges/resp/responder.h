#pragma once
// The output side of one connection. Pending requests share it, so it can outlive the connection.

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "real/edges/resp/answers.h"
#include "real/edges/resp/client_access.h"
#include "real/edges/resp/lock_places.h"
#include "real/edges/resp/transfer_window.h"
#include "real/redis/database.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

/// Notified when a session has output or can continue.
class Touched {
 public:
  virtual void touched() = 0;
  /// As in ConnectionTable, for a session with subscriptions.
  virtual std::string begin_watch() { return {}; }
  virtual void end_watch() {}

 protected:
  ~Touched() = default;
};

class Responder : public std::enable_shared_from_this<Responder> {
 public:
  /// `out` and `owner` must live until close().
  Responder(std::string& out, Touched& owner, LeftLines& left_lines, TransferWindow& window)
      : out_(&out), answers_(out), owner_(&owner), lock_places_(left_lines), window_(window) {}

  Protocol protocol() const { return protocol_; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }
  /// Whether a follower replies MOVED instead of forwarding.
  /// Slots say nothing about the keys of other databases.
  bool wants_redirect() const { return wants_redirect_ && database_.is_default(); }
  void set_redirect(bool is_wanted) { wants_redirect_ = is_wanted; }
  Database database() const { return database_; }
  /// Requires that nothing is pending.
  void select(Database database) { database_ = database; }

  /// The name of the latest command that took the general path. Static.
  std::string_view command() const { return command_; }
  void set_command(std::string_view name) { command_ = name; }

  /// Adds a response that is known now: `write(std::string&)` appends it.
  template <class Write>
  void say(const Write& write) {
    if (diverted_ != nullptr) return write(*diverted_);
    answers_.add(write);
    owner_->touched();
  }
  /// These return true, which a command handler returns when it is done.
  bool say_ok() {
    say([](std::string& out) { add_simple(out, "OK"); });
    return true;
  }
  bool say_error(std::string_view text) {
    say([&](std::string& out) { add_error(out, text); });
    return true;
  }
  /// While `text` is not null, say() writes there.
  void divert(std::string* text) { diverted_ = text; }

  /// Commands, or parts of commands, that the node has not answered.
  std::size_t pending_count() const { return pending_count_; }
  void add_pending(std::size_t count) { pending_count_ += count; }
  /// Holds a part of the window until the newest expected response arrives.
  void reserve(std::size_t bytes) {
    answers_.reserved_bytes(answers_.last()) += bytes;
    reserved_bytes_ += bytes;
    window_.reserve(bytes);
  }
  std::size_t reserved_bytes() const { return reserved_bytes_; }
  /// Records a request that was submitted alone, not combined with others.
  void has_asked(AnswerNumber number) { last_asked_ = number; }
  bool has_asked_behind(AnswerNumber number) const { return last_asked_ > number; }
  /// Whether a batch of its pending GETs is being read again, one by one.
  bool is_repeating_gets() const { return is_repeating_gets_; }
  void set_repeating_gets(bool is_repeating) { is_repeating_gets_ = is_repeating; }
  template <class Write>
  void settle(AnswerNumber number, std::size_t commands, const Write& write) {
    if (is_closed_) return;
    pending_count_ -= commands;
    release(answers_.reserved_bytes(number));
    answers_.settle(number, write);
    owner_->touched();
  }
  /// As a bulk string.
  void settle_with_value(AnswerNumber number, const Bytes& value) {
    if (is_closed_) return;
    --pending_count_;
    release(answers_.reserved_bytes(number));
    answers_.settle_with_value(number, value);
    owner_->touched();
  }
  void split(AnswerNumber number, std::size_t count, Join join) {
    if (!is_closed_) answers_.split(number, count, join);
  }
  void settle_part(AnswerNumber number, std::size_t part, std::string text) {
    if (is_closed_) return;
    --pending_count_;
    release(std::exchange(answers_.reserved_bytes(number), 0));
    answers_.settle_part(number, part, std::move(text));
    owner_->touched();
  }

  /// Returns why the connection cannot have subscriptions, or nothing.
  std::string set_subscribed(bool is_subscribed) {
    if (is_subscribed == is_subscribed_ || is_closed_) return {};
    std::string refusal = is_subscribed ? owner_->begin_watch() : "";
    if (!is_subscribed) owner_->end_watch();
    if (refusal.empty()) is_subscribed_ = is_subscribed;
    return refusal;
  }

  ClientAccess& access() { return access_; }
  Answers& answers() { return answers_; }
  LockPlaces& lock_places() { return lock_places_; }
  std::size_t buffered_bytes() const { return out_->size() + answers_.waiting_bytes(); }

  void touch() {
    if (!is_closed_) owner_->touched();
  }
  /// Closes the connection once all responses are sent.
  void end() {
    is_closing_ = true;
    touch();
  }
  /// The connection is gone: later responses are dropped.
  void close() {
    is_closed_ = true;
    release(reserved_bytes_);
    lock_places_.close();
  }
  bool is_closing() const { return is_closing_; }
  bool is_closed() const { return is_closed_; }

 private:
  void release(std::size_t bytes) {
    if (bytes == 0) return;
    reserved_bytes_ -= bytes;
    window_.release(bytes);
  }

  std::string* out_;
  Answers answers_;
  ClientAccess access_;
  Touched* owner_;
  LockPlaces lock_places_;
  TransferWindow& window_;
  std::size_t reserved_bytes_ = 0;
  std::string* diverted_ = nullptr;
  std::size_t pending_count_ = 0;
  AnswerNumber last_asked_ = 0;
  Protocol protocol_ = Protocol::Resp2;
  Database database_;
  std::string_view command_;
  bool wants_redirect_ = false;
  bool is_repeating_gets_ = false;
  bool is_subscribed_ = false;
  bool is_closing_ = false;
  bool is_closed_ = false;
};

}  // namespace pawl::real::resp
