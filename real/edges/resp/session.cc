#include "real/edges/resp/session.h"

#include <utility>

#include "core/machine/request_batch.h"
#include "real/edges/resp/client_command.h"
#include "real/edges/resp/connection_commands.h"
#include "real/edges/resp/slowlog_command.h"
#include "real/redis/sequence_command.h"

namespace pawl::real::resp {
namespace {

/// What the commands that it answers itself may take at a time.
constexpr Duration kOwnWorkMax = microseconds(500);

/// Longer commands are taken when nothing else of their connection is under way, and only those that ask the
/// node something.
constexpr std::size_t kLongCommandBytes = 128U << 10U;
constexpr std::size_t kOwnWordsMax = 1024;
bool is_long(const Command& command) {
  std::size_t bytes = 0;
  for (const std::string_view word : command.arguments()) bytes += word.size();
  return command.size() > kOwnWordsMax || bytes > kLongCommandBytes;
}

/// The count of an INCR or INCRBY that can be combined with others; otherwise not positive.
std::int64_t combinable_count(const Command& command) {
  std::int64_t by = 0;
  if (command.size() == 2 && is_word(command[0], "INCR")) by = 1;
  if (command.size() == 3 && is_word(command[0], "INCRBY")) by = read_integer(command[2]).value_or(0);
  return by > 0 && by <= kCombinedCountMax && is_sequence_name(command[1]) ? by : 0;
}

}  // namespace

Session::Session(Asks& asks, std::uint64_t id, std::string& out, Touched& owner)
    : asks_(asks),
      responder_(std::make_shared<Responder>(out, owner, asks.left_lines(), asks.window())),
      client_{.id = id} {
  responder_->set_redirect(asks.redirects());
  responder_->access().attach(asks.node(), *responder_);
}

Consumed Session::consume(std::string_view bytes) {
  Consumed consumed;
  own_work_ = {};
  while (!responder_->is_closing() && consumed.bytes < kBiteBytes) {
    if (own_work_ > kOwnWorkMax && consumed.bytes < bytes.size()) turn_.wait();
    if (turn_.is_wanted() || !asks_.budget().has_room(responder_->buffered_bytes())) {
      consumed.progress = Progress::NeedsAnswers;
      break;
    }
    const Consumed one = take(bytes.substr(consumed.bytes));
    consumed = {consumed.bytes + one.bytes, one.progress};
    if (one.bytes == 0) break;
  }
  resume();
  if (responder_->is_closing()) consumed.progress = Progress::Closing;
  if (consumed.progress == Progress::NeedsBytes) responder_->access().end_batch();
  return consumed;
}

void Session::resume() {
  scripts_.queue().run();
  subscriptions_.deliver();
}

Consumed Session::take(std::string_view bytes) {
  constexpr Consumed kNotNow{0, Progress::NeedsAnswers};
  if (skipper_) return skip(bytes);
  if (wrong_port_ || WrongPort::is_http2(bytes)) return refuse_grpc(bytes);
  if (bytes.size() < wanted_bytes_) return {};
  if (pipeline_.is_blocked() || (has_long_command_ && responder_->pending_count() > 0)) return kNotNow;
  Command& command = asks_.command();
  const ParseResult parsed = parse(bytes, command);
  wanted_bytes_ = parsed.wanted;
  if (parsed.state == ParseState::TooLarge) {
    leave_out(command, parsed.problem);
    return skip(bytes);
  }
  if (parsed.state == ParseState::Malformed) refuse(parsed.problem);
  if (parsed.state != ParseState::Complete) return {};
  if (command.size() == 0) return {parsed.consumed};
  if (!scripts_.queue().empty() && !scripts_.may_follow(command)) return kNotNow;
  has_long_command_ = parsed.consumed > kLongCommandBytes;
  pipeline_.begin_command(bytes.substr(parsed.consumed, kBiteBytes));
  if ((has_long_command_ && responder_->pending_count() > 0) || !run(command)) return kNotNow;
  has_long_command_ = false;
  asks_.count_commands(1);
  if (client_.tracking.is_on() && !transactions_.is_open()) {
    const std::string push = client_.tracking.push_behind(command);
    if (!push.empty()) responder_->say([&](std::string& out) { out += push; });
  }
  return {parsed.consumed};
}

Consumed Session::skip(std::string_view bytes) {
  const ParseResult skipped = skipper_->skip(bytes);
  if (skipped.state == ParseState::Malformed) refuse(skipped.problem);
  if (skipped.state == ParseState::Complete) skipper_.reset();
  return {skipped.consumed};
}

Consumed Session::refuse_grpc(std::string_view bytes) {
  if (!wrong_port_) wrong_port_ = std::make_unique<WrongPort>("--resp", true);
  bytes = bytes.substr(0, kBiteBytes);
  const std::optional<std::string> response = wrong_port_->receive(bytes);
  if (!response)
    responder_->end();
  else if (!response->empty())
    responder_->say([&](std::string& out) { out += *response; });
  return {bytes.size()};
}

void Session::leave_out(const Command& command, std::string_view problem) {
  if (!transactions_.is_open() && command.size() > 0 && is_word(command[0], "WATCH"))
    transactions_.fail_watch();
  transactions_.complain("ERR " + std::string(problem));
  skipper_.emplace();
  wanted_bytes_ = 0;
}

void Session::refuse_for_room(std::string_view bytes) {
  parse(bytes, asks_.command());
  leave_out(asks_.command(), "this node's client buffers are full: send shorter commands, or retry later");
}

void Session::refuse(std::string_view problem) {
  responder_->say([&](std::string& out) { add_error(out, "ERR " + std::string(problem)); });
  responder_->end();
}

bool Session::run(const Command& command) {
  const std::string_view name = command[0];
  ClientAccess& access = responder_->access();
  const bool is_default_database = responder_->database().is_default();
  if (!transactions_.is_open() && is_default_database) {
    if (const std::int64_t by = combinable_count(command);
        by > 0 && !asks_.incr_creates_key() &&
        (access.is_open() ||
         access.allows(machine::Request{{}, machine::SequenceReserve{std::string(command[1]), by}}))) {
      client_.last_command = "incr";
      return pipeline_.run_increment(command[1], by);
    }
    if (command.size() == 2 && is_word(name, "GET") && is_sequence_name(command[1]) &&
        (access.is_open() || access.allows(machine::Query{machine::SequenceGet{std::string(command[1])}}))) {
      client_.last_command = "get";
      return pipeline_.run_look(command[1]);
    }
  }
  if (waiting_count() > Pipeline::kPendingMax) return false;
  const CommandFacts* facts = find_command(name);
  if (facts == nullptr) return transactions_.complain(unknown_command(name));
  if (!facts->takes(command.size())) return transactions_.complain(wrong_arity(*facts));
  client_.last_command = facts->name;
  responder_->set_command(facts->name);
  if (!access.is_open() && !facts->has_flag("no_auth")) {
    const ClientAccess::Admission admission = access.admit(command, *facts);
    if (admission.must_wait) return false;
    if (!admission.refusal.empty()) return transactions_.deny(facts->name, admission.refusal);
  }
  if (facts->group == "transactions") return transactions_.run(command);
  if (facts->group == "scripting") return scripts_.run(command, *facts, transactions_);
  if (is_key_command(facts->name)) return run_key_command(command, *facts);
  if (!is_sequence_command(name)) return run_own(command, *facts);
  if (facts->group == "sequence" && !is_default_database)
    return transactions_.complain("ERR sequences exist only in database 0: send SELECT 0 first");
  if (transactions_.is_open()) return transactions_.queue(command);
  auto read = read_sequence_command(command);
  return read ? pipeline_.ask(*std::move(read)) : responder_->say_error(read.error());
}

bool Session::run_key_command(const Command& command, const CommandFacts& facts) {
  if (facts.name == "set" && command.size() == 3 && !transactions_.is_open())
    return pipeline_.run_set(
        {.space = responder_->database().space(), .key = command[1], .value = command[2]});
  auto read = read_key_command(facts, command.arguments(),
                               {asks_.on_missing(), asks_.incr_creates_key(), responder_->database()});
  if (!read) return transactions_.complain(read.error());
  return transactions_.is_open() ? transactions_.queue(*std::move(read)) : pipeline_.ask(*std::move(read));
}

/// What the session answers itself.
bool Session::run_own(const Command& command, const CommandFacts& facts) {
  if (const CommandFacts* subcommand = command.size() > 1 ? find_subcommand(facts, command[1]) : nullptr) {
    if (!subcommand->takes(command.size())) return transactions_.complain(wrong_arity(*subcommand));
    client_.last_command = subcommand->name;
  }
  if (client_.last_command != "command|getkeys" && is_long(command))
    return transactions_.complain(
        "ERR this command takes at most 1024 arguments and 131072 bytes: split it into several commands");
  const Instant began = read_monotonic();
  const auto runner = [&] { return dispatch_own(command, facts.name); };
  const bool is_queued = transactions_.is_open() && facts.name != "quit" && facts.name != "reset";
  const bool is_taken = is_queued ? transactions_.queue_own(command, client_.last_command, runner) : runner();
  own_work_ = own_work_ + (read_monotonic() - began);
  return is_taken;
}

bool Session::dispatch_own(const Command& command, std::string_view name) {
  if (name == "ping" || name == "echo") return ping(command);
  if (name == "hello") return run_hello(command, *responder_, client_, asks_);
  if (name == "auth") return run_auth(command, *responder_);
  if (name == "select") return run_select(command, *responder_, asks_);
  if (name == "seq.redirect") return run_redirect(command, *responder_);
  if (name == "slowlog") return run_slowlog(command, *responder_, asks_.node().activity());
  if (name == "client") return ClientCommand(asks_, *responder_, client_, turn_).run(command);
  if (name.ends_with("unsubscribe")) return subscriptions_.unsubscribe(command);
  if (name.ends_with("subscribe")) return subscriptions_.subscribe(command);
  if (name == "reset") return reset();
  if (name == "quit") responder_->end();
  if (name == "quit" || name == "readonly" || name == "readwrite" || name == "asking")
    return responder_->say_ok();
  return server_.run(name, command);
}

bool Session::ping(const Command& command) {
  const bool is_echo = is_word(command[0], "ECHO");
  if (command.size() > 2) return responder_->say_error("ERR wrong number of arguments for 'ping' command");
  // Clients and their load balancers ask this way whether a server can be used.
  if (!is_echo && !transactions_.is_open() && !asks_.can_serve())
    return responder_->say_error("LOADING no leader is known to this node: try another node");
  responder_->say([&](std::string& out) {
    const bool has_text = command.size() == 2;
    if (!is_echo && !subscriptions_.empty() && responder_->protocol() == Protocol::Resp2) {
      // Where only messages are expected it is one.
      add_array(out, 2);
      add_bulk(out, "pong");
      return add_bulk(out, has_text ? command[1] : "");
    }
    has_text ? add_bulk(out, command[1]) : add_simple(out, "PONG");
  });
  return true;
}

bool Session::reset() {
  if (responder_->pending_count() > 0) return false;
  responder_->access().log_out();
  transactions_.reset();
  subscriptions_.clear();
  client_.tracking = {};
  responder_->set_protocol(Protocol::Resp2);
  responder_->select({});
  client_.name.clear();
  responder_->set_redirect(asks_.redirects());
  responder_->say([](std::string& out) { add_simple(out, "RESET"); });
  return true;
}

ClientFacts Session::facts() const {
  ClientFacts facts;
  facts.id = client_.id;
  facts.name = client_.name;
  facts.user = responder_->access().user_name();
  facts.last_command = client_.last_command;
  facts.queued = transactions_.queued_count();
  facts.protocol = responder_->protocol();
  facts.database = responder_->database().index;
  return facts;
}

}  // namespace pawl::real::resp
