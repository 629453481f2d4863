#pragma once
// One client's conversation in the Redis protocol, without its socket: bytes in, answers in order out.
// Belongs to the loop's thread.
//
// A pipeline enters the node as one batch, and each command sees those before it, as Redis's clients expect.
// Changes keep their order in the log. A look that follows on changes which are under way, or has one behind
// it in the same bytes, goes through the log with them; others ask the leader without writing anything.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/effects.h"
#include "real/edges/resp/answers.h"
#include "real/edges/resp/clients.h"
#include "real/edges/resp/commands.h"
#include "real/edges/resp/parser.h"
#include "real/edges/resp/reply.h"
#include "real/edges/resp/tracking.h"
#include "real/edges/resp/transaction.h"
#include "real/host/edge.h"

namespace pawl::real::resp {

class Asks;

/// Who is told that a session has something to say or may go on.
class Touched {
 public:
  virtual void touched() = 0;

 protected:
  ~Touched() = default;
};

enum class Progress : std::uint8_t {
  NeedsBytes,    ///< what is left of the bytes, if anything, is the beginning of a command, or the next bite
  NeedsAnswers,  ///< go on when answers have come or the output has gone out
  Closing,       ///< take no more bytes; close once all answers have gone out
};

struct Consumed {
  std::size_t bytes = 0;
  Progress progress = Progress::NeedsBytes;
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  /// Of a long pipeline so much is taken before it is the next one's turn: some four hundred commands.
  static constexpr std::size_t kBiteBytes = 16U << 10U;

  /// Answers are appended to `out`. It and `owner` must live until close().
  Session(Asks& asks, std::uint64_t id, std::string& out, Touched& owner);

  /// Takes commands from the beginning of `bytes` as far as it can now, and begins none behind a bite.
  Consumed consume(std::string_view bytes);
  /// There is no room for the rest of the command that `bytes` begin: it is refused, and will be skipped.
  void refuse_for_room(std::string_view bytes);
  /// Tells of another leader, if the client has subscribed to that; each text is a message.
  void switch_master(std::span<const std::string> texts);
  /// Tells the client what is wrong and ends the conversation.
  void refuse(std::string_view problem);
  /// Ends the conversation when all is said.
  void end() {
    is_closing_ = true;
    touch();
  }
  /// The connection is gone: answers that still come are dropped, and places in line are left.
  void close();
  /// The client will say no more, so it will not come for its places in line.
  void leave_lines();
  /// Forgets what a MULTI has queued, if that is much; its EXEC will say so.
  void drop_large_transaction();
  /// Whether it takes no more commands before give_turn(): they cost so much that others come first.
  bool wants_turn() const { return wants_turn_; }
  void give_turn() { has_turn_ = std::exchange(wants_turn_, false) || has_turn_; }
  /// An answer about a lock came; `line` as Single has it.
  void stands(const std::string& line, const machine::Answer& answer);

  bool is_closing() const { return is_closing_; }
  bool is_closed() const { return is_closed_; }
  /// Commands whose answers are not yet in the output.
  std::size_t waiting_count() const { return answers_.waiting_count(); }
  bool awaits_change() const { return asked_count_ > 0 && asked_kind_ == Kind::Change; }
  /// Whether it has a place in line for a lock that would end with it.
  bool stands_in_line() const { return !in_line_.empty(); }
  Protocol protocol() const { return protocol_; }
  /// Whether a node that does not lead tells this client where to go instead of going itself.
  bool wants_redirect() const { return wants_redirect_; }
  /// Beside the output: queued commands, and answers that wait for others.
  std::size_t held_bytes() const {
    return answers_.waiting_bytes() + name_bytes_ + (transaction_ ? transaction_->held_bytes() : 0);
  }
  /// What the session knows of itself.
  ClientFacts facts() const;

  // For those who ask on the session's behalf.
  Answers& answers() { return answers_; }
  /// Of what was asked by itself, not combined with others.
  void has_asked(AnswerNumber number) { last_asked_ = number; }
  bool has_asked_behind(AnswerNumber number) const { return last_asked_ > number; }
  void touch() {
    if (!is_closed_) owner_->touched();
  }
  template <class Write>
  void settle(AnswerNumber number, std::size_t commands, const Write& write) {
    if (is_closed_) return;
    asked_count_ -= commands;
    answers_.settle(number, write);
    owner_->touched();
  }
  void split(AnswerNumber number, std::size_t count, Join join) {
    if (!is_closed_) answers_.split(number, count, join);
  }
  void settle_part(AnswerNumber number, std::size_t part, std::string text) {
    if (is_closed_) return;
    --asked_count_;
    answers_.settle_part(number, part, std::move(text));
    owner_->touched();
  }
  /// How a name stands that WATCH asked for. Until this is known, EXEC requires what cannot be.
  void watch(const machine::SequenceStands& stands);

 private:
  /// What is under way; only one of these at a time.
  enum class Kind : std::uint8_t { Change, Look };
  using Run = bool (Session::*)(const Command& command);

  /// Takes one command from the beginning of `bytes`, or skips some. Without bytes: why not.
  Consumed take(std::string_view bytes);
  Consumed skip(std::string_view bytes);
  void leave_out(const Command& command, std::string_view problem);
  bool is_change_ahead();
  bool may_change();

  /// False, here and below: not now; the command is to be looked at again.
  bool run(const Command& command);
  bool run_own(const Command& command, const CommandFacts& facts);
  bool wait_for_turn();
  bool run_increment(std::string_view name, std::int64_t by);
  bool run_look(std::string_view name);
  bool run_sequence_command(const Command& command);
  bool ask(SequenceCommand command);
  bool ask_looks(SequenceCommand command);
  bool ask_parts(SequenceCommand command);
  bool ask_together(SequenceCommand command);
  bool ask_transaction(machine::Request whole, std::shared_ptr<Continuation> then);
  node::WhenNotLeader when_not_leader() const {
    return wants_redirect_ ? node::WhenNotLeader::Redirect : node::WhenNotLeader::Forward;
  }

  // transaction_commands.cc
  bool run_transaction_command(const Command& command);
  bool queue(const Command& command);
  bool queue_own(const Command& command, Run runner);
  bool confirm_queued(std::expected<void, std::string> queued);
  bool exec();
  bool watch_names(const Command& command);
  void forget_watched();

  // What the session answers itself: connection_commands.cc, server_commands.cc.
  static Run local_command(std::string_view name);
  bool hello(const Command& command);
  bool auth(const Command& command);
  bool select(const Command& command);
  bool redirect(const Command& command);
  bool ping(const Command& command);
  bool subscribe(const Command& command);
  bool unsubscribe(const Command& command);
  void confirm(std::string_view verb, std::optional<std::string_view> channel);
  bool quit(const Command& command);
  bool reset(const Command& command);
  bool info(const Command& command);
  bool config(const Command& command);
  bool command_table(const Command& command);
  bool time(const Command& command);
  bool role(const Command& command);
  bool topology(const Command& command);
  bool waits_for_leaders(const NodeStatus& status);
  bool agree(const Command& command);
  bool count_names(const Command& command);
  bool scan(const Command& command);
  bool keys(const Command& command);
  bool names_in_slot(const Command& command);
  bool list(std::shared_ptr<Continuation> then, machine::Query first);

  // client_command.cc
  bool client(const Command& command);
  bool set_client_name(const Command& command);
  bool tell_client_name(const Command& command);
  bool tell_client_id(const Command& command);
  bool tell_no_redirection(const Command& command);
  bool turn_tracking(const Command& command);
  bool choose_caching(const Command& command);
  bool tell_tracking(const Command& command);
  bool agree_to_switch(const Command& command);
  bool may_look_at_all_clients();
  bool say_clients(const std::vector<ClientFacts>& clients);
  bool tell_own_facts(const Command& command);
  bool list_clients(const Command& command);
  bool kill_clients(const Command& command);
  bool help_with_client(const Command& command);

  template <class Write>
  void say(const Write& write) {
    if (said_in_multi_ != nullptr) return write(*said_in_multi_);
    answers_.add(write);
    owner_->touched();
  }
  /// True, for callers that are done with it.
  bool say_ok();
  bool say_error(std::string_view text);
  /// The command cannot be: in a MULTI nothing of it will be done.
  bool complain(std::string_view text);

  Asks& asks_;
  std::uint64_t id_;
  std::string* out_;
  Answers answers_;
  Touched* owner_;
  Protocol protocol_ = Protocol::Resp2;
  std::string name_;
  /// Patterns (true) and channels, and whether +switch-master is meant by them.
  std::map<std::pair<bool, std::string>, bool> subscribed_;
  Tracking tracking_;
  std::string_view last_command_;
  /// Fewer bytes hold no whole command.
  std::size_t wanted_bytes_ = 0;
  /// The command that comes is long, and not read again while something is under way.
  bool has_long_command_ = false;
  /// The last command waits for a lock: what was sent behind it counts on having that.
  bool is_blocked_ = false;
  /// Of a command that was refused for its size.
  std::optional<Skipper> skipper_;
  /// What was received behind the command that runs.
  std::string_view ahead_;
  /// How often no change stood there, since the last one that did.
  int vain_looks_ahead_ = 0;
  /// The command that comes waits so long for an election.
  Instant leaders_awaited_until_ = kNever;
  /// While a command runs whose answer is kept for EXEC.
  std::string* said_in_multi_ = nullptr;
  Kind asked_kind_ = Kind::Change;
  std::size_t asked_count_ = 0;
  AnswerNumber last_asked_ = 0;
  std::unique_ptr<TransactionQueue> transaction_;
  std::map<std::string, machine::SequenceStands, std::less<>> watched_;
  /// A WATCH was refused: the next EXEC does nothing.
  bool watches_too_much_ = false;
  /// Of watched and subscribed names.
  std::size_t name_bytes_ = 0;
  /// Places in line that end with the connection: tokens and locks. Two groups may give the same token.
  std::set<std::pair<std::uint64_t, std::string>> in_line_;
  /// What the commands took that it has answered itself, in this call of consume().
  Duration own_work_;
  bool wants_turn_ = false;
  bool has_turn_ = false;
  bool is_watching_ = false;  // since nothing was under way
  bool wants_redirect_;
  bool is_closing_ = false;
  bool is_closed_ = false;
};

}  // namespace pawl::real::resp
